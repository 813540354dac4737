using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// Copy-on-write clones, and the mappings of drafts.
internal sealed partial class SegmentMapper
{
    /// <summary>Clones the segment at an address and maps the clone. <paramref name="key"/> zero: anonymous.</summary>
    public nint Clone(nint address, UInt128 key, SegmentTag? tag)
    {
        MappedSegment source = _segments.At(address)
            ?? throw new CallException(
                RumError.BadPointer,
                $"0x{address:x} is not the start of a segment, and only whole segments can be cloned. "
                    + "Allocate the source with rum_alloc_segment, or open it with rum_open."
            );
        // The council says why a granted segment cannot be cloned.
        if (source is { Writable: false, IsPublished: false, IsGranted: false })
        {
            throw new CallException(
                RumError.ReadOnly,
                $"{source.Title} is open read-only, so another program could change it during the clone. "
                    + "Open it for writing first."
            );
        }
        // Threads that open the key wait until the clone is mapped under it.
        using MappedSegments.KeyClaim claim = _segments.Claim(key);
        return TakeAndClone(source, key, tag);
    }

    /// <summary>Makes an anonymous clone of a name's segment. An ordinary one is open for writing meanwhile.</summary>
    public (nint Clone, DraftBase Source) CloneNamed(UInt128 key, SegmentTag? tag)
    {
        using MappedSegments.KeyClaim claim = _segments.Claim(key);
        MappedSegment source = OpenClaimed(key, tag, OpenMode.WriteElseRead, toClone: true);
        try
        {
            return source is { IsPublished: true } or { Writable: true, Opens: 1 }
                ? (TakeAndClone(source, UInt128.Zero, null), new DraftBase(source.Segment, source.Token))
                : throw new CallException(
                    RumError.SegmentBusy,
                    $"{source.Title} is not published, and has a writer or is open in this process. Close it first."
                );
        }
        finally
        {
            CloseUnwritten(source);
        }
    }

    /// <summary>Flushes a draft and unmaps it, even if the flush fails. The council still has it.</summary>
    public RumError Seal(MappedSegment draft)
    {
        RumError error = RumError.None;
        Change(draft, () =>
        {
            error = pager.Unmap(draft.Address, writeBack: true);
            if (error == RumError.Timeout)
                pager.Unmap(draft.Address, writeBack: false);
            _segments.Remove(draft);
        });
        return error;
    }

    // Null until every silo has been upgraded.
    private Result? TryOpenToClone(UInt128 key, SegmentTag? tag)
    {
        try
        {
            Result result = council.Execute(new OpenToClone(council.Session, key) { Tag = tag });
            return result.Error == RumError.Incompatible ? null : result;
        }
        catch (CallException old) when (old.IsUnreadable)
        {
            return null;
        }
    }

    private void CloseUnwritten(MappedSegment segment)
    {
        try
        {
            Close(segment);
        }
        catch (CallException silent) when (silent.Error == RumError.Unavailable)
        {
            // Nothing is lost, and the council is told later.
        }
    }

    private nint TakeAndClone(MappedSegment source, UInt128 key, SegmentTag? tag)
    {
        if (!_segments.Take(source))
            throw Failures.BadPointer(source.Address);
        try
        {
            if (source.ShrinkUnreported)
                ResizeAtCouncil(source, source.Bytes);
            var begin = new BeginClone(council.Session, source.Segment, key) { Tag = tag };
            return Fill(Opened(council.Execute(begin)), source, key, tag);
        }
        finally
        {
            _segments.GiveBack(source);
        }
    }

    private nint Fill(SegmentResult clone, MappedSegment source, UInt128 key, SegmentTag? tag)
    {
        RegionOptions region = RegionOf(clone, fresh: false);
        nint address = 0;
        try
        {
            RumError error = pager.Clone(source.Address, region, out address);
            if (error == RumError.OutOfMemory)
            {
                throw new CallException(
                    error,
                    $"{source.Title} could not be cloned: the silos have no capacity for its sparse pages, or this "
                        + "process has reached its limit of address space. Free memory, or add capacity."
                );
            }
            Failures.Check(error, $"{source.Title} could not be cloned");
            var commit = new CommitClone(council.Session, clone.Segment, key) { Tag = tag };
            return Add(Opened(council.Execute(commit)), tag, region, address);
        }
        catch (CallException)
        {
            if (address != 0)
                pager.Unmap(address, writeBack: false);
            council.Execute(new Free(council.Session, clone.Segment, UInt128.Zero));
            throw;
        }
    }
}
