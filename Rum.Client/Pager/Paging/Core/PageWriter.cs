using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Writes pages to their slots, adjacent ones by one request. Each stays unchanged in its frame until the silos have
/// acknowledged it, and a fault gets a copy from there meanwhile.
/// </summary>
internal sealed unsafe class PageWriter(Backing backing, CacheRoom room, CoreOptions options)
{
    /// <summary>Set in the cookie of each of its requests.</summary>
    internal const ulong Cookie = 1UL << 63;

    /// <summary>Eviction does not wait for a silo that has acknowledged nothing for so long.</summary>
    internal const long StallNs = 20_000_000;

    private const long OutageNs = 1_000_000_000;

    private const int RunPagesMax = 16;

    private readonly Write[] _writes = new Write[options.Writes];
    private readonly Stack<int> _unused = new(Enumerable.Range(0, options.Writes));
    private readonly Queue<int> _unsent = new(options.Writes);
    private readonly (int Writes, int Refused, long ProgressNs)[] _silos = new (int, int, long)[IPageChannel.SilosMax];

    // A bit for each silo: those that have writes, and those of them that have stalled.
    private ulong _busy,
        _stalled;

    private enum Stage : byte
    {
        Unused,

        /// <summary>The page is being read from a slot that is to be freed.</summary>
        Reading,

        /// <summary>The page needs another slot.</summary>
        Displaced,
        Writing,
    }

    /// <summary>How many more pages can be written now.</summary>
    internal int Unused => _unused.Count;

    internal bool IsIdle => Unused == _writes.Length;

    /// <summary>Whether <see cref="Send"/> has to be called again even if no answer comes.</summary>
    internal bool HasUnsent => _unsent.Count > 0;

    /// <summary>When the first of their pauses ends.</summary>
    internal long NextNs { get; private set; }

    /// <summary>Whether <see cref="Relocate"/> would leave enough writes for evictions.</summary>
    internal bool CanRelocate => Unused > _writes.Length - PageBlock.Pages;

    /// <summary>Writes that should end soon.</summary>
    internal int Awaited
    {
        get
        {
            int writes = 0;
            foreach (int silo in new PageSet(0, _busy))
                writes += AwaitedFrom(silo);
            return writes;
        }
    }

    /// <summary>Whether frames hold pages that no silo will take until an operator has repaired their shard.</summary>
    internal bool HasLost => Array.Exists(_writes, static write => write.Status == PageStatus.Lost);

    internal int AwaitedFrom(int silo) => (_stalled >> silo & 1) != 0 ? 0 : _silos[silo].Writes - _silos[silo].Refused;

    /// <summary>How many more pages can be written to a silo now.</summary>
    internal int LeftFor(int silo) => Math.Min(Unused, options.WritesPerSilo - _silos[silo].Writes);

    /// <summary>A slot's page while it is in a frame; otherwise null.</summary>
    internal byte* ImageOf(int slot) =>
        backing[slot].Write is >= 0 and var index && _writes[index].Stage != Stage.Reading
            ? room.AddressOf(_writes[index].Frame)
            : null;

    /// <summary>The last refusal of the write that a slot has; Ok if there was none.</summary>
    internal PageStatus StatusOf(int slot) => _writes[backing[slot].Write].Status;

    internal bool IsZero(byte* image, ulong hash) =>
        hash == options.Hash.OfZeros && !new ReadOnlySpan<byte>(image, Layout.PageSize).ContainsAnyExcept((byte)0);

    internal void FindStalled(long nowNs)
    {
        _stalled = 0;
        foreach (int silo in new PageSet(0, _busy))
            _stalled |= nowNs - _silos[silo].ProgressNs >= StallNs ? 1UL << silo : 0;
    }

    /// <summary>Takes over a frame, and writes it to a slot that nothing else reads or writes.</summary>
    internal void Add(int slot, int frame, ulong hash, int silo, long nowNs)
    {
        backing[slot].Hash = hash;
        Take(new Write(Stage.Writing, slot, frame, silo, nowNs) { IsZero = IsZero(room.AddressOf(frame), hash) });
    }

    /// <summary>Moves a slot's page to another.</summary>
    internal void Relocate(int slot, long nowNs) => Take(new(Stage.Reading, slot, room.TakeFrames(1, out _), 0, nowNs));

    /// <summary>
    /// Sends what is due, as far as the channel has room. Some of that is left to reads, and
    /// <paramref name="promised"/> free slots to batches.
    /// </summary>
    internal void Send(IPageChannel channel, int promised, long nowNs)
    {
        NextNs = long.MaxValue;
        for (int left = _unsent.Count; left > 0 && channel.Outstanding < channel.Capacity - channel.Capacity / 4; )
        {
            int first = _unsent.Dequeue(),
                count = 1;
            ref Write write = ref _writes[first];
            if (write.Stage == Stage.Displaced && backing.Free > promised)
                Rehouse(first);
            (SegmentHandle segment, long page) = backing.Locate(write.Slot);
            byte* image = write.IsZero ? null : room.AddressOf(write.Frame);
            bool sent = false;
            write.Next = -1;
            if (write.RetryNs > nowNs)
                NextNs = Math.Min(NextNs, write.RetryNs);
            else if (write.Stage == Stage.Reading)
                sent = channel.TryRead(segment, page, 1, Cookie | (uint)first, image);
            else if (write.Stage == Stage.Writing)
            {
                count = Gather(first, Math.Min(Math.Min(left, RunPagesMax), channel.PagesPerWrite(segment, page)));
                sent = channel.TryWrite(segment, page, count, image, Cookie | (uint)first);
            }

            for (int index = first; index >= 0 && !sent; index = _writes[index].Next)
                _unsent.Enqueue(index);
            left -= count;
        }
    }

