using Rum.Core;
using Rum.Core.Council;
using Rum.Native;
using Rum.Session;

namespace Rum;

// How a segment is mapped, and what a structure in it needs beyond the public members.
public sealed partial class RumSegment
{
    private delegate int MapCall(out NativeSegment mapped);

    /// <summary>Takes over flushing and refreshing the whole segment.</summary>
    internal ISegmentContent? Content { get; set; }

    /// <summary>The same for all segments of a session.</summary>
    internal object Session => _session.Native;

    internal nint Address => _address;

    /// <summary>False also for a handle for reading that shares the mapping of a writer.</summary>
    internal bool IsMappedReadOnly { get; }

    /// <summary>The open handles of its mapping. Only <see cref="SharedLengths"/> uses it.</summary>
    internal List<RumSegment>? Sharers { get; set; }

    /// <summary>What messages call it.</summary>
    internal string Title => Tag?.KnownName is { } name ? $"segment '{UserText.Printable(name)}'" : $"{Id}";

    /// <summary>A draft has the name that it is for, but no key yet.</summary>
    internal bool IsDraft => Key.IsAnonymous && Tag is not null;

    private SegmentTag? Tag { get; init; }

    private SegmentKind Kind => Content is null ? SegmentKind.Segment : SegmentKind.Dictionary;

    internal static ValueTask<RumSegment> AllocateAsync(
        ClientSession session,
        long bytes,
        RumAllocation allocation,
        CancellationToken cancellationToken
    )
    {
        return MapAsync(
            session,
            "allocate",
            Allocate,
            allocation.Key,
            allocation.Tag,
            RumAccess.Write,
            cancellationToken
        );

        int Allocate(out NativeSegment mapped) => Calls.Allocate(bytes, allocation, out mapped);
    }

    internal static async ValueTask<RumSegment> OpenAsync(
        ClientSession session,
        SegmentKey key,
        SegmentTag? tag,
        RumAccess access,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await MapAsync(session, "open", Open, key, tag, access, cancellationToken, creates: false)
                .ConfigureAwait(false);
        }
        catch (SegmentNotFoundException absent)
        {
            throw RumErrors.Create(absent.Error, absent.Message, "'rum segment list' shows the existing segments.");
        }

