using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <content>All frames but a client's reads and writes.</content>
internal sealed unsafe partial class PageEngine
{
    // False: it is this silo's to handle, as a relayed request or a reply to its own copies is.
    private bool RelayOrDrop(ServerPort port, in RxFrame frame, FrameHeader* header, FrameFault fault)
    {
        if (fault == FrameFault.None)
        {
            if (
                (header->Flags & (FrameFlags.Relay | FrameFlags.Relayed)) != 0
                && _relay.PassesOn(
                    port,
                    frame,
                    header,
                    _gate.Incarnation.Value,
                    _gate.View,
                    _state.NowNs,
                    ref _state.Counters
                )
            )
            {
                PageFrames++;
                return true;
            }
            if (
                header->Type
                is < FrameType.Answer
                    or FrameType.ReadAnswer
                    or FrameType.ListSegmentsAnswer
                    or FrameType.ListExtentsAnswer
                    or FrameType.ListVersionsAnswer
            )
                return false;
            fault = FrameFault.Type;
        }
        _state.Counters.Faults[(int)fault]++;
        if (fault == FrameFault.Version && header->Type < FrameType.ReadAnswer)
            port.AnswerVersion(frame.Peer, _gate.Incarnation);
        return true;
    }

    private void HandleOther(ServerPort port, ref RxFrame frame, FrameHeader* header)
    {
        switch (header->Type)
        {
            case >= FrameType.Answer:
                PageFrames++;
                _learner.Handle(port, ref frame, header, _state.NowNs);
                break;
            case FrameType.Hello when (header->Flags & FrameFlags.Probe) != 0:
                _probes.Handle(port, frame.Peer, (ProbeRequest*)header);
                break;
            case FrameType.Hello:
                _state.Counters.Hellos++;
                _probes.AnswerHello(port, frame.Peer, header, _pool.Statistics.UsedBytes, _security);
                break;
            case FrameType.Control:
                _control.Handle(port, frame, (ControlFrame*)header, _state.NowNs, ref _state.Counters);
                break;
            case FrameType.Sign:
                _signs.Handle(port, frame.Peer, (HeartbeatFrame*)header, _state.NowNs, ref _state.Counters);
                break;
            case FrameType.Cut:
                _segments.Cut(port, frame, (CutRequest*)header);
                break;
            default:
                PageFrames++;
                if (!IsCopy(header))
                    ClientFrames++;
                PageStatus status = _gate.Check(header);
                if (status == PageStatus.Ok)
                    HandleValid(port, frame, header);
                else
                    _responder.Refuse(port, frame.Peer, header, status);
                break;
        }
    }

    private void HandleValid(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        switch (header->Type)
        {
            case FrameType.Read when _options.Defect == ReplicaDefect.CopiesTakeNoTurns:
                _pages.Read(port, frame.Peer, (ReadRequest*)header);
                break;
            case FrameType.Read:
                _copies.QueueCopy(port, frame.Peer, (ReadRequest*)header);
                break;
            case FrameType.Trim when (header->Flags & FrameFlags.Clone) != 0:
                _segments.Clone(port, frame.Peer, (CloneRequest*)header);
                break;
            case FrameType.Trim:
                _segments.Trim(port, frame.Peer, (TrimRequest*)header);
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
                _segments.Fence(port, frame, (FenceRequest*)header);
                break;
        }
    }
}
