using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>Makes the answers to page requests, and holds acknowledgements back while a snapshot is cut.</summary>
internal sealed unsafe class Responder(
    ViewGate gate,
    CutHold cuts,
    ServerPort[] ports,
    PollClock clock,
    StrongBox<PageServerCounters> counts,
    PageServerOptions options,
    Handoff? handoff
)
{
    private readonly CreditShare _credits = new(options);

    public void Conclude(
        ServerPort port,
        PeerAddress peer,
        FrameHeader* request,
        PageStatus status,
        PageVersion version
    )
    {
        if (Holds(port, peer, request, status, version))
            return;
        if (status == PageStatus.Ok)
            Answer(port, peer, request, status, version);
        else
            Refuse(port, peer, request, status, version);
    }

    public void Refuse(ServerPort port, PeerAddress peer, FrameHeader* request, PageStatus status, PageVersion version)
    {
        counts.Value.Refused[(int)status]++;
        Answer(port, peer, request, status, version);
    }

    public void Answer(
        ServerPort port,
        PeerAddress peer,
        FrameHeader* request,
        PageStatus status,
        PageVersion version,
        ulong confirmed = 0
    )
    {
        if (port.TxFull && !port.Flush())
        {
            counts.Value.AnswersDropped++;
            return;
        }
        FrameHeader* answer = StartAnswer(port, request);
        answer->Status = (ushort)status;
        answer->Token = version.Token;
        answer->Sequence = version.Sequence;
        answer->Confirmed = confirmed;
        // A refused batch is refused by one frame that names it whole; a page answer says Count 1.
        if (request->Type == FrameType.Read)
            answer->Encoding = PayloadEncoding.Zero;
        else
            answer->Count = request->Count;
        port.Add(peer, null);
    }

    public FrameHeader* StartAnswer(ServerPort port, FrameHeader* request)
    {
        FrameHeader* answer = port.Begin(request->Type | FrameType.Answer);
        // So that it goes back as the request came.
        answer->Flags = request->Flags & FrameFlags.Relayed;
        ServerView? view = gate.View;
        answer->Generation = view?.Generation ?? 0;
        answer->Epoch = view?.Epoch(request->Shard) ?? 0;
        answer->Incarnation = gate.Incarnation.Value;
        answer->Session = request->Session;
        answer->Slot = request->Slot;
        answer->Counter = request->Counter;
        answer->Segment = request->Segment;
        answer->Page = request->Page;
        answer->Shard = request->Shard;
        answer->Credits = _credits.For(request->Session, clock.NowNs);
        return answer;
    }

    public void HandleCut(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        bool letsGo = false;
        PageStatus status =
            header->Incarnation != gate.Incarnation.Value ? PageStatus.StaleIncarnation
            : gate.View is null || header->Generation != gate.View.Generation ? PageStatus.StaleEpoch
            : cuts.TakeStep(
                (CutStep)header->Slot,
                header->Segment,
                header->Confirmed,
                gate.View.Decree,
                clock.NowNs,
                out letsGo
            );
        if (letsGo)
            ReleaseHeld();
        if (status != PageStatus.Ok || handoff?.PassOn(port, frame, *header) != true)
            Answer(port, frame.Peer, header, status, default);
    }

    /// <summary>Acknowledges what waited for a cut.</summary>
    public void ReleaseHeld()
    {
        foreach (HeldAnswer held in cuts.LetGo())
        {
            FrameHeader request = held.Request;
            Answer(ports[held.Port], held.Peer, &request, PageStatus.Ok, held.Version);
        }
    }

    /// <summary>True: the answer waits until the cut is made.</summary>
    private bool Holds(ServerPort port, PeerAddress peer, FrameHeader* request, PageStatus status, PageVersion version)
    {
        if (cuts.Cut == 0 || status != PageStatus.Ok || request->Type is not (FrameType.Write or FrameType.Trim))
            return false;
        if (options.Defect == ReplicaDefect.CutWithoutHold)
            return false;
        if (!cuts.TryHold(new HeldAnswer(port.Index, peer, *request, version)))
            counts.Value.AnswersDropped++;
        return true;
    }
}