        int Open(out NativeSegment mapped) => Calls.Open(key, tag, access, out mapped);
    }

    /// <inheritdoc cref="Calls.Draft"/>
    internal static ValueTask<RumSegment> DraftAsync(
        ClientSession session,
        long bytes,
        RumAllocation named,
        CancellationToken cancellationToken
    )
    {
        return MapAsync(session, "draft", Draft, default, named.Tag, RumAccess.Write, cancellationToken);

        int Draft(out NativeSegment mapped) => Calls.Draft(bytes, named, out mapped);
    }

    /// <summary>Disposes a draft by publishing it.</summary>
    internal async Task PublishAsync()
    {
        Task? publishing = null;
        await _disposal.RunAsync(() => publishing = CloseAsync(publishes: true)).ConfigureAwait(false);
        if (publishing is null)
            throw Unusable();
    }

    /// <summary>Whether a part of it lies in a shard that the client knows to be lost.</summary>
    internal bool IsLost()
    {
        UseGate gate = _gate;
        if (!gate.TryEnter())
            return false;
        bool isLost = LibRum.rum_client_is_lost(_address) != 0;
        gate.Exit();
        return isLost;
    }

    internal void CheckOpen()
    {
        if (_closed)
            throw Unusable();
    }

    /// <summary>False: a page is absent, and nothing was copied.</summary>
    internal bool TryRead(long offset, Span<byte> to) => TryCopy(offset, to, write: false);

    /// <summary>Fetches these pages together, and returns when each has been resident.</summary>
    internal async ValueTask FetchAsync(int[] pages, CancellationToken cancellationToken)
    {
        UseGate gate = Enter();
        nint address = _address;
        int silo = LibRum.rum_client_silo_of(address + (nint)pages.FirstOrDefault() * Layout.PageSize);
        await _session
            .Waiters.RunAsync(new ControlCall(Fetch, null, gate.Exit) { Silo = silo }, cancellationToken)
            .ConfigureAwait(false);

        int Fetch()
        {
            int code = pages.Length > 1 ? LibRum.rum_client_prefetch_pages(address, Length, pages, pages.Length) : 0;
            Span<byte> unused = stackalloc byte[1];
            for (int i = 0; i < pages.Length && code == 0; i++)
                code = Calls.Read(address + (nint)pages[i] * Layout.PageSize, unused);
            return code;
        }
    }

    /// <summary>Blocks. Afterwards pages are at least as fresh as the writer's last flush before the call.</summary>
    /// <param name="follows">Also gets the current view, and the length if the mapping allows it.</param>
    internal void DropCachedPages(bool follows = false)
    {
        UseGate gate = Enter();
        try
        {
            int code = follows ? Follow() : 0;
            if (!follows || code == (int)RumError.InvalidArgument)
                code = LibRum.rum_client_refresh(_address);
            RumErrors.ThrowOnFailure(code);
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <summary>Only <see cref="SharedLengths"/> calls it.</summary>
    internal void SetLength(long bytes) => Volatile.Write(ref _length, bytes);

    /// <summary>The mapping has at least this length. Only <see cref="SharedLengths"/> calls it.</summary>
    internal void Extend(long bytes)
    {
        for (long now; (now = Length) < bytes; )
            Interlocked.CompareExchange(ref _length, bytes, now);
    }

    /// <summary>
    /// Blocks while a reader maps the segment again, to see how far its writer has grown it. A mapping lasts until its
    /// last handle is closed, so <paramref name="others"/> are reopened too.
    /// </summary>
    internal void Reopen(ReadOnlySpan<RumSegment> others)
    {
        NativeSegment mapped = default;
        bool closed = false;
        _changing.Wait();
        try
        {
            CheckOpen();
            _gate.Close();
            _gate.Drained.Wait();
            Control("close", Close);
            if (others is [var next, .. var rest])
                next.Reopen(rest);
            Control("open", Open);
            if (mapped.Address != _address)
                _nextCut = _nextCut.Make(0);
            _address = mapped.Address;
            Volatile.Write(ref _length, mapped.Length);
        }
        catch when (closed)
        {
            Abandon();
            throw;
        }
        finally
        {
            if (!_closed)
                _gate = new UseGate();
            _changing.Release();
        }

        void Control(string name, Func<int> call) =>
            _session.ControlAsync(name, call, null, CancellationToken.None).AsTask().GetAwaiter().GetResult();

        int Close()
        {
            closed = LibRum.rum_close(_address) == 0;
            return 0;
        }

        int Open()
        {
            int code = Calls.Open(Key, Tag, Access, out mapped);
            if (code != 0 || mapped.Id == Id.Value)
                return code;
            _ = LibRum.rum_close(mapped.Address);
            return (int)RumError.NotFound;
        }
    }

    private async ValueTask FollowAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await _session
            .Waiters.RunAsync(new ControlCall(Follow, null, Enter().Exit), cancellationToken)
            .ConfigureAwait(false);
    }

    // Inside the gate.
    private int Follow()
    {
        int code = LibRum.rum_refresh(_address, out _);
        if (code == 0)
            SharedLengths.Follow(this);
        return code;
    }

    // A call that succeeds after it was cancelled is taken back. A source stays mapped until the call has ended.
    private static ValueTask<RumSegment> MapAsync(
        ClientSession session,
        string name,
        MapCall call,
        SegmentKey key,
        SegmentTag? tag,
        RumAccess access,
        CancellationToken cancellationToken,
        bool creates = true,
        RumSegment? source = null
    ) =>
        session.AddAsync(async () =>
        {
            NativeSegment mapped = default;
            await session
                .ControlAsync(name, () => call(out mapped), Undo, cancellationToken, source?.Enter())
                .ConfigureAwait(false);
            return SharedLengths.Add(new RumSegment(session, mapped, key, access) { Tag = tag });

            void Undo()
            {
                _ = LibRum.rum_close(mapped.Address);
                if (creates && !key.IsAnonymous)
                    _ = Calls.Delete(key);
            }
        });

    // Its mapping is gone, and the address may be another segment's.
    private void Abandon()
    {
        _closed = true;
        SharedLengths.Remove(this);
        _session.Remove(this);
        if (Content is { } content)
            _ = Task.Run(() => SegmentContents.Release(this, content));
    }

    private async Task CloseContentAsync(ISegmentContent content, bool publishes)
    {
        try
        {
            if (publishes || (!Key.IsAnonymous && Access == RumAccess.Write))
                await content.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            SegmentContents.Release(this, content);
        }
    }
}
