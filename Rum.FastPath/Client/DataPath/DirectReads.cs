using System.Numerics;
using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Direct;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Client;

/// <summary>
/// Reads out of the memory of a silo of this host. The silo's processor does nothing for them and knows nothing of
/// them. Whatever stands in the way (the page is changing, the silo doesn't hold the shard in sync in the very epoch of
/// the request, it hung up), the read goes by message like any other.
/// </summary>
internal sealed unsafe class DirectReads(
    PageClientOptions options,
    RequestTable slots,
    RequestStates states,
    PageAssemblies assemblies,
    RouteTable routes,
    FenceTable fences,
    RequestSender sender,
    StrongBox<PageClientCounters> counts
) : IDisposable
{
    // Each page that a poll reads has its place in the memory that the completions point to.
    private const int PagesPerPoll = 64;

    private readonly NativeRegion _memory = new((long)PagesPerPoll * Layout.PageSize);
    private bool _begun;

    /// <summary>
    /// Takes a read that is in no list, has its peer, and whose token (if any) is recorded there: it will be tried at
    /// the next poll. False: it goes by message.
    /// </summary>
    public bool TryAdd(int index)
    {
        RequestSlot* slot = slots[index];
        ClientPeer peer = routes.Peers[slot->Peer];
        // A successor that looks for what only one silo has asks that silo.
        if (slot->Kind != RequestKind.Read || slot->TakesOver || slot->From != 0 || !options.DirectReads)
            return false;
        if (peer.Port.Direct is not { } direct || peer.Port.Hung || direct.Incarnation != peer.Incarnation)
            return false;
        slot->State = RequestState.Direct;
        slots.Append(ref slots.Direct, index);
        direct.Prefetch(slot->Segment, slot->Page + (ulong)BitOperations.TrailingZeroCount(slot->Pending), slot->Shard);
        _begun = true;
        return true;
    }

    /// <summary>Reads pages of the waiting requests, and returns how many.</summary>
    public int Read(Span<PageCompletion> completions)
    {
        // What was requested since the last poll is still being prefetched, and the caller has other work meanwhile.
        if (_begun)
        {
            _begun = false;
            return 0;
        }
        int count = 0,
            most = Math.Min(completions.Length, PagesPerPoll);
        while (slots.Direct.First >= 0 && count < most)
        {
            int index = slots.Direct.First;
            if (!TryRead(index, count, ref completions[count]))
            {
                counts.Value.DirectReadsAsked++;
                states.Detach(index);
                sender.Enqueue(index);
                continue;
            }
            count++;
            if (slots[index]->Pending == 0)
                states.End(index);
        }
        return count;
    }

    /// <summary>
    /// Reads the next page of a request that waits, to its own place or to this one of the poll's. False: the rest of
    /// it is to be asked by message.
    /// </summary>
    private bool TryRead(int index, int place, ref PageCompletion completion)
    {
        RequestSlot* slot = slots[index];
        ClientPort port = routes.Peers[slot->Peer].Port;
        if (port.Hung)
            return false;
        int which = BitOperations.TrailingZeroCount(slot->Pending);
        byte* to =
            slot->Into != null
                ? slot->Into + ((long)which << Layout.PageShift)
                : _memory.Start + ((long)place << Layout.PageShift);
        ulong page = slot->Page + (ulong)which,
            left = slot->Pending & (slot->Pending - 1);
        if (left != 0)
            port.Direct!.Prefetch(
                slot->Segment,
                slot->Page + (ulong)BitOperations.TrailingZeroCount(left),
                slot->Shard
            );
        PageStatus status = port.Direct!.Read(
            slot->Segment,
            page,
            slot->Shard,
            slot->Epoch,
            routes.Map!.FrameGeneration,
            to,
            out PageVersion version
        );
        if (status == PageStatus.NotReady)
            return false;
        completion = new PageCompletion
        {
            Cookie = slot->Cookie,
            Page = (long)page,
            Operation = PageOperation.Read,
            Status = status,
            Version = version,
            Image = status == PageStatus.Ok ? to : null,
        };
        assemblies.Remove(ref slot->FirstAssembly, page);
        slot->Pending = left;
        NoteRead(port, status);
        return true;
    }

    /// <inheritdoc cref="IPageChannel.ReadNow"/>
    public PageStatus ReadNow(in SegmentHandle segment, long page, int skip, int bytes, byte* into)
    {
        Invariant.Check(skip >= 0 && bytes >= 0 && bytes <= Layout.PageSize - skip);
        if (routes.Map is not { } map || !options.DirectReads)
            return PageStatus.NotReady;
        ShardId shard = map.ShardOfPage(segment.FirstShard, segment.Flags, page);
        ref readonly ShardPlace place = ref map.Place(shard);
        for (int i = 0; place.State == ShardState.Served && i < place.InSync; i++)
        {
            int peer = routes.PeerOf(map.Replica(place, i));
            if (
                peer < 0
                || routes.Peers[peer].Port is not { Direct: { } direct, Hung: false } port
                || direct.Incarnation != routes.Peers[peer].Incarnation
            )
                continue;
            if (
                segment.Token != 0
                && !fences.IsRecorded(segment.Segment.Value, direct.Incarnation.Value, segment.Token)
            )
                return PageStatus.NotReady;
            PageStatus status = direct.Read(
                segment.Segment.Value,
                (ulong)page,
                shard.Value,
                place.Epoch,
                map.FrameGeneration,
                into,
                out _,
                skip,
                bytes
            );
            if (status != PageStatus.NotReady)
                NoteRead(port, status);
            return status;
        }
        return PageStatus.NotReady;
    }

    public void Dispose() => _memory.Dispose();

    private void NoteRead(ClientPort port, PageStatus status)
    {
        if (port.LooksNow())
        {
            port.Driver.Look();
            routes.LookAfter(port);
        }
        counts.Value.PagesRead++;
        counts.Value.PagesReadDirectly++;
        if (status == PageStatus.Zero)
            counts.Value.ZeroPagesRead++;
    }
}
