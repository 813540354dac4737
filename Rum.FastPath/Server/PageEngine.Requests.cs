using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <content>Which part a frame is for.</content>
internal sealed unsafe partial class PageEngine
{
    // False: another engine has no room for it yet.
    private bool Handle(ServerPort port, ref RxFrame frame)
    {
        FrameFault fault = port.Open(frame, out FrameHeader* header);
        if (
            fault == FrameFault.None
            && (header->Flags & (FrameFlags.Relay | FrameFlags.Relayed)) != 0
            && _relay.PassesOn(port, frame, header, _incarnation.Value, _gate.View, _clock.NowNs, ref _counts.Value)
        )
        {
            PageFrames++;
            return true;
        }
        bool lesson =
            header->Type
            is FrameType.ReadAnswer
                or FrameType.ListSegmentsAnswer
                or FrameType.ListExtentsAnswer
                or FrameType.ListVersionsAnswer;
        if (fault == FrameFault.None && header->Type >= FrameType.ReadAnswer && !lesson)
            fault = FrameFault.Type;
        if (fault != FrameFault.None)
        {
            _counts.Value.Faults[(int)fault]++;
            if (fault == FrameFault.Version && header->Type < FrameType.ReadAnswer)
                port.AnswerVersion(frame.Peer, _incarnation);
            return true;
        }
        Handoff.Outcome outcome = _handoff?.Route(port, frame, header) ?? Handoff.Outcome.Here;
        if (outcome == Handoff.Outcome.Here)
            Dispatch(port, ref frame, header);
        else
            PageFrames++;
        return outcome != Handoff.Outcome.Later;
    }

    private void Dispatch(ServerPort port, ref RxFrame frame, FrameHeader* header)
    {
        switch (header->Type)
        {
            case >= FrameType.Answer:
                PageFrames++;
                _learner.Handle(port, ref frame, header, _clock.NowNs);
                break;
            case FrameType.Hello when (header->Flags & FrameFlags.Probe) != 0:
                _probes.Handle(port, frame.Peer, (ProbeRequest*)header);
                break;
            case FrameType.Hello:
                _counts.Value.Hellos++;
                _responder.AnswerHello(port, frame.Peer, header, _pool.Statistics.UsedBytes, _security);
                break;
            case FrameType.Control:
                _control.Handle(port, frame, (ControlFrame*)header, _clock.NowNs, ref _counts.Value);
                break;
            case FrameType.Sign:
                _signs.Handle(port, frame.Peer, (HeartbeatFrame*)header, ref _counts.Value);
                break;
            case FrameType.Cut:
                _responder.HandleCut(port, frame, (CutRequest*)header);
                break;
            default:
                PageFrames++;
                if (!IsCopy(header))
                    ClientAsked();
                PageStatus status = _gate.Check(header);
                if (status == PageStatus.Ok)
                    HandlePages(port, ref frame, header);
                else if (
                    header->Type != FrameType.Write
                    || ((WriteRequest*)header)->PageCount == 1
                    || WriteHandler.AsksForAnswer(header)
                )
                    _responder.Refuse(port, frame.Peer, header, status);
                break;
        }
    }

    private void HandlePages(ServerPort port, ref RxFrame frame, FrameHeader* header)
    {
        switch (header->Type)
        {
            case FrameType.Read when ((ReadRequest*)header)->PageCount > FrameCodec.ReadPagesMax:
                _responder.Refuse(port, frame.Peer, header, PageStatus.Malformed);
                break;
            case FrameType.Read when IsCopy(header) && _options.Defect != ReplicaDefect.CopiesTakeNoTurns:
                _reads.QueueCopy(port, frame.Peer, (ReadRequest*)header);
                break;
            case FrameType.Read:
                var read = (ReadRequest*)header;
                Samples.Add(_clock.NowNs, header->Session, read->Segment, read->PageCount);
                *port.PendingRead = *read;
                port.PendingPeer = frame.Peer;
                _reads.Begin(port);
                break;
            case FrameType.Write:
                var write = (WriteRequest*)header;
                if (header->FragmentIndex == 0)
                    Samples.Add(_clock.NowNs, header->Session, write->Segment, write->PageCount);
                _writes.Write(port, ref frame, write);
                break;
            case FrameType.Trim when (header->Flags & FrameFlags.Clone) != 0:
                _writes.Clone(port, frame.Peer, (CloneRequest*)header);
                break;
            case FrameType.Trim:
                _writes.Trim(port, frame.Peer, (TrimRequest*)header);
                break;
            case FrameType.ListSegments or FrameType.ListExtents:
                _lists.ListHoldings(port, frame, (ListRequest*)header);
                break;
            case FrameType.ListVersions:
                _lists.ListVersions(port, frame, (ListVersionsRequest*)header);
                break;
            case FrameType.ListPages:
                _lists.ListPages(port, frame, (ListPagesRequest*)header);
                break;
            case FrameType.Fence:
                _writes.Fence(port, frame, (FenceRequest*)header);
                break;
        }
    }

    /// <summary>Whether a silo that learns asks, and not a client.</summary>
    private static bool IsCopy(FrameHeader* request) =>
        request->Type is FrameType.ListSegments or FrameType.ListExtents or FrameType.ListVersions
        || (request->Type == FrameType.Read && (request->Flags & FrameFlags.Copy) != 0);

    private void ClientAsked()
    {
        ClientFrames++;
        _reads.ClientAsked();
        _learner.ClientAsked(_clock.NowNs);
    }
}
