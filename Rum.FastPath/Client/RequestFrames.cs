using System.Numerics;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>What requests look like on the wire: puts their frames into a driver's batch.</summary>
internal sealed unsafe class RequestFrames(
    RequestTable slots,
    PageAssemblies assemblies,
    ChangeOrder changes,
    RouteTable routes,
    FenceTable fences
)
{
    /// <summary>The session that requests name, and answers to them.</summary>
    public ulong Session { get; set; }

    /// <summary>The type of a request's frames.</summary>
    public static FrameType TypeOf(RequestKind kind) =>
        kind switch
        {
            RequestKind.Read => FrameType.Read,
            RequestKind.Write => FrameType.Write,
            RequestKind.Trim => FrameType.Trim,
            RequestKind.List => FrameType.ListPages,
            _ => FrameType.Fence,
        };

    /// <summary>
    /// Adds a request's frames, by a way: the silo itself or one that passes them on. Of a read, only the missing
    /// pages whose bits are set in <paramref name="pages"/>. False: there is no room now.
    /// </summary>
    public bool TryAdd(ClientPeer way, ClientPeer peer, int index, bool resend, ulong pages)
    {
        RequestSlot* slot = slots[index];
        if (slot->Kind == RequestKind.Read)
            return TryAddRead(way, peer, index, resend, pages);
        if (slot->Kind == RequestKind.Write && slot->Image != null)
            return TryAddImages(way, peer, index, resend);
        FrameLink link = way.Port.Link;
        if (!link.MakeRoom(1))
            return false;
        FrameHeader* header = Begin(way, peer, index, TypeOf(slot->Kind), resend);
        if (slot->Kind == RequestKind.Write)
            header->Encoding = PayloadEncoding.Zero;
        link.Add(AddressOf(way, peer, slot), null);
        return true;
    }

    /// <summary>
    /// Tells the silos that know a segment's token up to where all of it is acknowledged, if the way is free. Nobody
    /// waits for their answers.
    /// </summary>
    public void AddMarks(in SegmentHandle segment)
    {
        if (routes.Map is not { } map)
            return;
        ulong mark = changes.ConfirmedOf(segment);
        foreach (ClientPeer peer in routes.Peers)
        {
            ClientPeer way = peer.Relay ?? peer;
            if (
                !fences.IsRecorded(segment.Segment.Value, peer.Incarnation.Value, segment.Token)
                || !way.Port.Link.MakeRoom(1)
            )
                continue;
            var fence = (FenceRequest*)way.Port.Link.Begin(FrameType.Fence);
            fence->Header.Flags = (segment.Flags & SegmentFlags.Sparse) != 0 ? FrameFlags.Sparse : FrameFlags.None;
            if (way != peer)
                fence->Header.Flags |= FrameFlags.Relay;
            fence->Header.Generation = map.FrameGeneration;
            fence->Header.Incarnation = peer.Incarnation.Value;
            fence->Header.Session = Session;
            fence->RequestSlot = uint.MaxValue;
            fence->Segment = segment.Segment.Value;
            fence->WriteToken = segment.Token;
            fence->RequiredViewIndex = 1;
            fence->ConfirmedSequence = mark;
            way.Port.Link.Add(way.Address, null);
        }
    }

    /// <summary>
    /// A write's image, or images. The first time all of it; again, what the silo says that it misses. What it misses
    /// isn't known where nothing was heard of it: then one fragment asks.
    /// </summary>
    private bool TryAddImages(ClientPeer way, ClientPeer peer, int index, bool resend)
    {
        RequestSlot* slot = slots[index];
        FrameLink link = way.Port.Link;
        bool asOne = GoesAsOne(way, peer, slot);
        int pages = asOne ? slot->Count : 1,
            place = asOne ? 0 : BitOperations.TrailingZeroCount(slot->Pending),
            bytes = pages * Layout.PageSize;
        int part = slot->Frames != SlotFrames.Long ? way.ShortPart : way.LongPart,
            fragments = FrameCodec.FragmentsFor(bytes, part);
        byte* image = slot->Image + ((long)place * Layout.PageSize);
        // A relay may have cut the page into other fragments than these.
        ulong all = ulong.MaxValue >> (64 - fragments),
            missing = slot->Missing & all,
            left = !resend ? all
            : missing != 0 ? missing
            : 1UL << (fragments - 1);
        if (!link.MakeRoom(BitOperations.PopCount(left)))
            return false;
        while (left != 0)
        {
            int i = BitOperations.TrailingZeroCount(left);
            left &= left - 1;
            var write = (WriteRequest*)Begin(way, peer, index, FrameType.Write, resend);
            if (left == 0 && fragments > 1)
                write->Header.Flags |= FrameFlags.Report;
            write->FirstPage += (ulong)place;
            write->PageCount = (ushort)pages;
            FrameCodec.SetFragment(&write->Header, bytes, part, i);
            link.Add(AddressOf(way, peer, slot), image + write->Header.FragmentOffset);
        }
        // Asked for by name now; the next answer says what is missing then.
        slot->Missing = 0;
        return true;
    }

    /// <summary>
    /// Whether a write goes as one message of all its pages, by the way that it takes now. Silos that don't know such
    /// messages, and ways on which a page takes several frames, get the pages one after the other.
    /// </summary>
    private static bool GoesAsOne(ClientPeer way, ClientPeer peer, RequestSlot* slot) =>
        slot->Count <= peer.WritePages
        && way == peer
        && slot->Frames == SlotFrames.Long
        && peer.LongPart == Layout.PageSize;

    /// <summary>One frame per run of pages that miss wholly, one per page that misses fragments.</summary>
    private bool TryAddRead(ClientPeer way, ClientPeer peer, int index, bool resend, ulong pages)
    {
        RequestSlot* slot = slots[index];
        FrameLink link = way.Port.Link;
        bool added = false;
        // The silo knows only its own end of the path.
        FrameFlags size = way.LongPart <= FrameCodec.ShortPayload ? FrameFlags.Short : FrameFlags.None;
        for (ulong left = slot->Pending & pages; left != 0; )
        {
            int first = BitOperations.TrailingZeroCount(left);
            ulong page = slot->Page + (ulong)first;
            ulong fragments = assemblies.Missing(slot->FirstAssembly, page);
            int run = 1;
            if (fragments == 0)
            {
                while (
                    first + run < slot->Count
                    && (left & (1UL << (first + run))) != 0
                    && assemblies.Missing(slot->FirstAssembly, page + (ulong)run) == 0
                )
                    run++;
            }
            // What doesn't fit now is missing at the next time-out still.
            if (!link.MakeRoom(1))
                return added;
            var read = (ReadRequest*)Begin(way, peer, index, FrameType.Read, resend);
            read->Header.Flags |= size;
            read->FirstPage = page;
            read->PageCount = (ushort)run;
            read->FragmentMask = fragments;
            link.Add(AddressOf(way, peer, slot), null);
            added = true;
            left &= ~((run == 64 ? ulong.MaxValue : (1UL << run) - 1) << first);
        }
        return added;
    }

    // A silo that relays does so on its first engine.
    private static PeerAddress AddressOf(ClientPeer way, ClientPeer peer, RequestSlot* slot) =>
        way == peer ? peer.AddressOf(slot) : way.Address;

    private FrameHeader* Begin(ClientPeer way, ClientPeer peer, int index, FrameType type, bool resend)
    {
        RequestSlot* slot = slots[index];
        FrameHeader* header = way.Port.Link.Begin(type);
        header->Flags =
            (resend ? FrameFlags.Resend : FrameFlags.None)
            | ((slot->Flags & SegmentFlags.Sparse) != 0 ? FrameFlags.Sparse : FrameFlags.None);
        if (slot->Loses)
            header->Flags |= FrameFlags.Lost;
        if (slot->Frames != SlotFrames.Long)
            header->Flags |= FrameFlags.Short;
        if (way != peer)
            header->Flags |= FrameFlags.Relay;
        header->Generation = routes.Map!.FrameGeneration;
        header->Epoch = slot->Epoch;
        header->Incarnation = peer.Incarnation.Value;
        header->Session = Session;
        header->Shard = slot->Shard;
        var request = (AnyRequest*)header;
        request->RequestSlot = (uint)index;
        request->RequestCounter = slot->Counter;
        request->Segment = slot->Segment;
        FillMessage(header, slot);
        return header;
    }

    // The fields that depend on the kind of request. The pages of a read are the caller's to set.
    private void FillMessage(FrameHeader* header, RequestSlot* slot)
    {
        switch (slot->Kind)
        {
            case RequestKind.Read:
                var read = (ReadRequest*)header;
                read->WriteToken = slot->Token;
                read->ConfirmedSequence = changes.ConfirmedBy(slot);
                break;
            case RequestKind.Write:
                var write = (WriteRequest*)header;
                (write->FirstPage, write->PageCount) = (slot->Page, slot->Count);
                write->Version = new PageVersion(slot->Token, slot->Sequence);
                write->ConfirmedSequence = changes.ConfirmedBy(slot);
                break;
            case RequestKind.Trim when slot->Source != 0:
                header->Flags |= FrameFlags.Clone;
                var clone = (CloneRequest*)header;
                (clone->FirstPage, clone->PageCount) = (slot->Page, slot->Count);
                clone->Version = new PageVersion(slot->Token, slot->Sequence);
                clone->SourceSegment = slot->Source;
                break;
            case RequestKind.Trim:
                var trim = (TrimRequest*)header;
                (trim->FirstPage, trim->PageCount) = (slot->Page, slot->Count);
                trim->Version = new PageVersion(slot->Token, slot->Sequence);
                trim->ConfirmedSequence = changes.ConfirmedBy(slot);
                break;
            case RequestKind.List:
                var list = (ListPagesRequest*)header;
                list->Cursor = slot->Page;
                list->WriteToken = slot->Token;
                list->RequiredViewIndex = slot->Sequence;
                (list->FirstExtent, list->EndExtent) = ((uint)(slot->From >> 32), (uint)slot->From);
                break;
            default:
                var fence = (FenceRequest*)header;
                fence->WriteToken = slot->Token;
                fence->RequiredViewIndex = slot->Sequence;
                fence->ConfirmedSequence = changes.ConfirmedBy(slot);
                break;
        }
    }
}
