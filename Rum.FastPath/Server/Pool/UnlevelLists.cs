using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// Which pages the replicas of a segment may have differently: those above the mark up to which its writer said that
/// all is acknowledged. Nothing is kept for each of them: extents without news are passed over, the others looked
/// through when a successor asks.
/// </summary>
internal sealed unsafe class UnlevelLists(SegmentIndex segments, PageIndex extents, PageTables tables)
{
    // So that a list request holds up the data for some tens of microseconds.
    private const int TablesLookedThroughMax = 4;

    /// <summary>Whether <see cref="List"/> has something to say.</summary>
    public bool IsUnlevel(ulong segment)
    {
        ReplicaSegment* record = segments.Find(segment);
        return record != null && record->Newest > record->Confirmed;
    }

    /// <summary>
    /// Lists the pages above the mark from <paramref name="cursor"/> on, which it moves; at the end it is
    /// <see cref="FrameCodec.ListEnd"/>. Those of the extents from <paramref name="first"/> on and below
    /// <paramref name="end"/>, where that isn't 0. Only for the holder of the recorded token; for others what
    /// a fence would say.
    /// </summary>
    public PageStatus List(
        ulong segment,
        ulong token,
        uint first,
        uint end,
        ref ulong cursor,
        Span<UnlevelPages> entries,
        out int count
    )
    {
        count = 0;
        ReplicaSegment* record = segments.Find(segment);
        PageVersion current = default;
        PageStatus status = SegmentIndex.CheckFence(record, token, ref current);
        if (status != PageStatus.Ok)
            return status;
        int index = (int)(cursor >> 32),
            page = (int)(uint)cursor;
        // The extent may be gone since the last question: then from the start again, for what is listed twice does no
        // harm.
        if (
            index <= 0
            || index >= extents.End
            || extents.At(index)->Segment != segment
            || page >= Layout.PagesPerExtent
        )
            (index, page) = (record->FirstExtent, 0);
        PageVersion mark = record->Confirmed;
        cursor = FrameCodec.ListEnd;
        if (record->Newest <= mark)
            return PageStatus.Ok;
        int tables = 0,
            looked = 0;
        for (; index != 0; index = extents.At(index)->NextOfSegment, page = 0)
        {
            ExtentRecord* extent = extents.At(index);
            if (++looked > PageIndex.ScannedMax || tables == TablesLookedThroughMax)
            {
                cursor = (ulong)index << 32;
                break;
            }
            if (extent->Extent < first || (end != 0 && extent->Extent >= end))
                continue;
            // A lost one is Lost everywhere.
            if (extent->Lost || (extent->Newest <= mark && extent->Floor <= mark))
                continue;
            tables++;
            if (List(extent, mark, ref page, entries, ref count))
                continue;
            cursor = ((ulong)index << 32) | (uint)page;
            break;
        }
        return PageStatus.Ok;
    }

    /// <summary>False: there is no room for more; go on at <paramref name="page"/>.</summary>
    private bool List(ExtentRecord* extent, PageVersion mark, ref int page, Span<UnlevelPages> entries, ref int count)
    {
        PageVersion floor = extent->Floor;
        ulong start = (ulong)extent->Extent * Layout.PagesPerExtent;
        while (page < Layout.PagesPerExtent)
        {
            // What isn't there is at the floor.
            if (floor <= mark && tables.Next(extent->Table, ref page) == null)
                return true;
            PageVersion version = VersionOf(extent, page, floor, out bool zero);
            if (version <= mark)
            {
                page++;
                continue;
            }
            if (count == entries.Length)
                return false;
            int first = page++;
            while (
                zero && page < Layout.PagesPerExtent && VersionOf(extent, page, floor, out bool also) == version && also
            )
                page++;
            entries[count++] = new UnlevelPages
            {
                Page = start + (ulong)first,
                Token = version.Token,
                Sequence = version.Sequence,
                Count = (uint)(page - first),
                Zero = zero ? 1u : 0,
            };
        }
        return true;
    }

    private PageVersion VersionOf(ExtentRecord* extent, int page, PageVersion floor, out bool zero)
    {
        zero = true;
        PageEntry* entry = tables.Find(extent->Table, page);
        if (entry == null)
            return floor;
        zero = entry->Slot == 0;
        return entry->Version > floor ? entry->Version : floor;
    }
}
