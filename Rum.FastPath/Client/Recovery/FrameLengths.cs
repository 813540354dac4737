using System.Runtime.CompilerServices;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// In which frames requests go and are answered: where long ones get lost on the way to a silo or back, short ones go
/// and come in their place. What is known of a way stands with its silo.
/// </summary>
internal sealed unsafe class FrameLengths(PageClientOptions options, StrongBox<PageClientCounters> counts)
{
    // Who was late so often goes on in short frames, whoever else does.
    private const int LateMax = 2;

    /// <summary>Says in which frames a request goes now, and its answer comes.</summary>
    public void Choose(ClientPeer peer, RequestSlot* slot)
    {
        ClientPort port = peer.Port;
        if (slot->Frames != SlotFrames.Long || (slot->Late == 0 && slot->FirstSentNs != 0) || !port.Lossy)
            return;
        // What a silo answers with depends on its card, not on this one.
        if (slot->Kind == RequestKind.Write && peer.LongPart <= FrameCodec.ShortPayload)
            return;
        ref PathWidth way = ref WidthOf(peer, slot);
        if (slot->Late >= LateMax || (slot->Late > 0 && way.Scouts(options.NowNs)))
            slot->Frames = slot->Moves > 0 ? SlotFrames.Short : SlotFrames.ShortAfterLong;
        else if (slot->Late == 0 && way.Narrow && way.BeginsShort(options.NowNs))
            slot->Frames = SlotFrames.Short;
    }

    /// <summary>
    /// A replica is silent. One of the reads that wait for it asks it once more, for short frames, before it goes
    /// elsewhere as the others do: else each would find another replica, and none find out. True: this one does.
    /// </summary>
    public static bool Scouts(ClientPeer peer, RequestSlot* slot, long nowNs)
    {
        if (
            slot->Late > 0
            || slot->Moves > 0
            || slot->Frames != SlotFrames.Long
            || peer.Port.Hung
            || !peer.Port.Lossy
            || !peer.Receiving.Scouts(nowNs)
        )
            return false;
        slot->Frames = SlotFrames.ShortAfterLong;
        slot->Late++;
        return true;
    }

    /// <summary>
    /// The silo has the first short frame of a write and nothing else: the long ones before it, which it would have got
    /// first, are lost.
    /// </summary>
    public void NoteMissing(ClientPeer peer, RequestSlot* slot)
    {
        // A part of it did come: the way carries such frames.
        if (slot->Frames == SlotFrames.Long)
        {
            slot->Late = 0;
            peer.Sending.LongPassed();
        }
        if (slot->Frames != SlotFrames.ShortAfterLong)
            return;
        slot->Frames = SlotFrames.Short;
        NoteSign(peer, slot, options.NowNs);
    }

    /// <summary>A page has come for a read that asked for short frames.</summary>
    public void NoteShortRead(ClientPeer peer, RequestSlot* slot, FrameHeader* header, long nowNs)
    {
        if (!FrameCodec.CameShort(header))
            peer.Receiving.LongPassed();
        else if (slot->Frames == SlotFrames.ShortAfterLong)
            NoteSign(peer, slot, nowNs);
    }

    private void NoteSign(ClientPeer peer, RequestSlot* slot, long nowNs)
    {
        // Through another silo it is another way.
        if (peer.Relay != null || !WidthOf(peer, slot).OnlyShortPassed(slot->FirstSentNs, nowNs))
            return;
        counts.Value.NarrowWays++;
        options.WayIsNarrow?.Invoke(peer.Incarnation);
    }

    private static ref PathWidth WidthOf(ClientPeer peer, RequestSlot* slot) =>
        ref slot->Kind == RequestKind.Write ? ref peer.Sending : ref peer.Receiving;
}
