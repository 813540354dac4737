using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Native;
using Rum.Session;

namespace Rum;

/// <summary>
/// One allocation: a range of remote bytes. All members may be called from any thread; what two threads do to the same
/// bytes at once is theirs to order. It has no finalizer: dispose it, else it is held until its client or the process
/// ends.
/// </summary>
public sealed partial class RumSegment : IAsyncDisposable, ISessionHandle
{
    private readonly ClientSession _session;
    private readonly Disposal _disposal = new();

    // Held to replace or close the gate, and to change the address, the length or the cuts.
    private readonly SemaphoreSlim _changing = new(1);
    private volatile UseGate _gate = new();
    private volatile SegmentCut _nextCut = new();
    private nint _address;
    private long _length;
    private volatile bool _closed;

    // Why closing it for a lost session failed, until its owner disposes it.
    private Exception? _unreported;

    private RumSegment(ClientSession session, in NativeSegment mapped, SegmentKey key, RumAccess access)
    {
        _session = session;
        _address = mapped.Address;
        _length = mapped.Length;
        Id = new SegmentId(mapped.Id);
        Key = key;
        Access = access;
        IsMappedReadOnly = mapped.ReadOnly != 0;
        IsPublished = mapped.Published != 0;
    }

    /// <summary>Bytes.</summary>
    public long Length => Volatile.Read(ref _length);

    /// <summary>Its number in the cluster, never used again for another.</summary>
    public SegmentId Id { get; }

    /// <summary>Its key; <see cref="SegmentKey.IsAnonymous"/> when it has none.</summary>
    public SegmentKey Key { get; }

    /// <summary>What it was opened for.</summary>
    public RumAccess Access { get; }

    /// <summary>Whether it is a published version, which never changes. <see cref="Id"/> is its number.</summary>
    public bool IsPublished { get; }

    /// <summary>Returns when every store to it made before the call is on the silos.</summary>
    public ValueTask FlushAsync(CancellationToken cancellationToken = default) =>
        Content?.FlushAsync(cancellationToken) ?? RangeAsync(SegmentOperation.Flush, 0, null, cancellationToken);

    /// <summary>Returns when every store to a range made before the call is on the silos.</summary>
    /// <exception cref="OutOfRemoteMemoryException">A sparse segment, and the silos have no room for what it holds
    /// now.</exception>
    public ValueTask FlushAsync(long offset, long length, CancellationToken cancellationToken = default) =>
        RangeAsync(SegmentOperation.Flush, offset, length, cancellationToken);

    /// <summary>
    /// For readers: afterwards every thread sees at least the writer's last flush before the call, and
    /// <see cref="Length"/> is current. That holds for all handles of the segment in this process.
    /// </summary>
    /// <exception cref="SegmentBusyException">One of its pages stayed pinned for 5 s.</exception>
    public ValueTask RefreshAsync(CancellationToken cancellationToken = default) =>
        Content is { } content
            ? new(Task.Run(content.Refresh, cancellationToken).WaitAsync(cancellationToken))
            : FollowAsync(cancellationToken);

    /// <summary>Starts fetching a range, as far as the cache allows, and doesn't wait for it.</summary>
    public ValueTask PrefetchAsync(long offset, long length, CancellationToken cancellationToken = default) =>
        RangeAsync(SegmentOperation.Prefetch, offset, length, cancellationToken);

    /// <summary>Makes a range zeros; whole pages are dropped here and on the silos, and travel nowhere.</summary>
    public ValueTask DiscardAsync(long offset, long length, CancellationToken cancellationToken = default) =>
        RangeAsync(SegmentOperation.Discard, offset, length, cancellationToken);

