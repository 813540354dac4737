using System.Numerics;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>
/// Where this silo has old pages of an extent it first asks for the lead's versions alone, takes what it has at the
/// very same ones, and then asks for the rest. A version is one image, so that is as if the lead had sent the page when
/// it sent the version: the rules for that are the same.
/// </content>
internal sealed unsafe partial class Learner
{
    private readonly IOldPages? _old;
    private long _pagesRecalled;

    /// <summary>Pages that were there already, in files. Any thread.</summary>
    public long PagesRecalled => Volatile.Read(ref _pagesRecalled);

    private bool MayHave(ref Request request, ulong segment, uint extent)
    {
        if (_old == null || !_old.Has(new SegmentId(segment), extent))
            return false;
        // Its room is taken when it is needed first: most incarnations of a silo never learn from files.
        request.Old ??= new OldRead(_wake);
        return !request.Old.UnderWay;
    }

    private void TakeVersions(ref Request request, in RxFrame frame, ListVersionsReply* reply)
    {
        if (reply->Segment != request.Segment || reply->FirstPage != request.Page)
            return;
        var versions = new ReadOnlySpan<PageVersion>(
            frame.Payload,
            Math.Min(frame.PayloadLength / sizeof(PageVersion), request.Count)
        );
        ulong wanted = 0;
        bool inFiles = MayHave(ref request, request.Segment, (uint)(request.Page / Layout.PagesPerExtent));
        for (int i = 0; i < versions.Length; i++)
        {
            if (TakeKept(request.Segment, request.Page + (ulong)i, versions[i]) || versions[i] == default)
                request.Pending &= ~(1UL << i);
            else if (inFiles && versions[i] != ListHandler.Zeros)
                (request.Old!.Versions[i], wanted) = (versions[i], wanted | (1UL << i));
        }
        if (wanted == 0 || !request.Old!.TryBegin(_old!, request.Segment, request.Page, wanted))
            FetchRest(ref request);
        else
            (request.What, request.DueNs) = (Asked.Old, long.MaxValue);
    }

    /// <summary>True: a page that was kept in memory is the lead's, and need not be fetched.</summary>
    private bool TakeKept(ulong segment, ulong page, PageVersion current)
    {
        uint slot = _pool.Kept.Take(segment, page, out PageVersion kept);
        if (slot == 0)
            return false;
        if (
            (kept == current || _options.Defect == ReplicaDefect.TrustsKeptPages)
            && !WasDropped(segment, page)
            && _pool.AdmitCopy(segment, page, kept, _course!.Lesson.Shard.Value, true, out AdmittedWrite admitted)
                == PageStatus.Ok
            && admitted.Entry != null
        )
        {
            _pool.Store.Commit(admitted, kept, slot);
            return true;
        }
        _pool.Slots.Return(slot);
        return false;
    }

    /// <summary>What was found is taken, if it is what the lead has.</summary>
    private void TakeOld(ref Request request)
    {
        OldRead read = request.Old!;
        int taken = 0;
        for (ulong left = read.Wanted; left != 0; left &= left - 1)
        {
            int i = BitOperations.TrailingZeroCount(left);
            if (
                read.Found[i] != read.Versions[i]
                || !Recall(request.Segment, request.Page + (ulong)i, read.Versions[i], read.Images(i, 1))
            )
                continue;
            request.Pending &= ~(1UL << i);
            taken++;
        }
        // Costs this silo a copy of each, and nobody else anything.
        if (request.Pending == 0)
            _turns.GiveBack();
        Volatile.Write(ref _pagesRecalled, _pagesRecalled + taken);
        FetchRest(ref request);
    }

    private void FetchRest(ref Request request)
    {
        if (request.Pending == 0)
            End(ref request);
        else
            (request.What, request.DueNs, request.Tries) = (Asked.Pages, 0, 0);
    }

    /// <summary>False: there is no slot free at the moment; the lead is asked for it.</summary>
    private bool Recall(ulong segment, ulong page, PageVersion version, ReadOnlySpan<byte> image)
    {
        if (WasDropped(segment, page))
            return true;
        PageStatus status = _pool.AdmitCopy(
            segment,
            page,
            version,
            _course!.Lesson.Shard.Value,
            needsSlot: true,
            out AdmittedWrite admitted
        );
        if (status == PageStatus.OutOfMemory)
            return false;
        if (status != PageStatus.Ok || admitted.Entry == null)
            return true;
        uint slot = _pool.Store.TakeSlot();
        if (slot == 0)
            return false;
        image.CopyTo(new Span<byte>(_pool.Slots.Address(slot), Layout.PageSize));
        _pool.Store.Commit(admitted, version, slot);
        _pagesLearned++;
        return true;
    }
}
