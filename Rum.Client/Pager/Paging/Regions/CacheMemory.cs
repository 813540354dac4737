using System.Collections;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// An engine's share of the physical pages of this process. Frames are the slots of <see cref="IPageMapper"/>: an
/// eviction moves a physical page from a region into a hole among them.
/// </summary>
/// <remarks>
/// Invariant: Size + Overdraft == unbacked pages + frames that are no holes + local pages.
/// A physical page that the program has had is never written again, because a pipe or a socket may still refer to it.
/// Its frame is retired, and the page goes back to the kernel, which knows when the last reference ends.
/// </remarks>
internal sealed unsafe class CacheMemory : CacheRoom
{
    private readonly IPageMapper _mapper;
    private readonly FrameSet _free,
        _retired,
        _holes;

    // Frames whose physical page came from a region.
    private readonly BitArray _evicted;
    private readonly int _frames;
    private int _reserve;

    internal CacheMemory(IPageMapper mapper, PagerEngineOptions options)
        : base(mapper.Slots)
    {
        int pages = options.CachePages;
        (_mapper, _frames) = (mapper, PagerEngine.SlotsFor(pages));
        (_free, _holes) = (new(_frames, isFull: false), new(_frames, isFull: true));
        (_retired, _evicted) = (new(_frames, isFull: false), new(_frames));
        // A few pages less can double the faults. Over a network, the reserve must last for a write's round trip.
        _reserve = options.EvictionBatch > 1 ? Math.Clamp(pages / 16, 3, 256) : Math.Clamp(pages / 256, 3, 64);
        LoansMax = Math.Max(Math.Min(pages / 8, pages / 4 - 8), 0);
        Resize(options.Lanes.OwnsAll ? pages : 0);
    }

    /// <summary>Pages that the machine has not given yet, or has back.</summary>
    internal int Unbacked { get; private set; }

    /// <inheritdoc cref="Paging.Overdraft"/>
    internal int Overdraft { get; private set; }

    /// <summary>Pages that the kernel may allocate while all free frames stay.</summary>
    internal int Spare => Unbacked + _retired.Count;

    /// <summary>Pages that hold nothing.</summary>
    internal int Room => _free.Count + Spare;

    /// <summary>Frames that are in use.</summary>
    internal int Taken => _frames - _holes.Count - _free.Count - _retired.Count;

    /// <summary>
    /// One page always stays free, because a page that is copied exists twice for a moment. An overdraft is only for
    /// local pages, because the frames would not suffice.
    /// </summary>
    internal override long Free => Room - 1 - Math.Max(Overdraft - Local, 0);

    internal override int Reserve => _reserve;

    internal override int LoansMax { get; }

    internal void LimitReserve(int pages) => _reserve = Math.Min(_reserve, pages);

    /// <summary>Changes the share by pages that hold nothing.</summary>
    internal void Resize(int change)
    {
        ChangeRoom(change);
        Size += change;
    }

    /// <summary>The same beyond the share.</summary>
    internal void Overdraw(int change)
    {
        ChangeRoom(change);
        Overdraft += change;
    }

    /// <summary>Changes the share by local pages, which pass between engines.</summary>
    internal void Adopt(int pages) => (Size, Local) = (Size + pages, Local + pages);

    internal override int TakeFrames(int wanted, out int count)
    {
        Invariant.Check(Room > 0);
        if (_free.Count >= wanted || _free.Count > 0 && Spare < wanted)
            return _free.Take(wanted, out count);
        ReleaseRetired(wanted);
        int frame = _holes.Take(Math.Min(wanted, Unbacked), out count);
        _mapper.BackSlots(frame, count);
        Unbacked -= count;
        return frame;
    }

    internal override void GiveFrame(int frame) => (_evicted[frame] ? _retired : _free).Add(frame);

    internal override int Keep(byte* image) => FrameOf(image);

    /// <summary>Takes a run of up to <paramref name="wanted"/> holes, to move pages to.</summary>
    internal int TakeHoles(int wanted, out int count)
    {
        ReleaseRetired(0);
        int frame = _holes.Take(wanted, out count);
        for (int i = 0; i < count; i++)
            _evicted[frame + i] = true;
        return frame;
    }

    /// <summary>Frames that were taken have no physical page.</summary>
    internal void GiveHoles(int frame, int count)
    {
        for (int i = 0; i < count; i++)
        {
            _holes.Add(frame + i);
            _evicted[frame + i] = false;
        }
    }

    /// <summary>Makes room for pages that the kernel allocates. There must be so much.</summary>
    internal void TakeUnbacked(int count)
    {
        Invariant.Check(count <= Room);
        ReleaseRetired(count);
        while (Unbacked < count)
        {
            // Where copies are faster, each change of the page tables is expensive.
            int least = _mapper.CopiesFaster ? Math.Min(_free.Count / 2, 16) : 1;
            Release(_free, Math.Max(count - Unbacked, least));
        }

        Unbacked -= count;
    }

    /// <summary>The kernel has pages back, or did not allocate them.</summary>
    internal void GiveUnbacked(int count) => Unbacked += count;

    private void ChangeRoom(int change)
    {
        if (change < 0)
            TakeUnbacked(-change);
        else
            Unbacked += change;
    }

    // As late as possible, so that one system call releases many. Only an overdraft can use up half of the holes.
    private void ReleaseRetired(int wanted)
    {
        while ((Unbacked < wanted || _holes.Count < _frames / 2) && _retired.Count > 0)
            Release(_retired, FrameSet.Run);
    }

    private void Release(FrameSet frames, int most)
    {
        int frame = frames.Take(most, out int count);
        _mapper.UnbackSlots(frame, count);
        GiveHoles(frame, count);
        Unbacked += count;
    }
}
