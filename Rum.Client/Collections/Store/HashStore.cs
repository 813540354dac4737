namespace Rum.Collections;

/// <summary>
/// A dictionary of format 2 as bytes. It commits the writer's changes, and moves a reader on to the latest commit.
/// Lookups take no lock unless they meet a change.
/// </summary>
internal sealed class HashStore : ISegmentContent
{
    private const int AttemptsMax = 200;

    private readonly SegmentPages _pages;
    private readonly int _keptPages;
    private readonly bool _isForeign;
    private readonly SemaphoreSlim _committing = new(1);
    private volatile HashState _state;

    /// <param name="segment">It need not have the header yet.</param>
    /// <param name="header">Its header.</param>
    /// <param name="keptPages">So many pages at the start of the segment are left alone.</param>
    internal HashStore(RumSegment segment, DictionaryHeader header, int keptPages = 1)
    {
        (_pages, Header, _keptPages) = (new(segment), header, keptPages);
        _isForeign = segment.Access == RumAccess.Read;
        _state = Load();
    }

    internal DictionaryHeader Header { get; }

    /// <summary>Held for each change, and for several that must be atomic.</summary>
    internal Lock Lock { get; } = new();

    internal long Count => _state.Count;

    internal long Capacity => _state.Capacity;

    /// <summary>Changes when a reader moves on.</summary>
    internal object Generation => _state;

