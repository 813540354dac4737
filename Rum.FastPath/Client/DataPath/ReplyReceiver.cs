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
            {
                if (TakeTrialReply(port, header, nowNs))
                    continue;
                fault = FrameFault.Type;
            }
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
        if (slot->Moves > 0)
            MeasureMoved(slot, header, nowNs);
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
        var pages = (PageReply*)header;
        if (pages->EngineCount != 0 && !slot->IsQuestion && !relayed)
            peer.Steer((int)Math.Min(pages->EngineCount, int.MaxValue));
        FrameFlags answered = header->Flags & Transmissions.Mask;
        // Each release that echoes these flags accepts writes of several pages, so no Hello has to ask.
        if (answered != Transmissions.Unknown && !relayed && options.LearnsWritePages)
            peer.WritePages = FrameCodec.WritePagesMax;
        bool isCurrent = slot->Awaits(answered) && (!good || slot->IsQuestion || header->Epoch == slot->Epoch);
        if (isCurrent && answered == Transmissions.LossProbe)
            retransmitter.ProbeAnswered(peer, slot);
        else if (isCurrent && slot->IsTimed)
            Measure(peer, slot, answered, nowNs);
        if (isCurrent && !slot->IsQuestion)
            NoteProgress(peer, index, good ? pages->FirstPage - slot->Page : 0, nowNs);
        peer.NoteHeard(reply->Credits, nowNs);
        // What an earlier transmission lacked has been sent since.
        if (!isCurrent && status == PageStatus.Incomplete)
            return CountLate();
        if (!good || slot->IsQuestion)
            return Recover(index, frame, reply);
        if (header->Epoch != slot->Epoch)
            return CountLate();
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

    /// <summary>Only a request's first reply: the others would count a page lost between them as delay.</summary>
    private void Measure(ClientPeer peer, RequestSlot* slot, FrameFlags answered, long nowNs)
    {
        slot->IsTimed = false;
        // An older silo's reply to a probed request counts from the first transmission: too long if a packet was lost,
        // but right if the silo is slow, which must not be probed forever.
        bool isOriginal = slot->Transmission == FrameFlags.Original;
        if (answered == Transmissions.Unknown && (!isOriginal || (slot->TimedOut && slot->IsProbed)))
            return;
        if (isOriginal && peer.Port.WindowFor(slot) is { } window)
        {
            // The poll's time may be from before the request was sent.
            long cameNs = options.NowNs;
            peer.RoundTrip.AddToBase(cameNs - slot->AskedNs, cameNs);
            window.Measured(slot->AskedNs, peer.RoundTrip.BaseNs, slot->TimedOut || slot->IsProbed, cameNs);
        }
        // A read that has been round the replicas may get the reply to an earlier visit.
        if (!isOriginal && slot->Moves >= 2)
            return;
        long sampleNs = Math.Max(nowNs - slot->AskedNs, 0);
        retransmitter.AddSample(peer, sampleNs);
        peer.Port.WindowFor(slot)?.AddSample(sampleNs);
    }

    /// <summary>The replica that a read has left was only slow. Without this sample, all would leave it.</summary>
    private void MeasureMoved(RequestSlot* slot, FrameHeader* header, long nowNs)
    {
        if (
            (header->Flags & Transmissions.Mask) == FrameFlags.Original
            && slot->FirstSentNs != 0
            && !slot->Awaits(FrameFlags.Original)
            && routes.PeerWith(header->Incarnation) is >= 0 and int first
        )
            routes.Peers[first].RoundTrip.Add(Math.Max(nowNs - slot->FirstSentNs, 0));
    }

    /// <summary>Feeds loss detection with the reply for one page of a request.</summary>
    private void NoteProgress(ClientPeer peer, int index, ulong place, long nowNs)
    {
        RequestSlot* slot = slots[index];
        ref ClientPeer.Progress progress = ref peer.ProgressOf(slot);
        long position = slot->PositionOf((int)Math.Min(place, slot->Count - 1u));
        if (position > progress.LastAnswered)
            (progress.LastAnswered, progress.AnsweredNs) = (position, nowNs);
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

    /// <summary>False: the frame belongs to no <see cref="OffloadTrial"/>.</summary>
    private bool TakeTrialReply(ClientPort port, FrameHeader* header, long nowNs)
    {
        int number = port.MaySegment && ProbeFrames.IsReply(header) ? routes.PeerWith(header->Incarnation) : -1;
        if (number < 0)
            return false;
        ClientPeer peer = routes.Peers[number];
        if (peer.Port == port)
            peer.Offload.Take((AnyReply*)header, port.Link, peer.Address, nowNs);
        return true;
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
