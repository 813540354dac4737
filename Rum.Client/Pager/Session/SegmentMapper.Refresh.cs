using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Paging;

namespace Rum.Pager.Session;

// Opening a name, and how a reader catches up with the segment's writer.
internal sealed partial class SegmentMapper
{
    /// <summary>Maps a name's current segment; one that is mapped already at the same address, refreshed.</summary>
    public nint Open(UInt128 key, SegmentTag? tag, OpenMode mode, out long bytes)
    {
        using MappedSegments.KeyClaim claim = _segments.Claim(key);
        MappedSegment segment = OpenClaimed(key, tag, mode);
        bytes = segment.Bytes;
        return segment.Address;
    }

    /// <summary>Afterwards reads see at least the writer's last flush. Returns the segment's length.</summary>
    public long Refresh(nint address)
    {
        MappedSegment segment = At(address);
        if (segment.Writable)
        {
            DropPages(segment);
        }
        else if (!segment.IsPublished)
        {
            using MappedSegments.KeyClaim claim = _segments.Claim(segment.Key);
            Change(segment, () => CatchUp(segment));
        }

        return segment.Bytes;
    }

    /// <summary>The part of a refresh that needs no council.</summary>
    public void DropPages(MappedSegment segment)
    {
        if (segment.IsPublished)
            return;
        RumError error = segment.Writable
            ? pager.FlushAndDrop(segment.Address, segment.Bytes)
            : pager.Refresh(segment.Address, segment.AccessibleBytes);
        if (error == RumError.SegmentBusy)
            throw new CallException(
                error,
                $"{segment.Title} could not be refreshed: this process has kept one of its pages pinned for "
                    + $"{RefreshCommands.PinWaitNs / 1_000_000_000} s. Release its pins and try again."
            );
        Failures.Check(error, $"{segment.Title} could not be refreshed");
    }

    private MappedSegment OpenClaimed(UInt128 key, SegmentTag? tag, OpenMode mode, bool toClone = false)
    {
        if (_segments.WithKey(key) is { IsPublished: false } known)
        {
            if (known.Writable)
                return Change(known, () => known.Opens++);
            if (mode == OpenMode.Write)
                throw new CallException(
                    RumError.ReadOnly,
                    $"{known.Title} is already open read-only in this process; close it first."
                );
            mode = OpenMode.Read;
        }

        SegmentResult opened = Opened(
            (toClone && mode != OpenMode.Read ? TryOpenToClone(key, tag) : null)
                ?? council.Execute(new Open(council.Session, key, mode) { Tag = tag })
        );
        if (_segments.WithId(opened.Segment) is { } mapped)
            return Change(mapped, () => OpenAgain(mapped, opened));
        try
        {
            return At(Map(opened, tag, fresh: false, IdleTokenOf(opened)));
        }
        catch (CallException)
        {
            council.Execute(new Close(council.Session, opened.Segment));
            throw;
        }
    }

    private MappedSegment Change(MappedSegment segment, Action change)
    {
        if (!_segments.Take(segment))
            throw Failures.BadPointer(segment.Address);
        try
        {
            change();
            return segment;
        }
        finally
        {
            _segments.GiveBack(segment);
        }
    }

    private void OpenAgain(MappedSegment segment, SegmentResult now)
    {
        ulong? token = IdleTokenOf(now);
        Follow(segment, now.Size, token, drops: token is null || token != segment.IdleToken);
        segment.Opens++;
    }

    private void CatchUp(MappedSegment segment)
    {
        // A reader's second open changes nothing. Unlike a query, it is never stale, and brings the current view.
        Result result = council.Execute(new Open(council.Session, segment.Key, OpenMode.Read) { Tag = segment.Tag });
        SegmentResult? now = result.Error == RumError.NotFound ? null : Opened(result);
        if (now is not null && now.Segment == segment.Segment)
        {
            Follow(segment, now.Size, IdleTokenOf(now), drops: true);
            return;
        }

        // A publication has superseded it. Its readers keep it, as its last writer left it.
        if (now is not null && _segments.WithId(now.Segment) is null)
            council.Execute(new Close(council.Session, now.Segment));
        Follow(segment, council.Show(segment.Segment).Info.Size, null, drops: true);
    }

    private void Follow(MappedSegment segment, long size, ulong? idleToken, bool drops)
    {
        if (size > segment.ReservedBytes)
            throw new CallException(
                RumError.InvalidArgument,
                $"{segment.Title} has grown to {size} bytes, and its mapping allows {segment.ReservedBytes}. "
                    + "Close all of its handles in this process, and open it again."
            );
        if (drops)
            DropPages(segment);
        if (size > segment.AccessibleBytes)
            Failures.Check(pager.Resize(segment.Address, size), $"{segment.Title} could not be refreshed");
        segment.Follow(size);
        segment.IdleToken = idleToken;
    }

    // The last writer's token; null if the segment has a writer, or if that is not known.
    private ulong? IdleTokenOf(SegmentResult opened)
    {
        try
        {
            return
                opened.Token == 0
                && (opened.Flags & VersionFlags.Published) == 0
                && council.Query(new ShowSegment(UInt128.Zero, opened.Segment))
                    is SegmentAnswer { Details: { Info.Writer.Value: 0 } details } answer
                && answer.Decree >= opened.Decree
                ? details.Token
                : null;
        }
        catch (CallException busy) when (busy.Error == RumError.Unavailable)
        {
            return null;
        }
    }
}
