using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>Builds replies. It holds acknowledgements back while a snapshot point is set.</summary>
internal sealed unsafe class Responder(
    PageGate gate,
    CutHold cuts,
    ServerPort[] ports,
    EngineState state,
    PageServerOptions options
)
{
    private const int Cells = 1024;
    private const long WindowNs = 100_000_000;
    private const ulong Mix = 0x9E3779B97F4A7C15;

    // The clients seen in this window. An estimate: two clients in one cell count as one or as many.
    private readonly (ulong Client, long Window)[] _cells = new (ulong, long)[Cells];
    private long _windowEndNs;
    private long _window;
    private int _seen;
    private int _share = options.CreditsMax;
    private ulong _lastClient = ulong.MaxValue;

    /// <summary>
    /// A client reads or writes. The credits are shared equally among those seen lately. A session may have several,
    /// which differ by address, or behind a relay by their session field.
    /// </summary>
    public void CountClient(ulong session, in PeerAddress peer)
    {
        if (state.NowNs >= _windowEndNs)
        {
            _share = Math.Max(options.CreditsTotal / Math.Max(1, _seen), options.CreditsMin);
            _windowEndNs = state.NowNs + WindowNs;
            _window++;
            _seen = 0;
            _lastClient = ulong.MaxValue;
        }
        ulong client = (((session * Mix) + peer.Extra) * Mix) + peer.High + peer.Low;
        if (client == _lastClient)
            return;
        _lastClient = client;
        ref (ulong Client, long Window) cell = ref _cells[(client * Mix) >> 54];
        if (cell.Client != client || cell.Window != _window)
        {
            cell = (client, _window);
            _seen++;
        }
    }

    /// <summary>Starts a reply in the port's burst, which must have room. The port's Add completes it.</summary>
    public FrameHeader* StartAnswer(ServerPort port, FrameHeader* request)
    {
        FrameHeader* answer = port.Begin(request->Type | FrameType.Answer);
        // So that it goes back as the request came.
        answer->Flags = request->Flags & (FrameFlags.Relayed | FrameFlags.Unsegmented | Transmissions.Mask);
        answer->Generation = gate.View?.Generation ?? 0;
        answer->Epoch = gate.ShardOf(request->Shard).Epoch;
        answer->Incarnation = gate.Incarnation.Value;
        var reply = (AnyReply*)answer;
        reply->EchoIdentity(request);
        int extra = port.Traits.Reliable ? 0 : ((AnyRequest*)request)->ExtraCredits * AnyRequest.CreditUnit;
        reply->Credits = (ushort)Math.Min(_share, options.CreditsMax + extra);
        return answer;
    }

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
            state.Counters.Refused[(int)status]++;
        AnswerWrite(port, peer, request, status, version);
    }

    public void Refuse(ServerPort port, PeerAddress peer, FrameHeader* request, PageStatus status)
    {
        state.Counters.Refused[(int)status]++;
        if (TryStartStatus(port, request, status, out _))
            port.Add(peer, null);
    }

    /// <summary>Requests the fragments of a write whose bits are set in <paramref name="missing"/>.</summary>
    public void ReportMissing(ServerPort port, PeerAddress peer, WriteRequest* write, ulong missing)
    {
        state.Counters.Refused[(int)PageStatus.Incomplete]++;
        if (!TryStartStatus(port, &write->Header, PageStatus.Incomplete, out FrameHeader* answer))
            return;
        var reply = (IncompleteReply*)answer;
        reply->WriteToken = write->Version.Token;
        reply->MissingFragments = missing;
        port.Add(peer, null);
    }

    /// <summary>Starts a reply without a payload. False: the port is full, and the reply is dropped.</summary>
    public bool TryStartStatus(ServerPort port, FrameHeader* request, PageStatus status, out FrameHeader* answer)
    {
        if (port.IsFull && !port.Flush())
        {
            state.Counters.AnswersDropped++;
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

    /// <summary>True: the answer waits until the cut is made.</summary>
    private bool Holds(ServerPort port, PeerAddress peer, FrameHeader* request, PageStatus status, PageVersion version)
    {
        if (cuts.Cut == 0 || status != PageStatus.Ok || request->Type is not (FrameType.Write or FrameType.Trim))
            return false;
        if (options.Defect == ReplicaDefect.CutWithoutHold)
            return false;
        if (!cuts.TryHold(new HeldAnswer(port.Index, peer, *request, version)))
            state.Counters.AnswersDropped++;
        return true;
    }
}
