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

    /// <summary>Replies to a write or a trim.</summary>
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
        if (status != PageStatus.Ok)
            counts.Value.Refused[(int)status]++;
        AnswerWrite(port, peer, request, status, version);
    }

    public void Refuse(ServerPort port, PeerAddress peer, FrameHeader* request, PageStatus status)
    {
        counts.Value.Refused[(int)status]++;
        if (TryStartStatus(port, request, status, out _))
            port.Add(peer, null);
    }

    /// <summary>Requests the fragments of a write whose bits are set in <paramref name="missing"/>.</summary>
    public void ReportMissing(ServerPort port, PeerAddress peer, WriteRequest* write, ulong missing)
    {
        counts.Value.Refused[(int)PageStatus.Incomplete]++;
        if (!TryStartStatus(port, &write->Header, PageStatus.Incomplete, out FrameHeader* answer))
            return;
        var reply = (IncompleteReply*)answer;
        reply->WriteToken = write->Version.Token;
        reply->MissingFragments = missing;
        port.Add(peer, null);
    }

    public void AnswerHello(ServerPort port, PeerAddress peer, FrameHeader* request, long usedBytes, Keys.SealRule rule)
    {
        if (!TryStartStatus(port, request, PageStatus.Ok, out FrameHeader* answer))
            return;
        var reply = (HelloReply*)answer;
        reply->WritePagesMax = FrameCodec.WritePagesMax;
        reply->UsedBytes = (ulong)usedBytes;
        reply->SecurityMode = 1 + (ulong)rule;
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
        var reply = (AnyReply*)answer;
        reply->EchoIdentity(request);
        reply->Credits = _credits.For(request->Session, clock.NowNs);
        return answer;
    }

    public void HandleCut(ServerPort port, in RxFrame frame, CutRequest* cut)
    {
        bool letsGo = false;
        PageStatus status =
            cut->Header.Incarnation != gate.Incarnation.Value ? PageStatus.StaleIncarnation
            : gate.View is null || cut->Header.Generation != gate.View.Generation ? PageStatus.StaleEpoch
            : cuts.TakeStep(
                cut->Step,
                cut->SnapshotPoint,
                cut->RequiredViewIndex,
                gate.View.Decree,
                clock.NowNs,
                out letsGo
            );
        if (letsGo)
            ReleaseHeld();
        if (status == PageStatus.Ok && handoff?.PassOn(port, frame, cut->Header) == true)
            return;
        if (TryStartStatus(port, &cut->Header, status, out _))
            port.Add(frame.Peer, null);
    }

    /// <summary>Acknowledges what waited for a cut.</summary>
    public void ReleaseHeld()
    {
        foreach (HeldAnswer held in cuts.LetGo())
        {
            FrameHeader request = held.Request;
            AnswerWrite(ports[held.Port], held.Peer, &request, PageStatus.Ok, held.Version);
        }
    }

    private void AnswerWrite(
        ServerPort port,
        PeerAddress peer,
        FrameHeader* request,
        PageStatus status,
        PageVersion version
    )
    {
        if (!TryStartStatus(port, request, status, out FrameHeader* answer))
            return;
        ((WriteReply*)answer)->Version = version;
        port.Add(peer, null);
    }

    /// <summary>Starts a reply without a payload. False: the port is full, and the reply is dropped.</summary>
    private bool TryStartStatus(ServerPort port, FrameHeader* request, PageStatus status, out FrameHeader* answer)
    {
        if (port.TxFull && !port.Flush())
        {
            counts.Value.AnswersDropped++;
            answer = null;
            return false;
        }
        answer = StartAnswer(port, request);
        var reply = (AnyReply*)answer;
        reply->Status = status;
        // A refused batch is refused by one frame that names it whole; a page answer says Count 1.
        if (request->Type == FrameType.Read)
            answer->Encoding = PayloadEncoding.Zero;
        else
            reply->EchoCount(request);
        return true;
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
