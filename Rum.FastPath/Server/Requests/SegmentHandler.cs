using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>Runs the requests that move no page data: trims, clones, fences and the steps of a snapshot.</summary>
internal sealed unsafe class SegmentHandler(
    PageGate gate,
    Responder responder,
    PagePool pool,
    CutHold cuts,
    EngineState state,
    Handoff? handoff
)
{
    public void Trim(ServerPort port, PeerAddress peer, TrimRequest* trim)
    {
        var segment = new SegmentId(trim->Segment);
        PageStatus status =
            (trim->Header.Flags & FrameFlags.Lost) != 0 && trim->PageCount == Layout.PagesPerExtent
                ? pool.Lose(segment, (long)trim->FirstPage, trim->Version, trim->Header.Shard, out PageVersion now)
                : pool.Trim(
                    segment,
                    (long)trim->FirstPage,
                    trim->PageCount,
                    trim->Version,
                    out now,
                    trim->Header.Shard,
                    gate.ShardOf(trim->Header.Shard).IsReplicated
                );
        if (status == PageStatus.Ok)
        {
            state.Counters.Trims++;
            pool.Confirm(segment, new PageVersion(trim->Version.Token, trim->ConfirmedSequence));
        }
        responder.Conclude(port, peer, &trim->Header, status, now);
    }

    public void Clone(ServerPort port, PeerAddress peer, CloneRequest* clone)
    {
        PageStatus status = pool.Clone(
            new SegmentId(clone->Segment),
            new SegmentId(clone->SourceSegment),
            (long)clone->FirstPage,
            clone->PageCount,
            clone->Version,
            clone->Header.Shard
        );
        // The client tries again shortly, and what is already shared stays.
        if (status == PageStatus.OutOfMemory && pool.AwaitsRoom)
            status = PageStatus.NotReady;
        responder.Conclude(port, peer, &clone->Header, status, clone->Version);
    }

    public void Fence(ServerPort port, in RxFrame frame, FenceRequest* request)
    {
        PageStatus status = pool.Fence(
            new SegmentId(request->Segment),
            request->WriteToken,
            (request->Header.Flags & FrameFlags.Sparse) != 0,
            out ulong fence
        );
        if (status == PageStatus.Ok)
            pool.Confirm(
                new SegmentId(request->Segment),
                new PageVersion(request->WriteToken, request->ConfirmedSequence)
            );
        // The request carries what the engines before this one have found.
        bool isUnlevel =
            status == PageStatus.Ok
            && (pool.IsUnlevel(request->Segment) || (request->Header.Flags & FrameFlags.Unlevel) != 0);
        if (status == PageStatus.Ok && handoff?.PassOn(port, frame, ForNextEngine(*request, isUnlevel)) == true)
            return;
        state.Counters.Fences++;
        if (port.IsFull && !port.Flush())
        {
            state.Counters.AnswersDropped++;
            return;
        }
        if (status != PageStatus.Ok)
            state.Counters.Refused[(int)status]++;
        var answer = (FenceReply*)responder.StartAnswer(port, &request->Header);
        answer->Status = status;
        answer->WriteToken = fence;
        answer->ViewIndex = gate.View!.Decree;
        if (isUnlevel)
            answer->Header.Flags |= FrameFlags.Unlevel;
        port.Add(frame.Peer, null);
    }

    public void Cut(ServerPort port, in RxFrame frame, CutRequest* cut)
    {
        bool letsGo = false;
        PageStatus status =
            cut->Header.Incarnation != gate.Incarnation.Value ? PageStatus.StaleIncarnation
            : gate.View is null || cut->Header.Generation != gate.View.Generation ? PageStatus.StaleEpoch
            : cuts.TakeStep(*cut, gate.View.Decree, state.NowNs, out letsGo);
        if (letsGo)
            responder.ReleaseHeld();
        if (status == PageStatus.Ok && handoff?.PassOn(port, frame, cut->Header) == true)
            return;
        if (responder.TryStartStatus(port, &cut->Header, status, out _))
            port.Add(frame.Peer, null);
    }

    // The next engine needs a view as new as this one's, so the last reports the newest.
    private FrameHeader ForNextEngine(FenceRequest fence, bool isUnlevel)
    {
        fence.Header.Flags |= isUnlevel ? FrameFlags.Unlevel : FrameFlags.None;
        fence.RequiredViewIndex = fence.RequiredViewIndex == 0 ? 0 : gate.View!.Decree;
        return fence.Header;
    }
}
