using System.Numerics;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <content>The frames of a writer: writes, trims, clones, fences and page lists.</content>
internal sealed unsafe partial class RequestSender
{
    /// <summary>
    /// Tells a silo up to which sequence number all changes of a segment are acknowledged, if the driver has room. The
    /// reply is not awaited.
    /// </summary>
    public void SendConfirmed(ClientPeer peer, in SegmentHandle segment, ulong confirmed)
    {
        ClientPeer nextHop = peer.Relay ?? peer;
        if (!nextHop.Port.Link.MakeRoom(1))
            return;
        var fence = (FenceRequest*)nextHop.Port.Link.Begin(FrameType.Fence);
        fence->Header.Flags =
            ((segment.Flags & SegmentFlags.Sparse) != 0 ? FrameFlags.Sparse : FrameFlags.None)
            | (nextHop != peer ? FrameFlags.Relay : FrameFlags.None);
        fence->Header.Generation = routes.Map!.FrameGeneration;
        fence->Header.Incarnation = peer.Incarnation.Value;
        fence->Header.Session = routes.SessionFor(relayed: nextHop != peer);
        fence->RequestSlot = uint.MaxValue;
        fence->Segment = segment.Segment.Value;
        fence->WriteToken = segment.Token;
        fence->RequiredViewIndex = 1;
        fence->ConfirmedSequence = confirmed;
        nextHop.Port.Link.Add(nextHop.Address, null);
    }

    private bool TryAddChange(ClientPeer nextHop, ClientPeer peer, int index, FrameFlags flags)
    {
        RequestSlot* slot = slots[index];
        if (slot->Kind == RequestKind.Write && slot->Image != null)
            return TryAddImages(nextHop, peer, index, flags);
        FrameLink link = nextHop.Port.Link;
        if (!link.MakeRoom(1))
            return false;
        FrameHeader* header = BeginFrame(nextHop, peer, index, flags);
        FillMessage(header, slot);
        if (slot->Kind == RequestKind.Write)
            header->Encoding = PayloadEncoding.Zero;
        link.Add(AddressOf(nextHop, peer, slot), null);
        return true;
    }

    /// <summary>
    /// Sends all of a write the first time, and after that the fragments that the silo has reported missing. Without
    /// such a report, the last fragment asks for one.
    /// </summary>
    private bool TryAddImages(ClientPeer nextHop, ClientPeer peer, int index, FrameFlags flags)
    {
        RequestSlot* slot = slots[index];
        FrameLink link = nextHop.Port.Link;
        bool asOne = GoesAsOne(nextHop, peer, slot);
        int pages = asOne ? slot->Count : 1,
            place = asOne ? 0 : BitOperations.TrailingZeroCount(slot->Pending),
            bytes = pages * Layout.PageSize;
        int part = slot->Frames != SlotFrames.Long ? nextHop.ShortPart : nextHop.LongPart,
            fragments = FrameCodec.FragmentsFor(bytes, part);
        byte* image = slot->Image + ((long)place * Layout.PageSize);
        // A relay may have split the page into other fragments than these.
        ulong all = ulong.MaxValue >> (64 - fragments),
            // Only a report shows that the long frames before were lost.
            missing = slot->Frames == SlotFrames.ShortAfterLong ? 0 : slot->Missing & all,
            left = (flags & FrameFlags.Resend) == 0 ? all
            : missing != 0 ? missing
            : 1UL << (fragments - 1);
        if (!link.MakeRoom(BitOperations.PopCount(left)))
            return false;
        while (left != 0)
        {
            int i = BitOperations.TrailingZeroCount(left);
            left &= left - 1;
            var write = (WriteRequest*)BeginFrame(nextHop, peer, index, flags);
            FillMessage(&write->Header, slot);
            if (left == 0 && fragments > 1)
                write->Header.Flags |= FrameFlags.Report;
            write->FirstPage += (ulong)place;
            write->PageCount = (ushort)pages;
            FrameCodec.SetFragment(&write->Header, bytes, part, i);
            link.Add(AddressOf(nextHop, peer, slot), image + write->Header.FragmentOffset);
        }
        // The next reply reports what is missing then.
        slot->Missing = 0;
        return true;
    }

    /// <summary>
    /// Whether a write goes as one message of all its pages. Silos that don't know such messages, and paths on which a
    /// page takes several frames, get the pages one after the other.
    /// </summary>
    private static bool GoesAsOne(ClientPeer nextHop, ClientPeer peer, RequestSlot* slot) =>
        slot->Count <= peer.WritePages
        && nextHop == peer
        && slot->Frames == SlotFrames.Long
        && peer.LongPart == Layout.PageSize;

    private void FillMessage(FrameHeader* header, RequestSlot* slot)
    {
        switch (slot->Kind)
        {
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
                header->Flags |= slot->Loses ? FrameFlags.Lost : FrameFlags.None;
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
