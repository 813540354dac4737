using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>What the leads answer.</content>
internal sealed unsafe partial class Learner
{
    // Smoothed, over the replies to first transmissions.
    private long _roundTripNs;

    /// <summary>Takes in an answer, which <see cref="FrameCodec.Check"/> passed.</summary>
    public void Handle(ServerPort port, ref RxFrame frame, FrameHeader* header, long nowNs)
    {
        var reply = (AnyReply*)header;
        if (
            reply->RequestSlot >= Requests
            || _course is null
            || !_routes.Uses(_course.Lesson, port)
            || header->Session != _incarnation.Value
        )
            return;
        ref Request request = ref _requests[reply->RequestSlot];
        // Another epoch, another incarnation: the lead is ahead or behind, or is none any more. A view will say.
        if (
            request.What == Asked.Nothing
            || reply->RequestCounter != request.Counter
            || header->Incarnation != _course.Lesson.Lead.Value
        )
            return;
        if (reply->Status != PageStatus.Ok && reply->Status != PageStatus.Zero)
        {
            if (reply->Status is not (PageStatus.Gone or PageStatus.Lost))
            {
                request.DueNs = nowNs + RefusedNs;
                return;
            }
            // Nothing of it is to be had; a replica hears by itself why. It took nobody's time.
            _turns.GiveBack();
            End(ref request);
            return;
        }
        if (header->Epoch != _course.Lesson.Epoch || header->Generation != _view!.Generation)
            return;
        if ((header->Flags & Transmissions.Mask) == FrameFlags.Original)
            _roundTripNs += (Math.Min(nowNs - request.FirstNs, PatienceNsMax) - _roundTripNs) / 8;
        switch (request.What)
        {
            case Asked.Tokens when header->Type == FrameType.ListSegmentsAnswer:
                if (!TakeTokens(ref request, frame, (ListReply*)header))
                    request.DueNs = nowNs + RefusedNs;
                break;
            case Asked.Extents when header->Type == FrameType.ListExtentsAnswer:
                if (!TakeExtents(ref request, frame, (ListReply*)header))
                    request.DueNs = nowNs + RefusedNs;
                break;
            case Asked.Versions when header->Type == FrameType.ListVersionsAnswer:
                TakeVersions(ref request, frame, (ListVersionsReply*)header);
                break;
            case Asked.Pages when header->Type == FrameType.ReadAnswer:
                TakePage(port, ref request, ref frame, (ReadReply*)header, nowNs);
                break;
        }
    }

    /// <summary>
    /// False: there is no room for a segment now, and without it this silo would not have all that the lead has; it
    /// will be asked for again.
    /// </summary>
    private bool TakeTokens(ref Request request, in RxFrame frame, ListReply* reply)
    {
        foreach (
            ref readonly CopyEntry entry in new ReadOnlySpan<CopyEntry>(
                frame.Payload,
                frame.PayloadLength / CopyEntry.Size
            )
        )
            if (_pool.Adopt(entry) == PageStatus.OutOfMemory)
                return false;
        ulong next = reply->NextCursor;
        End(ref request);
        if (next != PagePool.ListEnd)
        {
            request.What = Asked.Tokens;
            request.Page = next;
            return true;
        }
        // The lead answered under a view as new as this one: it stands for every shard that is learned from it.
        ulong since = _course!.Since;
        foreach (Course course in _courses)
            if (course.Lesson.Lead == _course.Lesson.Lead && course.Since <= since)
                course.HasTokens = true;
        _course = null;
        return true;
    }

    /// <summary>False: as <see cref="TakeTokens"/>.</summary>
    private bool TakeExtents(ref Request request, in RxFrame frame, ListReply* reply)
    {
        var entries = new ReadOnlySpan<CopyEntry>(frame.Payload, frame.PayloadLength / CopyEntry.Size);
        (_extentCount, _extentNext, _pageNext) = (0, 0, 0);
        foreach (ref readonly CopyEntry entry in entries)
        {
            PageStatus adopted = _pool.Adopt(entry);
            // Freed here: the lead will hear of it too.
            if (adopted == PageStatus.Gone)
                continue;
            if (adopted != PageStatus.Ok || !_pool.AdoptFloor(entry, _course!.Lesson.Shard.Value))
            {
                _extentCount = 0;
                return false;
            }
            // Of a lost one there is nothing to be had but that.
            if ((entry.Sparse & CopyEntry.Lost) == 0)
                _extents[_extentCount++] = entry;
        }
        _cursor = reply->NextCursor;
        _allListed = _cursor == PagePool.ListEnd;
        End(ref request);
        return true;
    }

    private void TakePage(ServerPort port, ref Request request, ref RxFrame frame, ReadReply* reply, long nowNs)
    {
        ulong place = reply->Page - request.Page;
        if (reply->Segment != request.Segment || place >= request.Count || reply->PageCount > request.Count - place)
            return;
        if (reply->Version.Token == 0)
        {
            request.Pending &= ~(((1UL << reply->PageCount) - 1) << (int)place);
            // What was never written took nobody's time.
            _turns.GiveBack();
        }
        else if ((request.Pending & (1UL << (int)place)) != 0)
        {
            bool zero = reply->Header.Encoding == PayloadEncoding.Zero;
            byte* image = zero ? null : frame.Payload;
            if (!zero && reply->Header.FragmentCount > 1)
            {
                port.FragmentsCame();
                int whole = _assemblies.Add(
                    ref request.FirstAssembly,
                    reply,
                    frame.Payload,
                    ref _exhausted,
                    ref _mixed
                );
                if (whole < 0)
                    return;
                image = _assemblies.Lend(whole);
            }
            if (!zero && (!request.Short || !FrameCodec.CameShort(&reply->Header)))
                _way.LongPassed();
            else if (!zero && request.Tries > ShortAfter)
                _way.OnlyShortPassed(request.FirstNs, nowNs);
            if (!Apply(port, reply, image, ref frame))
                return;
            request.Pending &= ~(1UL << (int)place);
        }
        if (request.Pending == 0)
            End(ref request);
    }

    /// <summary>The council had it dropped while this silo learned: the lead may not have heard of it.</summary>
    private bool WasDropped(ulong segment, ulong page)
    {
        for (int i = _course!.FirstDrop; i < _dropped.Count; i++)
        {
            (SegmentId its, long first, long end) = _dropped[i];
            if (its.Value == segment && (long)page >= first && (long)page < end)
                return true;
        }
        return false;
    }

    /// <summary>False: there is no slot free at the moment; it will be asked for again.</summary>
    private bool Apply(ServerPort port, ReadReply* reply, byte* image, ref RxFrame from)
    {
        if (WasDropped(reply->Segment, reply->Page))
            return true;
        PageVersion version = reply->Version;
        PageStatus status = _pool.AdmitCopy(
            reply->Segment,
            reply->Page,
            version,
            _course!.Lesson.Shard.Value,
            image != null,
            out AdmittedWrite admitted
        );
        if (status == PageStatus.OutOfMemory)
            return false;
        if (status != PageStatus.Ok || admitted.Entry == null)
            return true;
        uint slot = image != null && image == from.Payload ? port.TakeLanded(_pool.Slots, ref from) : 0;
        if (image != null && slot == 0)
        {
            slot = _pool.Store.TakeSlot();
            if (slot == 0)
                return false;
            Buffer.MemoryCopy(image, _pool.Slots.Address(slot), Layout.PageSize, Layout.PageSize);
        }
        _pool.Store.Commit(admitted, version, slot);
        _pagesLearned++;
        return true;
    }
}
