using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;
using Rum.Pager.Heap;

namespace Rum.Pager.Session;

/// <summary>
/// The session's anonymous segment as the heap's space: reserved as address space once, grown, charged and discarded as
/// the heap asks.
/// </summary>
internal sealed class AnonymousSpace : IHeapSpace
{
    private const long FirstBytes = 4L << 20;

    // The heap counts the pages of a run in 32 bits.
    private const long ReservedMin = 1L << 40,
        ReservedMax = Layout.MaxSegmentSize - Layout.ExtentSize,
        CapacityFactor = 4;

    [ThreadStatic]
    private static string? t_refusal;

    private readonly ICouncilSession _council;
    private readonly IPager _pager;
    private readonly SegmentHandle _handle;
    private long _bytes;

    /// <summary>Creates the segment and maps it. Throws <see cref="CallException"/>.</summary>
    public AnonymousSpace(ICouncilSession council, IPager pager, byte copies)
    {
        (_council, _pager) = (council, pager);
        ReservedBytes = ReservationFor(council.View.Members.Sum(static member => member.Capacity));
        Result result = council.Execute(
            new Allocate(council.Session, UInt128.Zero, FirstBytes, copies, SegmentFlags.None, default)
        );
        if (result is not SegmentResult { Error: RumError.None } segment)
            throw new CallException(result.Error, result.Message);
        _handle = new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags);
        _bytes = segment.Size;
        var region = new RegionOptions(_handle, ReservedBytes, _bytes, ReadOnly: false, Fresh: true);
        RumError error = pager.Map(region, out nint address);
        if (error != RumError.None && ReservedBytes > ReservedMin)
            error = pager.Map(region with { ReservedBytes = ReservedBytes = ReservedMin }, out address);
        if (error != RumError.None)
            throw new CallException(
                error,
                $"the address range for anonymous memory ({ReservedBytes >> 30} GiB) could not be mapped: "
                    + $"{error}; is the address space limited (ulimit -v), "
                    + "or all memory locked (mlockall) with a limit (ulimit -l)?"
            );
        BaseAddress = address;
        Host.Remember(address, ReservedBytes);
    }

    /// <inheritdoc/>
    public nint BaseAddress { get; }

    /// <inheritdoc/>
    public long ReservedBytes { get; }

    /// <summary>
    /// Why the last request of the calling thread for more memory was refused, in words; empty for unknown.
    /// </summary>
    public static string Refusal => t_refusal ?? "";

    /// <summary>The address space for a heap. It leaves room for a cluster that grows, and for fragmentation.</summary>
    internal static long ReservationFor(long clusterBytes) =>
        Math.Clamp(Math.Min(clusterBytes, ReservedMax) * CapacityFactor & -Layout.ExtentSize, ReservedMin, ReservedMax);

    /// <inheritdoc/>
    public RumError Grow(long bytes)
    {
        if (bytes <= _bytes)
            return RumError.None;
        RumError error = Ask(new Resize(_council.Session, _handle.Segment, bytes));
        if (error != RumError.None)
            return error;
        error = _pager.Resize(BaseAddress, bytes);
        if (error == RumError.None)
            _bytes = bytes;
        return error;
    }

    /// <inheritdoc/>
    public RumError Charge(long firstExtent, int count) =>
        Ask(new ChargeExtents(_council.Session, _handle.Segment, firstExtent, count, Charged: true));

    /// <inheritdoc/>
    public RumError Release(long firstExtent, int count) =>
        Ask(new ChargeExtents(_council.Session, _handle.Segment, firstExtent, count, Charged: false));

    /// <inheritdoc/>
    public RumError Discard(nint address, long length) => _pager.Discard(address, length);

    private RumError Ask(Command command)
    {
        try
        {
            Result result = _council.Execute(command);
            t_refusal = result.Error == RumError.None ? null : result.Message;
            return result.Error;
        }
        catch (CallException failure)
        {
            t_refusal = failure.Message;
            return failure.Error;
        }
    }
}