    /// <summary>Null: the lookup does not wait, and <paramref name="fetch"/> names an absent page.</summary>
    internal bool? Find<TVisitor>(uint tag, ref TVisitor visitor, ref Fetch fetch)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        int slot = HashState.Invalid;
        try
        {
            slot = _state.Find(tag, ref visitor, ref fetch);
        }
        catch (InvalidOperationException)
        {
            // The segment is being resized. Any other cause shows again under the lock.
        }
        for (int attempt = 0; slot == HashState.Invalid && fetch.Absent == 0; attempt++)
        {
            lock (Lock)
            {
                if ((slot = Intact().Find(tag, ref visitor, ref fetch)) == HashState.Invalid && fetch.Absent == 0)
                    CatchUp(attempt);
            }
        }
        return slot == HashState.Invalid ? null : slot >= 0;
    }

    /// <summary>Returns whether the visitor found an entry.</summary>
    internal bool Set<TVisitor>(
        uint tag,
        ref TVisitor visitor,
        scoped ReadOnlySpan<byte> key,
        scoped ReadOnlySpan<byte> value,
        bool replaces
    )
        where TVisitor : IEntryVisitor, allows ref struct
    {
        lock (Lock)
            return IsSlot(Intact().Set(tag, ref visitor, key, value, replaces));
    }

    internal bool Remove<TVisitor>(uint tag, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        lock (Lock)
            return IsSlot(Intact().Remove(tag, ref visitor));
    }

    internal void Clear()
    {
        lock (Lock)
            Intact().Clear();
    }

    /// <summary>The tags in use, in ascending order.</summary>
    internal IEnumerable<uint> Tags()
    {
        List<uint> tags = [];
        for (long next = 0; next <= uint.MaxValue; tags.Clear())
        {
            lock (Lock)
            {
                uint first = (uint)next;
                for (int attempt = 0; (next = Intact().ListTags(first, tags)) < 0; attempt++)
                    CatchUp(attempt);
            }
            foreach (uint tag in tags.Distinct().Order())
                yield return tag;
        }
    }

    /// <summary>Waits until these pages have been resident.</summary>
    internal async ValueTask FetchAsync(IEnumerable<int> pages, CancellationToken cancellationToken)
    {
        try
        {
            await _pages.Segment.FetchAsync([.. pages], cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is InvalidOperationException or PinBudgetExceededException)
        {
            // The lookup waits for its pages itself, or reports the cause.
        }
    }

    public void Attach(RumSegment handle)
    {
        lock (Lock)
            _pages.Attach(handle);
    }

    public bool Detach(RumSegment handle)
    {
        lock (Lock)
            return _pages.Detach(handle);
    }

    /// <summary>On another thread if it can be cancelled: a writer may hold the lock while a silo is away.</summary>
    public ValueTask FlushAsync(CancellationToken cancellationToken) =>
        new(
            cancellationToken.CanBeCanceled
                ? Task.Run(() => CommitAsync(cancellationToken), cancellationToken).WaitAsync(cancellationToken)
                : CommitAsync(cancellationToken)
        );

    public void Refresh()
    {
        lock (Lock)
            if (_isForeign)
                _state = Load(_state, follows: true);
    }

    // Writers go on meanwhile, in copies. The lock keeps a flush from starting while the segment is resized.
    private async Task CommitAsync(CancellationToken cancellationToken)
    {
        await _committing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            (byte[]? root, Task flush) = Seal(cancellationToken);
            await flush.ConfigureAwait(false);
            if (root is null)
                return;
            lock (Lock)
            {
                long offset = SegmentPages.OffsetOf(_state.Log.WriteRoot(root));
                flush = _pages.Segment.FlushAsync(offset, SegmentPages.PageBytes, cancellationToken).AsTask();
            }
            await flush.ConfigureAwait(false);
            lock (Lock)
                _state.Log.Confirm(_state.Map);
        }
        finally
        {
            _committing.Release();
        }
    }

    private (byte[]? Root, Task Flush) Seal(CancellationToken cancellationToken)
    {
        lock (Lock)
        {
            HashState state = Intact();
            RumSegment segment = _pages.Segment;
            byte[]? root = null;
            if (!state.Map.IsDirty || segment.Access == RumAccess.Read)
                return (root, Task.CompletedTask);
            // Nobody can open an anonymous segment again.
            if (!segment.Key.IsAnonymous || segment.IsDraft)
            {
                state.Map.Reserve(state.Log.PagesToSeal(state.Map));
                state.IsBroken = true;
                root = state.Log.Seal(state.Map, state.Count);
                state.IsBroken = false;
            }
            return (root, segment.FlushAsync(0, segment.Length, cancellationToken).AsTask());
        }
    }

    private HashState Load(HashState? current = null, bool follows = false)
    {
        RumSegment segment = _pages.Segment;
        for (int attempt = 0; attempt < (_isForeign ? AttemptsMax : 1); attempt++)
        {
            if (_isForeign)
                segment.DropCachedPages(follows && attempt == 0);
            var log = new CommitLog(_pages, Header.Fields.FirstRoot);
            if (log.Commit <= current?.Log.Commit)
                return current;
            // Pages that came before this root may be older than it.
            if (_isForeign)
                segment.DropCachedPages();
            if (_isForeign && log.End > _pages.Count)
                _pages.Reopen(SegmentPages.OffsetOf(log.End));
            if (log.End <= _pages.Count && log.Load(_keptPages) is { } map)
                return new(_pages, Header, log, map);
        }
        throw Damaged();
    }

    // A page is not what the commit says. For a reader that means that the writer has reused it.
    private void CatchUp(int attempt) => _state = _isForeign && attempt < AttemptsMax ? Load(_state) : throw Damaged();

    private bool IsSlot(int slot) => slot == HashState.Invalid ? throw Damaged() : slot >= 0;

    private HashState Intact() =>
        _state.IsBroken
            ? throw new InvalidOperationException(
                $"A change of the dictionary in {_pages.Segment.Title} failed half way. Dispose it and open it again, "
                    + "which returns it to its last flush."
            )
            : _state;

    private InvalidDataException Damaged() =>
        new(
            $"The dictionary in {_pages.Segment.Title} is damaged"
                + (
                    _isForeign
                        ? ", or its writer flushes too often for it to be read."
                        : ". Restore it from a snapshot."
                )
        );
}
