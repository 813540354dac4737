using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// Takes a frame to the engine that must handle it, and its reply back to the port where it came in.
/// <list type="bullet">
/// <item>A request about pages goes to the owner of its shard.</item>
/// <item>A fence and a step of a cut visit every engine in turn. The first that refuses replies, or else the
/// last.</item>
/// <item>A list of what all engines hold goes to the one that its cursor names.</item>
/// </list>
/// </summary>
internal sealed unsafe class Handoff(EngineLinks.End links, ServerPort[] ports, EngineState state, long patienceNs)
{
    /// <summary>A list's cursor has its engine above so many bits.</summary>
    public const int CursorBits = 58;

    private readonly EnginePlace _place = links.Place;
    private readonly RxFrame[] _replies = new RxFrame[ServerPort.Burst];
    private int _replyNext,
        _replyCount;

    // Since when the ring to another engine has been full; 0 while it is not.
    private long _fullSinceNs;

    /// <summary>What becomes of a frame.</summary>
    public enum Outcome : byte
    {
        /// <summary>This engine handles it.</summary>
        Here,

        /// <summary>It was handed over, or dropped.</summary>
        Gone,

        /// <summary>There is no room for it; offer it again.</summary>
        Later,
    }

    /// <summary>Replies that were sent for other engines.</summary>
    public long RepliesSent { get; private set; }

    public bool HasReplies => _replyNext < _replyCount;

    /// <summary>The cursor that a client gets for this engine's, which may be the end of this engine's part.</summary>
    public static ulong CursorOf(EnginePlace place, ulong own) =>
        own != FrameCodec.ListEnd ? own | ((ulong)place.Index << CursorBits)
        : place.Index + 1 < place.Count ? (ulong)(place.Index + 1) << CursorBits
        : FrameCodec.ListEnd;

    /// <summary>The opposite.</summary>
    public static ulong OwnCursor(EnginePlace place, ulong cursor) =>
        place.Count == 1 || cursor == FrameCodec.ListEnd ? cursor : cursor & ((1UL << CursorBits) - 1);

    /// <summary>Hands a checked frame over if it is another engine's.</summary>
    public Outcome Route(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        bool visitsAll = header->Type is FrameType.Fence or FrameType.Cut;
        int engine = visitsAll ? NextAfter(port, frame) : OwnerOf(header);
        if (engine == _place.Index)
            return Outcome.Here;
        if (!links.Requests.HasRoom(engine))
            return WaitForRoom();
        _fullSinceNs = 0;
        if (visitsAll)
            return Outcome.Here;
        links.Requests.TryWrite(engine, TxFrame.Of(frame, WithOrigin(port, frame.Peer)));
        state.Counters.RequestsHandedOver++;
        return Outcome.Gone;
    }

    /// <summary>Sends a fence or a step of a cut to the next engine. False: all have had it, so reply.</summary>
    public bool PassOn(ServerPort port, in RxFrame frame, FrameHeader request)
    {
        int engine = NextAfter(port, frame);
        return engine != _place.Index
            && links.Requests.TryWrite(
                engine,
                new TxFrame { Peer = WithOrigin(port, frame.Peer), Header = (byte*)&request }
            );
    }

    /// <summary>Ends a poll: wakes those who were handed requests, and sends a burst of the others' replies.</summary>
    public int Poll()
    {
        links.Requests.Publish();
        if (!HasReplies)
        {
            links.Replies.Release();
            (_replyNext, _replyCount) = (0, links.Replies.Receive(_replies));
        }
        int first = _replyNext;
        while (HasReplies && TrySend(_replies[_replyNext]))
            _replyNext++;
        if (_replyNext == first)
            return 0;
        foreach (ServerPort port in ports)
            port.Flush();
        RepliesSent += _replyNext - first;
        return _replyNext - first;
    }

    private int OwnerOf(FrameHeader* header) =>
        header->Type switch
        {
            FrameType.Hello or FrameType.Control or FrameType.Sign => _place.Index,
            FrameType.ListSegments => EngineOf(((ListRequest*)header)->Cursor),
            FrameType.ListPages => EngineOf(((ListPagesRequest*)header)->Cursor),
            _ => EnginePlace.OwnerOf(header->Shard, _place.Count),
        };

    private int EngineOf(ulong cursor) => (int)Math.Min(cursor >> CursorBits, (ulong)_place.Count - 1);

    // This engine itself where it is the last of the round.
    private int NextAfter(ServerPort port, in RxFrame frame)
    {
        int next = (_place.Index + 1) % _place.Count;
        return IsHandedOver(port) && next == frame.Peer.Origin.Engine ? _place.Index : next;
    }

    private static bool IsHandedOver(ServerPort port) => port.Driver is HandoffDriver;

    private PeerAddress WithOrigin(ServerPort port, PeerAddress peer) =>
        IsHandedOver(port)
            ? peer
            : peer with
            {
                Origin = new Origin(
                    _place.Index,
                    port.Index,
                    Math.Min(port.Driver.MaxPayloadTo(peer), Core.Layout.PageSize)
                ),
            };

    // An engine that takes nothing for long must not hold up the frames behind: its own are dropped, and sent again.
    private Outcome WaitForRoom()
    {
        if (_fullSinceNs == 0)
            _fullSinceNs = state.NowNs;
        if (state.NowNs - _fullSinceNs < patienceNs)
            return Outcome.Later;
        state.Counters.AnswersDropped++;
        return Outcome.Gone;
    }

    private bool TrySend(in RxFrame reply)
    {
        ServerPort port = ports[reply.Peer.Origin.Port];
        if (!port.MakeRoom(1))
            return false;
        FrameHeader* header = port.Begin((FrameHeader*)reply.Header);
        // The client did not name the right engine. Where it could, it learns here how many there are.
        bool isOfPages = header->Type is FrameType.ReadAnswer or FrameType.WriteAnswer or FrameType.TrimAnswer;
        if (port.Traits.IsSteered && isOfPages && (header->Flags & FrameFlags.Relayed) == 0)
            ((PageReply*)header)->EngineCount = (ulong)_place.Count;
        port.Add(
            reply.Peer with
            {
                Origin = default,
            },
            reply.PayloadLength == 0 ? null : port.Keep(reply.Payload, reply.PayloadLength)
        );
        return true;
    }
}
