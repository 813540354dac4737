using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.FastPath.Client;

/// <summary>
/// Receives replies: matches each with its request, measures the path, and completes the page. Refusals go to recovery.
/// </summary>
internal sealed unsafe class ReplyReceiver(
    PageClientOptions options,
    RequestTable slots,
    RequestStates states,
    PageAssemblies assemblies,
    LandingBuffers landing,
    RouteTable routes,
    RequestSender sender,
    FrameLengths lengths,
    Relays relays,
    Retransmitter retransmitter,
    Fencing fencing,
    TakeOvers takeOvers,
    Rerouter rerouter,
    StrongBox<PageClientCounters> counts
) : IPagePlaces
{
    /// <summary>Takes what a port has received, and returns how many pages have completed.</summary>
    public int Receive(ClientPort port, long nowNs, Span<PageCompletion> completions)
    {
        // A frame completes at most one page, so what is received fits.
        int want = Math.Min(ClientPort.Burst, completions.Length);
        if (want == 0)
            return 0;
        if (port.UsesLanding)
            landing.Fill(port, want);
        int received = port.Driver.Receive(port.Rx.AsSpan(0, want)),
            count = 0;
        for (int i = 0; i < received; i++)
        {
            ref RxFrame frame = ref port.Rx[i];
            FrameFault fault = port.Link.Open(frame, out FrameHeader* header);
            if (
                fault == FrameFault.None
                && header->Type
                    is not (>= FrameType.ReadAnswer and <= FrameType.FenceAnswer or FrameType.ListPagesAnswer)
            )
                fault = FrameFault.Type;
            if (fault != FrameFault.None)
                counts.Value.Faults[(int)fault]++;
            else if (Handle(port, ref frame, header, nowNs, out completions[count]))
                count++;
        }
        return count;
    }

    /// <summary>True: a page has completed.</summary>
    private bool Handle(
        ClientPort port,
        ref RxFrame frame,
        FrameHeader* header,
        long nowNs,
        out PageCompletion completion
    )
    {
        completion = default;
        var reply = (AnyReply*)header;
        bool relayed = (header->Flags & FrameFlags.Relayed) != 0;
        if (relays.Count > 0 && !relayed)
            relays.HeardDirectly(port, header->Incarnation);
        if (!IsAwaited(reply))
            return CountLate();
        int index = (int)reply->RequestSlot;
        RequestSlot* slot = slots[index];
        ClientPeer peer = routes.Peers[slot->Peer];
        PageStatus status = reply->Status;
        if ((peer.Port != port && !relayed) || peer.Incarnation.Value != header->Incarnation)
        {
            // Of another incarnation, only the refusal is of interest.
            ClientPeer nextHop = relayed && peer.Relay != null ? peer.Relay : peer;
            if (nextHop.Port != port || frame.Peer != nextHop.Address || status != PageStatus.StaleIncarnation)
                return CountLate();
            return Recover(index, frame, reply);
        }
        bool good = status is PageStatus.Ok or PageStatus.Zero;
        // A refusal may come from another generation: it is what reveals that.
        if (good && header->Generation != routes.Map!.FrameGeneration)
            return CountLate();
        NoteResponsive(peer, slot, reply->Credits, nowNs);
        var pages = (PageReply*)header;
        if (pages->EngineCount != 0 && !slot->IsQuestion && !relayed)
            peer.Steer((int)Math.Min(pages->EngineCount, int.MaxValue));
        if (!good || slot->IsQuestion)
            return Recover(index, frame, reply);
        if (header->Epoch != slot->Epoch)
            return CountLate();
        if (slot->State == RequestState.Sent)
            NoteProgress(peer, index, pages->FirstPage - slot->Page, nowNs);
        return slot->Kind == RequestKind.Read
            ? CompleteRead(peer, index, ref frame, (ReadReply*)header, nowNs, out completion)
            : CompleteChange(peer, index, (WriteReply*)header, out completion);
    }

    /// <summary>Whether the slot that a reply names is in use for the very request that it answers.</summary>
    private bool IsAwaited(AnyReply* reply)
    {
        if (reply->RequestSlot >= slots.Count)
            return false;
        RequestSlot* slot = slots[(int)reply->RequestSlot];
        // Queued too: the reply to the first transmission may come while the request waits for its second.
        return slot->Counter == reply->RequestCounter
            && slot->State is RequestState.Sent or RequestState.Queued
            && reply->Header.Session == routes.SessionFor((reply->Header.Flags & FrameFlags.Relayed) != 0)
            && slot->Segment == reply->Segment
            && reply->Header.Type == (slot->FrameType | FrameType.Answer);
    }

    private static void NoteResponsive(ClientPeer peer, RequestSlot* slot, int credits, long nowNs)
    {
        // Only a request's first reply: the others would count a page that was lost between them as delay.
        bool measures =
            !slot->Resent
            && slot->FirstSentNs != 0
            && (slot->Kind != RequestKind.Read || (slot->Pending == slot->AllPages && slot->FirstAssembly < 0));
        peer.RoundTrip.Add(measures ? nowNs - slot->FirstSentNs : -1);
        (peer.Unanswered, peer.Turned) = (0, false);
        (peer.HeardNs, peer.AvoidUntilNs) = (nowNs, 0);
        if (credits > 0)
            peer.Credits = credits;
    }

    /// <summary>Feeds loss detection and the congestion window with the reply for one page of a request.</summary>
    private void NoteProgress(ClientPeer peer, int index, ulong place, long nowNs)
    {
        RequestSlot* slot = slots[index];
        ref long answered = ref peer.ProgressOf(slot).LastAnswered;
        answered = Math.Max(answered, slot->PositionOf((int)Math.Min(place, slot->Count - 1u)));
        if (slot->IsTimed)
        {
            slot->IsTimed = false;
            // The poll's time may be from before the request was sent.
            long cameNs = options.NowNs;
            peer.BaseRoundTrip.Add(cameNs - slot->AskedNs, cameNs);
            peer.Port.WindowFor(slot)!.Measured(slot->AskedNs, peer.BaseRoundTrip.Ns, cameNs);
        }
        if (slot->Count == 1)
            return;
        // The rest is not late.
        slot->SentNs = nowNs;
        slots.MoveLast(ref peer.Sent, index);
    }

    private bool CompleteRead(
        ClientPeer peer,
        int index,
        ref RxFrame frame,
        ReadReply* reply,
        long nowNs,
        out PageCompletion completion
    )
    {
        RequestSlot* slot = slots[index];
        completion = default;
        ulong place = reply->Page - slot->Page;
        if (place >= slot->Count || (slot->Pending & (1UL << (int)place)) == 0)
            return CountLate();
        if (slot->TakesOver)
        {
            takeOvers.PageCame(index, frame, reply);
            return false;
        }
        completion.Cookie = slot->Cookie;
        completion.Page = (long)reply->Page;
        completion.Operation = PageOperation.Read;
        completion.Version = reply->Version;
        if (reply->Header.Encoding == PayloadEncoding.Zero)
        {
            completion.Status = PageStatus.Zero;
            assemblies.Remove(ref slot->FirstAssembly, reply->Page);
            counts.Value.ZeroPagesRead++;
        }
        else if (reply->Header.FragmentCount == 1)
        {
            completion.Image = frame.Payload;
            completion.Lent = frame.Landing != null && frame.Payload == frame.Landing;
            if (completion.Lent)
                frame.Landing = null;
            assemblies.Remove(ref slot->FirstAssembly, reply->Page);
        }
        else
        {
            int whole = assemblies.Add(
                ref slot->FirstAssembly,
                reply,
                frame.Payload,
                ref counts.Value.AssembliesExhausted,
                ref counts.Value.MixedFragments
            );
            if (whole < 0)
                return false;
            completion.Image = assemblies.Lend(whole);
        }
        counts.Value.PagesRead++;
        if (completion.Image != null && slot->Frames == SlotFrames.Long)
            peer.Receiving.LongPassed();
        else if (completion.Image != null)
            lengths.NoteShortRead(peer, slot, &reply->Header, nowNs);
        slot->Probes = 0;
        if (slot->InWindow > 0)
        {
            slot->InWindow--;
            peer.Port.WindowFor(slot)!.Delivered(1);
        }
        slot->Pending &= ~(1UL << (int)place);
        if (slot->Pending != 0)
            return true;
        // Only missing pages have fragments waiting, so the slot holds nothing else.
        slots.RemoveFrom(peer, index);
        slots.Give(index);
        return true;
    }

    private bool CompleteChange(ClientPeer peer, int index, WriteReply* reply, out PageCompletion completion)
    {
        RequestSlot* slot = slots[index];
        completion = default;
        ulong place = reply->FirstPage - slot->Page;
        if (place >= slot->Count || reply->Version != new PageVersion(slot->Token, slot->Sequence))
            return CountLate();
        if (slot->Kind == RequestKind.Write && slot->Image != null)
        {
            if (slot->Frames != SlotFrames.Short)
                peer.Sending.LongPassed();
            peer.Port.WindowFor(slot)?.Delivered(slot->InWindow);
            slot->InWindow = 0;
        }
        if (slot->Kind == RequestKind.Write && reply->PageCount < slot->Count && !IsLastPage(index, (int)place))
            return false;
        if (slot->Parent is >= 0 and int change)
        {
            states.EndLeg(index);
            slot = slots[index = change];
            if (slot->FirstLeg >= 0)
                return false;
        }
        if (slot->Kind != RequestKind.Write)
            counts.Value.Trims++;
        else
            counts.Value.PagesWritten += slot->Count;
        if (slot->Kind == RequestKind.Write && slot->Count > 1)
            counts.Value.PagesTogether += slot->Count;
        if (slot->TakesOver)
        {
            takeOvers.Levelled(index);
            return false;
        }
        completion = slot->CompletionOf((long)slot->Page, PageStatus.Ok);
        states.End(index);
        return true;
    }

    /// <summary>For a write that goes page by page. If this one was not the last, sends the next.</summary>
    private bool IsLastPage(int index, int place)
    {
        RequestSlot* slot = slots[index];
        ulong left = slot->Pending & ~(1UL << place);
        if (left == 0)
            return true;
        // A duplicate sends nothing.
        if (left == slot->Pending)
            return false;
        slot->Pending = left;
        slot->Missing = 0;
        states.Detach(index);
        sender.Enqueue(index);
        return false;
    }

    /// <summary>A refusal, or the reply to a Fence or ListPages. Always false: no page has completed.</summary>
    private bool Recover(int index, in RxFrame frame, AnyReply* reply)
    {
        RequestSlot* slot = slots[index];
        if (slot->IsQuestion && slot->TakesOver)
            takeOvers.Answered(index, frame, reply);
        else if (slot->IsQuestion)
            fencing.Answered(index, reply->Status);
        else if (reply->Status == PageStatus.Incomplete)
            retransmitter.SendMissing(index, ((IncompleteReply*)reply)->MissingFragments);
        else
            rerouter.Refused(index, reply->Status);
        return false;
    }

    private bool CountLate()
    {
        counts.Value.LateAnswers++;
        return false;
    }

    /// <inheritdoc/>
    public byte* Claim(FrameHeader* header)
    {
        if (header->Type != FrameType.ReadAnswer || !IsAwaited((AnyReply*)header))
            return null;
        RequestSlot* slot = slots[(int)((AnyReply*)header)->RequestSlot];
        ulong place = ((ReadReply*)header)->Page - slot->Page,
            bit = 1UL << (int)place;
        if (slot->Into == null || place >= slot->Count || (slot->Pending & ~slot->Claimed & bit) == 0)
            return null;
        slot->Claimed |= bit;
        return slot->Into + (place << Layout.PageShift);
    }
}