    internal void Complete(in PageCompletion completion, long nowNs)
    {
        PageStatus status = completion.Status;
        for (int index = (int)(uint)completion.Cookie, next; index >= 0; index = next)
        {
            ref Write write = ref _writes[index];
            next = write.Next;
            WriteEnd end = backing.Written(write.Slot, status, write.IsZero, nowNs - write.StartNs);
            if (write.Stage == Stage.Reading)
            {
                end = status == PageStatus.Ok ? WriteEnd.Displace : WriteEnd.Done;
                if (status == PageStatus.Ok && completion.Image != room.AddressOf(write.Frame))
                    CacheRoom.Copy(room.AddressOf(write.Frame), completion.Image);
            }

            if (end == WriteEnd.Done)
            {
                _silos[write.Silo].ProgressNs = nowNs;
                End(index);
                continue;
            }

            if (end == WriteEnd.Displace)
                write.Stage = Stage.Displaced;
            else
                write.RetryNs = nowNs + Refusals.RetryDelayNs(status);
            SetStatus(ref write, status);
            _unsent.Enqueue(index);
        }
    }

    /// <summary>Drops what was not sent, and has the channel give up the rest.</summary>
    internal void CancelAll(IPageChannel channel)
    {
        while (_unsent.TryDequeue(out int index))
            End(index);
        for (int index = 0; index < _writes.Length; index++)
            if (_writes[index].Stage != Stage.Unused)
                channel.Cancel(Cookie | (uint)index);
    }

    /// <summary>The oldest write whose silo refuses it or has stopped acknowledging; null if there is none.</summary>
    internal PageTrouble? Oldest(long nowNs, bool refusedOnly = false)
    {
        Write oldest = default;
        foreach (Write write in _writes)
        {
            // On a slow link a write waits for its turn, which is no outage.
            bool isStalled = !refusedOnly && nowNs - _silos[write.Silo].ProgressNs >= OutageNs,
                counts = write.Stage == Stage.Writing && (isStalled || write.Status != PageStatus.Ok);
            if (counts && (oldest.Stage == Stage.Unused || write.StartNs < oldest.StartNs))
                oldest = write;
        }

        if (oldest.Stage == Stage.Unused)
            return null;
        (SegmentHandle segment, long page) = backing.Locate(oldest.Slot);
        return new PageTrouble(segment, page, true, Refusals.StatusOf(oldest.Status), nowNs - oldest.StartNs);
    }

    // Chains the unsent writes that continue this one, and returns the length of the chain.
    private int Gather(int first, int most)
    {
        int count = 1;
        for (ref Write last = ref _writes[first]; count < most && !last.IsZero; count++)
        {
            ref Write next = ref _writes[_unsent.Peek()];
            if (next is not { Stage: Stage.Writing, IsZero: false } || next.Frame != last.Frame + 1)
                break;
            if (!backing.Follows(last.Slot, next.Slot))
                break;
            (last.Next, next.Next) = (_unsent.Dequeue(), -1);
            last = ref next;
        }

        return count;
    }

    private void Take(in Write write)
    {
        Invariant.Check(Unused > 0 && backing[write.Slot].Write == SlotRecord.NoWrite);
        int index = backing[write.Slot].Write = _unused.Pop();
        _writes[index] = write;
        backing.Share(write.Slot);
        _unsent.Enqueue(index);
        if (_silos[write.Silo].Writes++ == 0)
            (_silos[write.Silo].ProgressNs, _busy) = (write.StartNs, _busy | 1UL << write.Silo);
    }

    private void End(int index)
    {
        ref Write write = ref _writes[index];
        SetStatus(ref write, PageStatus.Ok);
        if (--_silos[write.Silo].Writes == 0)
            _busy &= ~(1UL << write.Silo);
        backing[write.Slot].Write = SlotRecord.NoWrite;
        backing.Release(write.Slot);
        room.GiveFrame(write.Frame);
        write = default;
        _unused.Push(index);
    }

    private void SetStatus(ref Write write, PageStatus status)
    {
        _silos[write.Silo].Refused += (status == PageStatus.Ok ? 0 : 1) - (write.Status == PageStatus.Ok ? 0 : 1);
        write.Status = status;
    }

    private void Rehouse(int index)
    {
        ref Write write = ref _writes[index];
        int slot = backing.Displace(write.Slot);
        backing.Share(slot);
        backing[slot].Write = index;
        backing.Release(write.Slot);
        SetStatus(ref write, PageStatus.Ok);
        (write.Stage, write.Slot) = (Stage.Writing, slot);
    }

    /// <summary>It holds a reference to its slot. Next is the following page of its request, or -1.</summary>
    private record struct Write(Stage Stage, int Slot, int Frame, int Silo, long StartNs)
    {
        internal long RetryNs;
        internal int Next;
        internal PageStatus Status;
        internal bool IsZero;
    }
}
