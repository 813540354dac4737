using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// Copy-on-write clones.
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
        if (!source.Writable)
        {
            throw new CallException(
                RumError.ReadOnly,
                $"{source.Title} is open read-only, so another program could change it during the clone. "
                    + "Open it for writing first."
            );
        }
        if (key == UInt128.Zero)
            return TakeAndClone(source, key, tag);
        // Threads that open the key wait until the clone is mapped under it.
        if (_segments.BeginOpen(key, static _ => { }) is { } existing)
        {
            throw new CallException(
                RumError.AlreadyExists,
                $"{existing.Title} exists; free it first, or give the clone another name."
            );
        }
        try
        {
            return TakeAndClone(source, key, tag);
        }
        finally
        {
            _segments.EndOpen(key);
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
            return Fill(BeginClone(source, key, tag), source, key, tag);
        }
        finally
        {
            _segments.GiveBack(source);
        }
    }

    private SegmentResult BeginClone(MappedSegment source, UInt128 key, SegmentTag? tag)
    {
        try
        {
            return Opened(council.Execute(new BeginClone(council.Session, source.Segment, key) { Tag = tag }));
        }
        catch (CallException old)
            when (old.Message.StartsWith("the control request can't be read", StringComparison.Ordinal))
        {
            throw new CallException(
                RumError.Incompatible,
                $"cloning needs RUM {FeatureLevel.FirstVersionOf(FeatureLevel.V02)} on every silo, and an older one "
                    + "answered. Upgrade the silos (rum status shows their versions). Nothing was changed."
            );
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
