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
    // The heap counts the pages of a run in 32 bits.
    private const long ReservedMin = 1L << 40,
        ReservedMax = Layout.MaxSegmentSize - Layout.ExtentSize,
        CapacityFactor = 4;

    [ThreadStatic]
    private static string? t_refusal;

    private readonly ICouncilSession _council;
    private readonly Paging.Pager _pager;
    private readonly byte _copies;

    // None before the first allocation.
    private SegmentHandle _handle;
    private long _bytes;

    /// <summary>
    /// Reserves the addresses. The first allocation creates the segment, so a program that only uses named data needs
    /// no capacity, and has nothing to lose with a silo. Throws <see cref="CallException"/>.
    /// </summary>
    public AnonymousSpace(ICouncilSession council, Paging.Pager pager, byte copies)
    {
        (_council, _pager, _copies) = (council, pager, copies);
        ReservedBytes = ReservationFor(council.View.Members.Sum(static member => member.Capacity));
        var region = new RegionOptions(default, ReservedBytes, 0, ReadOnly: false, Fresh: true);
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
        bool exists = _handle.Segment.Value != 0;
        RumError error = exists ? Ask(new Resize(_council.Session, _handle.Segment, bytes)) : Ask(() => Create(bytes));
        if (error != RumError.None)
            return error;
        if (!exists)
            _pager.Bind(BaseAddress, _handle);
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

    private Result Create(long bytes)
    {
        Result result = _council.Execute(
            new Allocate(_council.Session, UInt128.Zero, bytes, _copies, SegmentFlags.None, default)
        );
        if (result is SegmentResult { Error: RumError.None } segment)
            _handle = new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags);
        return result;
    }

    private RumError Ask(Command command) => Ask(() => _council.Execute(command));

    private static RumError Ask(Func<Result> execute)
    {
        try
        {
            Result result = execute();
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
