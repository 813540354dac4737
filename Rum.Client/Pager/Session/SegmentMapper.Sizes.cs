using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// Segments grow and shrink where they are mapped.
internal sealed partial class SegmentMapper
{
    // A smaller segment needs nobody's consent: the council can hear of it later.
    private static readonly TimeSpan ShrinkPatience = TimeSpan.FromSeconds(1);

    /// <summary>With <paramref name="openersFollow"/>, it may grow while this process has it open twice.</summary>
    public nint Resize(MappedSegment segment, nuint size, bool openersFollow = false)
    {
        if (size == 0 || size > (ulong)segment.ReservedBytes)
        {
            throw new CallException(
                RumError.InvalidArgument,
                $"cannot resize {segment.Title} to {size} bytes: its current mapping allows 1 to "
                    + $"{segment.ReservedBytes} bytes."
            );
        }
        if (!segment.Writable)
            throw new CallException(RumError.ReadOnly, $"{segment.Title} is open read-only.");
        if (!_segments.Take(segment))
            throw Failures.BadPointer(segment.Address);
        try
        {
            // Whoever has it open beside would go on by the old size, and meet nothing where it was cut off.
            if (segment.Opens > 1 && !(openersFollow && (long)size > segment.Bytes))
                throw new CallException(
                    RumError.SegmentBusy,
                    $"{segment.Title} is open {segment.Opens} times in this process; close the other "
                        + $"handles before resizing it."
                );
            return ResizeTaken(segment, size);
        }
        finally
        {
            _segments.GiveBack(segment);
        }
    }

    /// <summary>Tells the council of the segments that shrank while it was silent.</summary>
    public void ReportShrinks()
    {
        foreach (MappedSegment segment in _segments.All())
        {
            if (!segment.ShrinkUnreported || !_segments.Take(segment))
                continue;
            try
            {
                // Who is silent for one is for the others.
                if (segment.ShrinkUnreported && !TryReportShrink(segment))
                    return;
            }
            catch (CallException)
            {
                // The session is over, or the segment was taken away: nobody is charged for it any more.
                segment.ShrinkUnreported = false;
            }
            finally
            {
                _segments.GiveBack(segment);
            }
        }
    }

    /// <summary>Flushes all of a segment, after any resize or close that is under way.</summary>
    public RumError FlushIfOpen(MappedSegment segment)
    {
        if (!_segments.Take(segment))
            return RumError.None;
        try
        {
            return pager.Flush(segment.Address, segment.Bytes);
        }
        finally
        {
            _segments.GiveBack(segment);
        }
    }

    private nint ResizeTaken(MappedSegment segment, nuint size)
    {
        // Grow at the silos first, shrink there last: what is accessible is always charged.
        bool grows = (long)size > segment.Bytes;
        if (!grows)
            ClearTail(segment, (long)size);
        if (grows)
            ResizeAtCouncil(segment, (long)size);
        Failures.Check(pager.Resize(segment.Address, (long)size), $"{segment.Title} could not be resized");
        segment.Bytes = (long)size;
        segment.ShrinkUnreported = !grows;
        if (!grows)
            TryReportShrink(segment);
        return segment.Address;
    }

    /// <summary>Has the council make a segment larger or smaller.</summary>
    private void ResizeAtCouncil(MappedSegment segment, long bytes, TimeSpan? patience = null)
    {
        Opened(council.Execute(new Resize(council.Session, segment.Segment, bytes), patience));
        segment.ShrinkUnreported = false;
    }

    /// <summary>False: the council is silent, and upkeep tries again.</summary>
    private bool TryReportShrink(MappedSegment segment)
    {
        try
        {
            ResizeAtCouncil(segment, segment.Bytes, ShrinkPatience);
            return true;
        }
        catch (CallException silent) when (silent.Error == RumError.Unavailable)
        {
            return false;
        }
    }

    /// <summary>
    /// What is cut off inside the last page reads as zeros when the segment grows again, as after ftruncate.
    /// </summary>
    private unsafe void ClearTail(MappedSegment segment, long size)
    {
        long tail = Math.Min(Layout.PagesFor(size) << Layout.PageShift, segment.Bytes) - size;
        if (tail <= 0)
            return;
        byte* zeros = stackalloc byte[Layout.PageSize];
        new Span<byte>(zeros, Layout.PageSize).Clear();
        copier.Copy(segment.Address + (nint)size, (nint)zeros, tail, write: true);
    }
}
