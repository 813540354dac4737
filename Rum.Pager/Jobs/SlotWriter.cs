using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Writes evicted pages to their slots. Each stays in a buffer until the silos have acknowledged it, and a fault takes
/// it from there meanwhile.
/// </summary>
internal sealed unsafe class SlotWriter
{
    private const int Buffers = 3 * ControlHeader.BatchPagesMax;

    private readonly IPageChannel _channel;
    private readonly SegmentHandle _segment;
    private readonly SlotTable _slots;
    private readonly byte* _images = (byte*)NativeMemory.AlignedAlloc(Buffers * Layout.PageSize, Layout.PageSize);
    private readonly Write[] _writes = new Write[Buffers];
    private readonly Stack<int> _unused = new(Enumerable.Range(0, Buffers).Reverse());
    private readonly Queue<int> _unsent = new(Buffers);

    internal SlotWriter(IPageChannel channel, SegmentHandle segment, SlotTable slots) =>
        (_channel, _segment, _slots) = (channel, segment, slots);

    /// <summary>How many more pages can be written now.</summary>
    internal int Unused => _unused.Count;

    internal bool IsIdle => _unused.Count == Buffers;

    /// <summary>Whether <see cref="Send"/> has to be called again even if no answer comes.</summary>
    internal bool HasUnsent => _unsent.Count > 0;

    /// <summary>A slot's page while it is being written; otherwise null.</summary>
    internal byte* ImageOf(int slot) =>
        _slots.WriteOf(slot) is var write and not SlotTable.NoWrite ? _images + (write << Layout.PageShift) : null;

    /// <summary>Copies a page for a slot that was just taken.</summary>
    internal void Add(int slot, byte* image, long nowNs)
    {
        int write = _unused.Pop();
        _writes[write] = new Write(slot, nowNs, 0, PageStatus.Ok);
        _slots.Share(slot);
        _slots.WriteOf(slot) = write;
        PageInstaller.Copy(ImageOf(slot), image);
        _unsent.Enqueue(write);
    }

    /// <summary>Sends what is due, as far as the channel has room. Some of that is left to reads.</summary>
    internal void Send(long nowNs)
    {
        for (int left = _unsent.Count; left > 0 && _channel.Outstanding < _channel.Capacity * 3 / 4; left--)
        {
            int write = _unsent.Peek();
            (int slot, _, long retryNs, _) = _writes[write];
            if (retryNs <= nowNs && !_channel.TryWrite(_segment, slot, ImageOf(slot), (ulong)write))
                return;
            _unsent.Dequeue();
            if (retryNs > nowNs)
                _unsent.Enqueue(write);
        }
    }

    internal void Complete(in PageCompletion completion, long nowNs)
    {
        int index = (int)completion.Cookie;
        ref Write write = ref _writes[index];
        if (completion.Status is not (PageStatus.Ok or PageStatus.Zero))
        {
            write = write with
            {
                RetryNs = nowNs + Refusals.RetryDelayNs(completion.Status),
                Status = completion.Status,
            };
            _unsent.Enqueue(index);
            return;
        }
        _slots.WriteOf(write.Slot) = SlotTable.NoWrite;
        _slots.Release(write.Slot);
        write = default;
        _unused.Push(index);
    }

    /// <summary>The write that has waited longest; null if there is none.</summary>
    internal PageTrouble? Oldest(long nowNs)
    {
        Write oldest = default;
        foreach (Write write in _writes)
            if (write.StartNs != 0 && (oldest.StartNs == 0 || write.StartNs < oldest.StartNs))
                oldest = write;
        return oldest.StartNs == 0
            ? null
            : new PageTrouble(_segment, oldest.Slot, true, Refusals.StatusOf(oldest.Status), nowNs - oldest.StartNs);
    }

    private readonly record struct Write(int Slot, long StartNs, long RetryNs, PageStatus Status);
}
