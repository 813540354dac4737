using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>Where a request stands.</summary>
internal enum RequestState : byte
{
    /// <summary>In the free list.</summary>
    Free,

    /// <summary>Waits for credit, the congestion window or the driver: in one of its peer's queues.</summary>
    Queued,

    /// <summary>Sent: in its peer's sent list, the least recently sent first.</summary>
    Sent,

    /// <summary>A writer's request that waits until its token is recorded at the silo; in no list.</summary>
    Fencing,

    /// <summary>No silo can take it now: in the parked list.</summary>
    Parked,

    /// <summary>
    /// A change of a page that has several replicas: its legs, one for each, are under way; in no list.
    /// </summary>
    Spread,

    /// <summary>A read that finds its pages in the silo's own memory, at the next poll: in the direct list.</summary>
    Direct,

    /// <summary>Ended without success, waits to be reported: in the failing list.</summary>
    Failing,
}

/// <summary>A request's kind; Fence and List are the client's own.</summary>
internal enum RequestKind : byte
{
    Read = PageOperation.Read,
    Write = PageOperation.Write,
    Trim = PageOperation.Trim,
    Fence,
    List,
}

/// <summary>In which frames a request goes and its answer comes.</summary>
internal enum SlotFrames : byte
{
    /// <summary>As long as the drivers have them.</summary>
    Long,

    /// <summary>
    /// Short ones, because nothing was heard after long ones: what becomes of it shows whether those were lost.
    /// </summary>
    ShortAfterLong,

    /// <summary>Short ones.</summary>
    Short,
}

/// <summary>An outstanding request. Lists are chained by slot numbers, -1 ends them.</summary>
internal unsafe struct RequestSlot
{
    public ulong Cookie;
    public byte* Image; // writes: of the first page, the others' behind it; null: zeros
    public byte* Into; // reads: where the pages may be put; null: nowhere
    public ulong Segment;
    public ulong Source; // a trim that clones: the segment whose pages it shares; 0 for all others
    public ulong Page;
    public ulong Token;
    public ulong Sequence;
    public ulong Pending; // a bit per page that has not come, or isn't known to be written
    public ulong Missing; // writes in fragments: what the silo said last that it misses, 0: nothing yet
    public ulong Reported; // writes in fragments: those of the last retransmission
    public ulong Claimed; // reads: a bit per page whose place was given out to be decrypted into
    public long Order; // among the requests of its peer: when it was queued, or last sent whole
    public long SentNs,
        FirstSentNs;
    public long AskedNs; // when it was last sent whole
    public uint Counter; // raised at each new request in the slot
    public uint Epoch;
    public int Next,
        Previous; // in the list that State names
    public int NextWrite,
        PreviousWrite;
    public int FirstAssembly;
    public int Peer; // -1: none
    public int Parent; // of a leg: the change; -1 for all others
    public int FirstLeg,
        NextLeg; // a change's legs that aren't acknowledged yet; a leg's sister
    public int Cost; // pages that it takes of the peer's credits while sent
    public int InWindow; // pages that it takes of the congestion window
    public ushort Count;
    public ushort Shard,
        FirstShard;
    public SegmentFlags Flags;
    public PageStatus Failure;
    public RequestState State;
    public RequestKind Kind;
    public bool OnDemand; // a read that a thread waits for
    public bool IsTimed; // its first reply measures the round trip
    public bool Loses; // a trim that says that an extent is lost
    public SlotFrames Frames;
    public int Late; // time-outs, and moves to another replica
    public FrameFlags Transmission; // Original or Repeat: how it was last sent whole
    public bool IsProbed; // a probe has followed that transmission
    public bool TimedOut; // a timeout has followed it
    public bool IsLost; // it is queued for retransmission to the same silo
    public byte Probes; // how often it was sent on suspicion
    public bool Others; // a read that another replica could answer too
    public byte Moves; // how often a read went to another replica
    public byte Replica; // of a leg: which one
    public bool TakesOver; // of a take-over, which its cookie names: nobody else hears of its end
    public bool Unlevel; // its segment isn't level yet, so that nothing of it is confirmed

    // a read of this incarnation of a silo and no other, while that is in sync; 0: of any. A list: of which extents
    public ulong From;

    /// <summary>Of <see cref="Pending"/>, before any page has come.</summary>
    public readonly ulong AllPages => ulong.MaxValue >> (64 - Count);

    public readonly bool IsChange => Kind is RequestKind.Write or RequestKind.Trim;

    public readonly bool IsQuestion => Kind is RequestKind.Fence or RequestKind.List;

    public readonly FrameType FrameType =>
        Kind switch
        {
            RequestKind.Read => FrameType.Read,
            RequestKind.Write => FrameType.Write,
            RequestKind.Trim => FrameType.Trim,
            RequestKind.List => FrameType.ListPages,
            _ => FrameType.Fence,
        };

    /// <summary>Whether a reply with these <see cref="Transmissions"/> flags is to what is in flight now.</summary>
    public readonly bool Awaits(FrameFlags answered) =>
        State == RequestState.Sent
        && (answered == Transmissions.LossProbe ? IsProbed : answered == Transmission || answered == FrameFlags.None);

    /// <summary>Orders the pages of all requests to a peer as its replies come.</summary>
    public readonly long PositionOf(int place) => (Order * FrameCodec.ReadPagesMax) + place;

    public readonly PageCompletion CompletionOf(long page, PageStatus status) =>
        new()
        {
            Cookie = Cookie,
            Page = page,
            Operation = (PageOperation)Kind,
            Status = status,
            Version = new PageVersion(Token, Sequence),
        };
}

/// <summary>A list of slots.</summary>
internal struct SlotList
{
    public int First,
        Last;

    public static readonly SlotList Empty = new() { First = -1, Last = -1 };
}
