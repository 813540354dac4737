using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.FastPath.Client;

/// <summary>
/// What comes from silos: finds the request that an answer is for, if that waits for it still, and does what it says.
/// </summary>
internal sealed unsafe class AnswerReader(
    RequestTable slots,
    PageAssemblies assemblies,
    RouteTable routes,
    RequestFrames frames,
    FrameLengths lengths,
    Relays relays,
    RequestSender sender,
    RequestRouter router,
    TakeOvers takeOvers,
    LandingBuffers landing,
    StrongBox<PageClientCounters> counts
) : IPagePlaces
{
    /// <inheritdoc/>
    public byte* Claim(FrameHeader* header)
    {
        if (header->Type != FrameType.ReadAnswer || !IsWaitedFor((AnyReply*)header))
            return null;
        RequestSlot* slot = slots[(int)((AnyReply*)header)->RequestSlot];
        ulong place = ((ReadReply*)header)->Page - slot->Page,
            bit = 1UL << (int)place;
        if (slot->Into == null || place >= slot->Count || (slot->Pending & ~slot->Claimed & bit) == 0)
            return null;
        slot->Claimed |= bit;
        return slot->Into + (place << Layout.PageShift);
    }

    /// <summary>Takes what a port has received; returns how many pages ended by it.</summary>
    public int Receive(ClientPort port, long nowNs, Span<PageCompletion> completions)
    {
        // A frame ends at most one page, so what is received fits.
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

    /// <summary>How a page's request ended.</summary>
    public static PageCompletion CompletionOf(RequestSlot* slot, long page, PageStatus status) =>
        new()
        {
            Cookie = slot->Cookie,
            Page = page,
            Operation = (PageOperation)slot->Kind,
            Status = status,
            Version = new PageVersion(slot->Token, slot->Sequence),
        };

    /// <summary>True: a page ended, and the completion says how.</summary>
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
        if (!IsWaitedFor(reply))
            return IsLate();
        int index = (int)reply->RequestSlot;
        RequestSlot* slot = slots[index];
        bool asks = slot->Kind is RequestKind.Fence or RequestKind.List;
        ClientPeer peer = routes.Peers[slot->Peer];
        if ((peer.Port != port && !relayed) || peer.Incarnation.Value != header->Incarnation)
        {
            // An answer of another incarnation: only that it refuses us is of interest.
            ClientPeer way = relayed && peer.Relay != null ? peer.Relay : peer;
            if (way.Port != port || frame.Peer != way.Address || reply->Status != PageStatus.StaleIncarnation)
                return IsLate();
            if (asks)
                HandleQuestion(index, frame, reply);
            else
                router.Reroute(index);
            return false;
        }
        PageStatus status = reply->Status;
        bool good = status is PageStatus.Ok or PageStatus.Zero;
        // Refusals may come of another generation: they are what says so.
        if (good && header->Generation != routes.Map!.FrameGeneration)
            return IsLate();
        // Only a request's first reply: the others would count a page that was lost between them as delay.
        bool measures =
            !slot->Resent
            && slot->FirstSentNs != 0
            && (slot->Kind != RequestKind.Read || (slot->Pending == slot->AllPages && slot->FirstAssembly < 0));
        peer.Answered(measures ? nowNs - slot->FirstSentNs : -1);
        peer.HeardNs = nowNs;
        peer.AvoidUntilNs = 0;
        if (reply->Credits > 0)
            peer.Credits = reply->Credits;
        if (asks)
        {
            HandleQuestion(index, frame, reply);
            return false;
        }
        var pages = (PageReply*)header;
        if (!relayed && pages->EngineCount != 0)
            peer.Steer((int)Math.Min(pages->EngineCount, int.MaxValue));
        if (!good)
        {
            if (status == PageStatus.Incomplete)
                sender.SendMissing(index, ((IncompleteReply*)header)->MissingFragments);
            else
                router.Refused(index, status);
            return false;
        }
        if (header->Epoch != slot->Epoch)
            return IsLate();
        sender.Answered(peer, index, pages->FirstPage - slot->Page, nowNs);
        return slot->Kind == RequestKind.Read
            ? HandlePage(index, ref frame, (ReadReply*)header, nowNs, out completion)
            : HandleAcknowledgement(index, (WriteReply*)header, out completion);
    }

    /// <summary>Whether the slot that an answer names is in use for the very request that it answers.</summary>
    private bool IsWaitedFor(AnyReply* reply)
    {
        if (reply->RequestSlot >= slots.Count)
            return false;
        RequestSlot* slot = slots[(int)reply->RequestSlot];
        // Sent and queued both: an answer to the first sending may come while the slot waits to be sent once more.
        return slot->Counter == reply->RequestCounter
            && slot->State is RequestState.Sent or RequestState.Queued
            && reply->Header.Session == frames.Session
            && slot->Segment == reply->Segment
            && (byte)reply->Header.Type == ((byte)RequestFrames.TypeOf(slot->Kind) | 0x80);
    }

    /// <summary>Nobody waits for it any more. Always false: no page ended.</summary>
    private bool IsLate()
    {
        counts.Value.LateAnswers++;
        return false;
    }

    private void HandleQuestion(int index, in RxFrame frame, AnyReply* reply)
    {
        if (slots[index]->TakesOver)
            takeOvers.Answered(index, frame, reply);
        else
            router.FenceAnswered(index, reply->Status);
    }

    private bool HandlePage(int index, ref RxFrame frame, ReadReply* reply, long nowNs, out PageCompletion completion)
    {
        RequestSlot* slot = slots[index];
        completion = default;
        ulong place = reply->Page - slot->Page;
        if (place >= slot->Count || (slot->Pending & (1UL << (int)place)) == 0)
            return IsLate();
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
        if (completion.Image != null)
            lengths.NoteRead(routes.Peers[slot->Peer], slot, &reply->Header, nowNs);
        RequestSender.PageCame(routes.Peers[slot->Peer], slot);
        slot->Pending &= ~(1UL << (int)place);
        if (slot->Pending == 0)
            router.End(index);
        return true;
    }

    private bool HandleAcknowledgement(int index, WriteReply* reply, out PageCompletion completion)
    {
        RequestSlot* slot = slots[index];
        completion = default;
        ulong place = reply->FirstPage - slot->Page;
        if (place >= slot->Count || reply->Version != new PageVersion(slot->Token, slot->Sequence))
            return IsLate();
        if (slot->Kind == RequestKind.Write && slot->Image != null)
        {
            FrameLengths.NoteWritten(routes.Peers[slot->Peer], slot);
            RequestSender.WriteCame(routes.Peers[slot->Peer], slot);
        }
        if (slot->Kind == RequestKind.Write && reply->PageCount < slot->Count && !router.EndOfPage(index, (int)place))
            return false;
        if (slot->Parent >= 0 && !router.EndOfLeg(index, out index))
            return false;
        slot = slots[index];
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
        completion = CompletionOf(slot, (long)slot->Page, PageStatus.Ok);
        router.End(index);
        return true;
    }
}
