using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Writes evicted pages to their slots, adjacent ones by one request. Each stays in a buffer until the silos have
/// acknowledged it, and a fault takes it from there meanwhile. A page whose slot is lost or draining goes to another.
/// </summary>
internal sealed unsafe class SlotWriter(SlotTable slots) : IDisposable
{
    /// <summary>Set in the cookie of each of its requests.</summary>
    internal const ulong Cookie = 1UL << 63;

    private const int Buffers = 3 * IProcessMemory.BatchPagesMax,
        RunPagesMax = 16,
        CountShift = 16;

    private readonly byte* _images = (byte*)NativeMemory.AlignedAlloc(Buffers * Layout.PageSize, Layout.PageSize);
    private readonly Write[] _writes = new Write[Buffers];
    private readonly Queue<int> _unsent = new(Buffers);
    private int _cursor;

    private enum Stage : byte
    {
        Unused,

        /// <summary>The page is being read from a draining slot.</summary>
        Reading,

        /// <summary>The page needs another slot.</summary>
        Displaced,
        Writing,
    }

    /// <summary>How many more pages can be written now.</summary>
    internal int Unused { get; private set; } = Buffers;

    internal bool IsIdle => Unused == Buffers;

    /// <summary>Whether <see cref="Send"/> has to be called again even if no answer comes.</summary>
    internal bool HasUnsent => _unsent.Count > 0;

    /// <summary>Whether <see cref="Relocate"/> would leave enough buffers for evictions.</summary>
    internal bool CanRelocate => Unused > Buffers - PageBlock.Pages;

    /// <summary>A slot's page while it is in a buffer; otherwise null.</summary>
    internal byte* ImageOf(int slot) =>
        slots[slot].Buffer is >= 0 and var buffer && _writes[buffer].Stage != Stage.Reading ? At(buffer) : null;

    /// <summary>Copies a page for a slot that nothing else reads or writes.</summary>
    internal void Add(int slot, byte* image, long nowNs) =>
        PageInstaller.Copy(At(Take(slot, Stage.Writing, nowNs)), image);

    /// <summary>Moves a slot's page to an open segment.</summary>
    internal void Relocate(int slot, long nowNs) => Take(slot, Stage.Reading, nowNs);

    /// <summary>
    /// Sends what is due, as far as the channel has room. Some of that is left to reads, and
    /// <paramref name="promised"/> free slots to batches.
    /// </summary>
    internal void Send(IPageChannel channel, int promised, long nowNs)
    {
        for (int left = _unsent.Count; left > 0 && channel.Outstanding < channel.Capacity * 3 / 4; )
        {
            int first = _unsent.Dequeue(),
                count = 1;
            ref Write write = ref _writes[first];
            if (write.Stage == Stage.Displaced && slots.Free > promised)
                Rehouse(first);
            SlotSegment segment = slots.SegmentOf(write.Slot);
            int page = write.Slot - segment.First;
            bool sent = false;
            if (write.Stage == Stage.Reading)
                sent = channel.TryRead(segment.Handle, page, 1, CookieOf(first, 1), At(first));
            else if (write.Stage == Stage.Writing && write.RetryNs <= nowNs)
            {
                int most = Math.Min(Math.Min(left, RunPagesMax), channel.PagesPerWrite(segment.Handle, page));
                for (; count < most && Continues(first + count, write.Slot + count); count++)
                    _unsent.Dequeue();
                sent = channel.TryWrite(segment.Handle, page, count, At(first), CookieOf(first, count));
            }
            for (int i = 0; i < count && !sent; i++)
                _unsent.Enqueue(first + i);
            left -= count;
        }
    }

    internal void Complete(in PageCompletion completion, long nowNs)
    {
        int first = (ushort)completion.Cookie,
            end = first + (ushort)(completion.Cookie >> CountShift);
        PageStatus status = completion.Status;
        bool lost = status == PageStatus.Lost || Refusals.IsGone(status);
        if (lost)
            slots.SetUse(slots.SegmentOf(_writes[first].Slot), SlotUse.Lost);
        for (int buffer = first; buffer < end; buffer++)
        {
            ref Write write = ref _writes[buffer];
            bool reads = write.Stage == Stage.Reading;
            if (reads ? status != PageStatus.Ok : status is PageStatus.Ok or PageStatus.Zero)
            {
                slots[write.Slot].Buffer = SlotRecord.NoBuffer;
                slots.Release(write.Slot);
                (write, Unused) = (default, Unused + 1);
                continue;
            }
            if (reads && completion.Image != At(buffer))
                PageInstaller.Copy(At(buffer), completion.Image);
            if (reads || lost)
                write.Stage = Stage.Displaced;
            else
                write.RetryNs = nowNs + Refusals.RetryDelayNs(status);
            write.Status = status;
            _unsent.Enqueue(buffer);
        }
    }

    /// <summary>The write that has waited longest; null if there is none.</summary>
    internal PageTrouble? Oldest(long nowNs)
    {
        Write oldest = default;
        foreach (Write write in _writes)
            if (write.Stage == Stage.Writing && (oldest.Stage == Stage.Unused || write.StartNs < oldest.StartNs))
                oldest = write;
        if (oldest.Stage == Stage.Unused)
            return null;
        SlotSegment segment = slots.SegmentOf(oldest.Slot);
        PageStatus status = Refusals.StatusOf(oldest.Status);
        return new PageTrouble(segment.Handle, oldest.Slot - segment.First, true, status, nowNs - oldest.StartNs);
    }

    public void Dispose() => NativeMemory.AlignedFree(_images);

    private static ulong CookieOf(int buffer, int count) => Cookie | (uint)(count << CountShift | buffer);

    private byte* At(int buffer) => _images + (buffer << Layout.PageShift);

    private bool Continues(int buffer, int slot) =>
        _unsent.Peek() == buffer
        && _writes[buffer] is { Stage: Stage.Writing } next
        && next.Slot == slot
        && slot % Layout.PagesPerExtent != 0;

    // In the order of their addresses, so that the pages of a run are adjacent.
    private int Take(int slot, Stage stage, long nowNs)
    {
        Invariant.Check(Unused > 0 && slots[slot].Buffer == SlotRecord.NoBuffer);
        if (Unused-- == Buffers)
            _cursor = 0;
        while (_writes[_cursor].Stage != Stage.Unused)
            _cursor = (_cursor + 1) % Buffers;
        _writes[_cursor] = new Write(stage, slot, nowNs);
        slots.Share(slot);
        _unsent.Enqueue(slots[slot].Buffer = _cursor);
        return _cursor;
    }

    private void Rehouse(int buffer)
    {
        ref Write write = ref _writes[buffer];
        int slot = slots.Take(1, out _);
        slots.Share(slot);
        slots[slot].Buffer = buffer;
        slots.Forward(write.Slot, slot);
        slots.Release(write.Slot);
        write = new Write(Stage.Writing, slot, write.StartNs);
    }

    /// <summary>A buffer. It holds a reference to its slot.</summary>
    private record struct Write(Stage Stage, int Slot, long StartNs, long RetryNs = 0, PageStatus Status = default);
}
