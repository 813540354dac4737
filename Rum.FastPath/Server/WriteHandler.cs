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

    public void Write(ServerPort port, ref RxFrame frame, FrameHeader* header)
    {
        bool hasImage = header->Encoding == PayloadEncoding.Raw,
            many = header->Count > 1;
        // Of a write of many pages each fragment is one, and is applied at once.
        ulong page = header->Page + (many ? header->FragmentIndex : 0UL);
        PageVersion version = header->PageVersion;
        PageStatus status = pool.Admit(
            header->Segment,
            page,
            version,
            header->Shard,
            hasImage,
            out PagePool.AdmittedWrite admitted,
            out PageVersion current,
            header->Confirmed
        );
        // The client tries again shortly.
        if (status == PageStatus.OutOfMemory && pool.AwaitsRoom)
            status = PageStatus.NotReady;
        if (status != PageStatus.Ok || admitted.Entry == null)
        {
            if (!AsksForAnswer(header))
                return;
            if (status == PageStatus.Ok)
                counts.Value.DuplicateWrites++;
        }
        else
        {
            if (!TryTakeImage(port, ref frame, header, hasImage, out uint filled))
                return;
            pool.Commit(admitted, version, filled);
            counts.Value.PagesWritten++;
            if (many && !AsksForAnswer(header))
                return;
        }
        // Whether the others came is seen by what is there: nothing is kept about a request.
        if (
            many
            && status == PageStatus.Ok
            && pool.FindOthers(header->Segment, header->Page, header->Count, version) is var missing and not 0
        )
            responder.Refuse(port, frame.Peer, header, PageStatus.Incomplete, new PageVersion(header->Token, missing));
        else
            responder.Conclude(port, frame.Peer, header, status, current);
    }

    public void Trim(ServerPort port, PeerAddress peer, FrameHeader* header)
    {
        var segment = new SegmentId(header->Segment);
        PageStatus status =
            (header->Flags & FrameFlags.Lost) != 0 && header->Count == Layout.PagesPerExtent
                ? pool.Lose(segment, (long)header->Page, header->PageVersion, header->Shard, out PageVersion now)
                : pool.Trim(
                    segment,
                    (long)header->Page,
                    header->Count,
                    header->PageVersion,
                    out now,
                    header->Shard,
                    gate.View!.Replicated(header->Shard)
                );
        if (status == PageStatus.Ok)
        {
            counts.Value.Trims++;
            pool.Confirm(segment, new PageVersion(header->Token, header->Confirmed));
        }
        responder.Conclude(port, peer, header, status, now);
    }

    public void Clone(ServerPort port, PeerAddress peer, FrameHeader* header)
    {
        PageStatus status = pool.Clone(
            new SegmentId(header->Segment),
            new SegmentId(header->Confirmed),
            (long)header->Page,
            header->Count,
            header->PageVersion,
            header->Shard
        );
        // The client tries again shortly, and what is already shared stays.
        if (status == PageStatus.OutOfMemory && pool.AwaitsRoom)
            status = PageStatus.NotReady;
        responder.Conclude(port, peer, header, status, header->PageVersion);
    }

    public void Fence(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        PageStatus status = pool.Fence(
            new SegmentId(header->Segment),
            header->Token,
            (header->Flags & FrameFlags.Sparse) != 0,
            out ulong fence
        );
        if (status == PageStatus.Ok)
            pool.Confirm(new SegmentId(header->Segment), new PageVersion(header->Token, header->Confirmed));
        // The request carries what the engines before this one have found.
        bool isUnlevel =
            status == PageStatus.Ok && (pool.IsUnlevel(header->Segment) || (header->Flags & FrameFlags.Unlevel) != 0);
        if (status == PageStatus.Ok && handoff?.PassOn(port, frame, ForNextEngine(*header, isUnlevel)) == true)
            return;
        counts.Value.Fences++;
        if (port.TxFull && !port.Flush())
        {
            counts.Value.AnswersDropped++;
            return;
        }
        if (status != PageStatus.Ok)
            counts.Value.Refused[(int)status]++;
        FrameHeader* answer = responder.StartAnswer(port, header);
        answer->Status = (ushort)status;
        answer->Token = fence;
        answer->Sequence = gate.View!.Decree;
        if (isUnlevel)
            answer->Flags |= FrameFlags.Unlevel;
        port.Add(frame.Peer, null);
    }

    /// <summary>Of a message one fragment has an answer: the one that asks for it.</summary>
    public static bool AsksForAnswer(FrameHeader* request) =>
        request->FragmentCount == 1 || (request->Flags & FrameFlags.Report) != 0;

    public void Dispose() => _assemblies.Dispose();

    // The next engine needs a view as new as this one's, so the last reports the newest.
    private FrameHeader ForNextEngine(FrameHeader fence, bool isUnlevel)
    {
        fence.Flags |= isUnlevel ? FrameFlags.Unlevel : FrameFlags.None;
        fence.Sequence = fence.Sequence == 0 ? 0 : gate.View!.Decree;
        return fence;
    }

    /// <summary>
    /// A slot with the image of a write; 0 for zeros. False: fragments are missing still, or there was no slot and it
    /// was said.
    /// </summary>
    private bool TryTakeImage(ServerPort port, ref RxFrame frame, FrameHeader* header, bool hasImage, out uint filled)
    {
        filled = 0;
        if (!hasImage)
            return true;
        if (header->FragmentCount > 1 && header->Count == 1)
        {
            port.FragmentsCame();
            filled = _assemblies.Add(frame, clock.NowNs, ref counts.Value.AssembliesDropped, out ulong missing);
            if (filled != 0)
            {
                counts.Value.PagesCopied++;
                return true;
            }
            if (missing != 0 && (header->Flags & FrameFlags.Report) != 0)
                responder.Refuse(
                    port,
                    frame.Peer,
                    header,
                    PageStatus.Incomplete,
                    new PageVersion(header->Token, missing)
                );
            return false;
        }
        filled = port.TakeLanded(pool.Slots, ref frame);
        if (filled != 0)
            return true;
        filled = pool.TakeSlot();
        if (filled == 0)
        {
            RefuseForSpace(port, frame.Peer, header);
            return false;
        }
        if (header->Count > 1)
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
            responder.Refuse(port, peer, header, PageStatus.OutOfMemory, default);
    }
}