    /// <summary>
    /// Changes the length in place; new bytes are zeros. Other threads may go on using the bytes that remain. Pins and
    /// spans that reach beyond the new length are void.
    /// </summary>
    /// <exception cref="OutOfRemoteMemoryException">The silos have no room for what is added; the segment is
    /// unchanged.</exception>
    /// <exception cref="SegmentBusyException">It would shrink, and this process has it open twice.</exception>
    public async ValueTask ResizeAsync(long bytes, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, Layout.MaxSegmentSize);
        CheckWritable();
        await _changing.WaitAsync(cancellationToken).ConfigureAwait(false);
        long before = Length,
            after = before;
        try
        {
            CheckOpen();
            if (bytes < before)
            {
                // Calls that enter the new gate see the new length. Those in the old one may still use more.
                Volatile.Write(ref _length, bytes);
                UseGate old = Interlocked.Exchange(ref _gate, new UseGate());
                old.Close();
                await old.Drained.ConfigureAwait(false);
                EndView();
            }
            // Not cancelled half way: the length must be known.
            await _session
                .ControlAsync("resize", () => Calls.Resize(_address, bytes, out _), null, CancellationToken.None)
                .ConfigureAwait(false);
            after = bytes;
            if (bytes < before)
                _nextCut = _nextCut.Make(bytes);
        }
        finally
        {
            SharedLengths.Extend(this, after);
            _changing.Release();
        }
    }

    /// <summary>
    /// Makes a copy-on-write clone, open for writing, with every store made before the call; stores that other threads
    /// make meanwhile may be included. The silos share the pages until either segment is written, and either may be
    /// freed first. The clone has this segment's length, copies and silos, and needs as much capacity and quota.
    /// </summary>
    /// <param name="key">The clone's key, which exists only once the clone is complete; default: anonymous.</param>
    /// <param name="cancellationToken">Ends the waiting; a clone that is completed afterwards is freed again.</param>
    /// <exception cref="SegmentReadOnlyException">It is neither open for writing nor published.</exception>
    /// <exception cref="SegmentExistsException">There is a segment with that key.</exception>
    /// <exception cref="OutOfRemoteMemoryException">It exceeds the silos' capacity or the quota.</exception>
    [OverloadResolutionPriority(1)]
    public ValueTask<RumSegment> CloneAsync(SegmentKey key = default, CancellationToken cancellationToken = default) =>
        CloneAsync(key, "", cancellationToken);

    /// <summary>The same with a name, which listings show as they do for <see cref="RumAllocation.Named"/>.</summary>
    public ValueTask<RumSegment> CloneAsync(string name, CancellationToken cancellationToken = default) =>
        CloneAsync(SegmentKey.FromName(name), name, cancellationToken);

    private async ValueTask<RumSegment> CloneAsync(SegmentKey key, string name, CancellationToken cancellationToken)
    {
        SegmentTag? tag = key.IsAnonymous ? null : SegmentTag.Of(name, Kind);
        cancellationToken.ThrowIfCancellationRequested();
        if (Access == RumAccess.Read && !IsPublished)
            throw RumErrors.Create(RumError.ReadOnly, $"{Title} is open read-only and cannot be cloned.");
        if (Content is { } content)
            await content.FlushAsync(cancellationToken).ConfigureAwait(false);
        CheckOpen();
        return await MapAsync(_session, "clone", Clone, key, tag, RumAccess.Write, cancellationToken, source: this)
            .ConfigureAwait(false);

        int Clone(out NativeSegment mapped) => Calls.Clone(_address, key, tag, out mapped);
    }

    /// <summary>
    /// Waits for the calls under way, then: named: flushes and closes it; anonymous: frees it. Pins are void: their
    /// spans, if still used, end the process with an access violation; they never show another segment's bytes.
    /// </summary>
    /// <exception cref="RumException">The flush of a named segment failed: what was stored since the last flush may be
    /// lost.</exception>
    public ValueTask DisposeAsync() => _session.AwaitAsync(((ISessionHandle)this).EndAsync());

    async ValueTask ISessionHandle.EndAsync()
    {
        await _disposal.RunAsync(() => CloseAsync()).ConfigureAwait(false);
        if (Interlocked.Exchange(ref _unreported, null) is { } failure)
            throw failure;
    }

    ValueTask ISessionHandle.ExpireAsync() =>
        _disposal.RunAsync(async () =>
        {
            if (!Key.IsAnonymous && Access == RumAccess.Write)
                _unreported = ClientSession.Expired(Title);
            await CloseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });

    private async Task CloseAsync(bool publishes = false)
    {
        SegmentKind? publishAs = null;
        try
        {
            if (Content is { } content && !_closed)
                // On another thread, because a writer may hold the content's lock while a silo is away.
                await Task.Run(() => CloseContentAsync(content, publishes)).ConfigureAwait(false);
            publishAs = publishes ? Kind : null;
        }
        finally
        {
            await UnmapAsync(publishAs).ConfigureAwait(false);
        }
    }

    private async Task UnmapAsync(SegmentKind? publishAs)
    {
        await _changing.WaitAsync().ConfigureAwait(false);
        bool mapped = !_closed;
        _closed = true;
        _gate.Close();
        _changing.Release();
        SharedLengths.Remove(this);
        try
        {
            await _gate.Drained.ConfigureAwait(false);
            if (mapped && Access == RumAccess.Write)
                EndView();
            if (mapped)
                await _session.Waiters.RunAsync(new ControlCall(Unmap), CancellationToken.None).ConfigureAwait(false);
        }
        catch (RumException) when (publishAs is null && (Key.IsAnonymous || Access == RumAccess.Read))
        {
            // Nothing is lost that anyone could still want: the session's end frees it.
        }
        finally
        {
            _session.Remove(this);
        }

        int Unmap() =>
            publishAs is { } kind ? LibRum.rum_client_publish(_address, (int)kind, out _) : LibRum.rum_close(_address);
    }

    // Without a length: the whole segment, however another thread resizes it.
    private async ValueTask RangeAsync(
        SegmentOperation operation,
        long offset,
        long? length,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (operation == SegmentOperation.Discard)
            CheckWritable();
        UseGate gate = Enter(offset, length ?? 0);
        long bytes = length ?? Length;
        if (bytes == 0)
        {
            gate.Exit();
            return;
        }
        await _session
            .Waiters.RunAsync(new RangeCall(gate, operation, _address + (nint)offset, bytes), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Enters the gate; whoever called leaves it. Until then the address and the bytes stay.</summary>
    private UseGate Enter()
    {
        while (true)
        {
            UseGate gate = _gate;
            if (gate.TryEnter())
                return gate;
            if (gate == _gate)
                throw Unusable();
        }
    }

    /// <summary>The same for a range, which must be within the length as of then.</summary>
    private UseGate Enter(long offset, long length)
    {
        UseGate gate = Enter();
        long bytes = Length;
        if ((ulong)offset > (ulong)bytes || (ulong)length > (ulong)(bytes - offset))
            ThrowRange(gate, offset, length, bytes);
        return gate;
    }

    [DoesNotReturn]
    private static void ThrowRange(UseGate gate, long offset, long length, long bytes)
    {
        gate.Exit();
        throw new ArgumentOutOfRangeException(
            nameof(offset),
            $"{length} bytes at offset {offset} exceed the segment's length of {bytes} bytes."
        );
    }

    private Exception Unusable() =>
        !_closed ? new InvalidOperationException($"{Title} is being mapped again: wait for that first.")
        : _session.IsExpired ? ClientSession.Expired(Title)
        : new ObjectDisposedException(nameof(RumSegment), $"{Title} was disposed.");
}
