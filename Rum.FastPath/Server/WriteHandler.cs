using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// Carries out writes, trims and fences. Whole writes are applied at once, fragments are joined where the page will
/// live.
/// </summary>
internal sealed unsafe class WriteHandler(
    ViewGate gate,
    Responder responder,
    PagePool pool,
    PollClock clock,
    StrongBox<PageServerCounters> counts,
    long assemblyAgeNsMax,
    Handoff? handoff
) : IDisposable
{
    private readonly WriteAssemblies _assemblies = new(pool, assemblyAgeNsMax);

    /// <summary>When a write that came in part is given up next.</summary>
    public long DueNs => _assemblies.DueNs;

    public void AgeOut() => _assemblies.AgeOut(clock.NowNs, ref counts.Value.AssembliesDropped);

    public void Write(ServerPort port, ref RxFrame frame, WriteRequest* write)
    {
        bool hasImage = write->Header.Encoding == PayloadEncoding.Raw,
            many = write->PageCount > 1;
        // Of a write of many pages each fragment is one, and is applied at once.
        ulong page = write->FirstPage + (many ? write->Header.FragmentIndex : 0UL);
        PageVersion version = write->Version;
        PageStatus status = pool.Admit(
            write->Segment,
            page,
            version,
            write->Header.Shard,
            hasImage,
            out PagePool.AdmittedWrite admitted,
            out PageVersion current,
            write->ConfirmedSequence
        );
        // The client tries again shortly.
        if (status == PageStatus.OutOfMemory && pool.AwaitsRoom)
            status = PageStatus.NotReady;
        if (status != PageStatus.Ok || admitted.Entry == null)
        {
            if (!AsksForAnswer(&write->Header))
                return;
            if (status == PageStatus.Ok)
                counts.Value.DuplicateWrites++;
        }
        else
        {
            if (!TryTakeImage(port, ref frame, write, hasImage, out uint filled))
                return;
            pool.Commit(admitted, version, filled);
            counts.Value.PagesWritten++;
            if (many && !AsksForAnswer(&write->Header))
                return;
        }
        // Whether the others came is seen by what is there: nothing is kept about a request.
        if (
            many
            && status == PageStatus.Ok
            && pool.FindOthers(write->Segment, write->FirstPage, write->PageCount, version) is var missing and not 0
        )
            responder.ReportMissing(port, frame.Peer, write, missing);
        else
            responder.Conclude(port, frame.Peer, &write->Header, status, current);
    }

    public void Trim(ServerPort port, PeerAddress peer, TrimRequest* trim)
    {
        var segment = new SegmentId(trim->Segment);
        PageStatus status =
            (trim->Header.Flags & FrameFlags.Lost) != 0 && trim->PageCount == Layout.PagesPerExtent
                ? pool.Lose(segment, (long)trim->FirstPage, trim->Version, trim->Header.Shard, out PageVersion now)
                : pool.Trim(
                    segment,
                    (long)trim->FirstPage,
                    trim->PageCount,
                    trim->Version,
                    out now,
                    trim->Header.Shard,
                    gate.View!.Replicated(trim->Header.Shard)
                );
        if (status == PageStatus.Ok)
        {
            counts.Value.Trims++;
            pool.Confirm(segment, new PageVersion(trim->Version.Token, trim->ConfirmedSequence));
        }
        responder.Conclude(port, peer, &trim->Header, status, now);
    }

    public void Clone(ServerPort port, PeerAddress peer, CloneRequest* clone)
    {
        PageStatus status = pool.Clone(
            new SegmentId(clone->Segment),
            new SegmentId(clone->SourceSegment),
            (long)clone->FirstPage,
            clone->PageCount,
            clone->Version,
            clone->Header.Shard
        );
        // The client tries again shortly, and what is already shared stays.
        if (status == PageStatus.OutOfMemory && pool.AwaitsRoom)
            status = PageStatus.NotReady;
        responder.Conclude(port, peer, &clone->Header, status, clone->Version);
    }

    public void Fence(ServerPort port, in RxFrame frame, FenceRequest* request)
    {
        PageStatus status = pool.Fence(
            new SegmentId(request->Segment),
            request->WriteToken,
            (request->Header.Flags & FrameFlags.Sparse) != 0,
            out ulong fence
        );
        if (status == PageStatus.Ok)
            pool.Confirm(
                new SegmentId(request->Segment),
                new PageVersion(request->WriteToken, request->ConfirmedSequence)
            );
        // The request carries what the engines before this one have found.
        bool isUnlevel =
            status == PageStatus.Ok
            && (pool.IsUnlevel(request->Segment) || (request->Header.Flags & FrameFlags.Unlevel) != 0);
        if (status == PageStatus.Ok && handoff?.PassOn(port, frame, ForNextEngine(*request, isUnlevel)) == true)
            return;
        counts.Value.Fences++;
        if (port.TxFull && !port.Flush())
        {
            counts.Value.AnswersDropped++;
            return;
        }
        if (status != PageStatus.Ok)
            counts.Value.Refused[(int)status]++;
        var answer = (FenceReply*)responder.StartAnswer(port, &request->Header);
        answer->Status = status;
        answer->WriteToken = fence;
        answer->ViewIndex = gate.View!.Decree;
        if (isUnlevel)
            answer->Header.Flags |= FrameFlags.Unlevel;
        port.Add(frame.Peer, null);
    }

    /// <summary>Of a message one fragment has an answer: the one that asks for it.</summary>
    public static bool AsksForAnswer(FrameHeader* request) =>
        request->FragmentCount == 1 || (request->Flags & FrameFlags.Report) != 0;

    public void Dispose() => _assemblies.Dispose();

    // The next engine needs a view as new as this one's, so the last reports the newest.
    private FrameHeader ForNextEngine(FenceRequest fence, bool isUnlevel)
    {
        fence.Header.Flags |= isUnlevel ? FrameFlags.Unlevel : FrameFlags.None;
        fence.RequiredViewIndex = fence.RequiredViewIndex == 0 ? 0 : gate.View!.Decree;
        return fence.Header;
    }

    /// <summary>
    /// A slot with the image of a write; 0 for zeros. False: fragments are missing still, or there was no slot and it
    /// was said.
    /// </summary>
    private bool TryTakeImage(ServerPort port, ref RxFrame frame, WriteRequest* write, bool hasImage, out uint filled)
    {
        filled = 0;
        if (!hasImage)
            return true;
        if (write->Header.FragmentCount > 1 && write->PageCount == 1)
        {
            port.FragmentsCame();
            filled = _assemblies.Add(frame, clock.NowNs, ref counts.Value.AssembliesDropped, out ulong missing);
            if (filled != 0)
            {
                counts.Value.PagesCopied++;
                return true;
            }
            if (missing != 0 && (write->Header.Flags & FrameFlags.Report) != 0)
                responder.ReportMissing(port, frame.Peer, write, missing);
            return false;
        }
        filled = port.TakeLanded(pool.Slots, ref frame);
        if (filled != 0)
            return true;
        filled = pool.TakeSlot();
        if (filled == 0)
        {
            RefuseForSpace(port, frame.Peer, &write->Header);
            return false;
        }
        if (write->PageCount > 1)
        {
            PageCopy.Stream(frame.Payload, pool.Slots.Address(filled));
            PageCopy.EndStreams();
        }
        else
            PageCopy.Copy(frame.Payload, pool.Slots.Address(filled));
        counts.Value.PagesCopied++;
        return true;
    }

    /// <summary>
    /// Slots that fall free in this very step are not free yet: then the sender's resend finds them. Else there is
    /// really no space.
    /// </summary>
    private void RefuseForSpace(ServerPort port, PeerAddress peer, FrameHeader* header)
    {
        if (pool.Slots.Held > 0 || pool.AwaitsOthers)
            counts.Value.AnswersDropped++;
        else
            responder.Refuse(port, peer, header, PageStatus.OutOfMemory);
    }
}
