using Rum.Core;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// The userfaultfd of each lane, and which one an address is registered with. While there is one engine, everything is
/// registered with the first, so that its thread waits in a plain read. That memory stays there, because a range cannot
/// change its userfaultfd without reading as zeros for a moment; the first engine forwards its faults.
/// </summary>
internal sealed class LaneDescriptors(Userfaultfd[] descriptors) : IDisposable
{
    private readonly Lock _lock = new();

    // Sorted. Replaced and never changed, so that engines read it without the lock.
    private Area[] _areas = [];

    internal int Count => descriptors.Length;

    /// <summary>Whether new stripes get the userfaultfd of their lane. Set when the second engine starts.</summary>
    internal bool Steers { get; set; }

    internal Userfaultfd this[int lane] => descriptors[lane];

    /// <summary>The descriptor of an address in a region; null for any other address, once there are several.</summary>
    internal Userfaultfd? Of(nint address) =>
        !Steers ? descriptors[0]
        : AreaOf(address) is not { } area ? null
        : area.PageOf(address) < area.SteeredFrom ? descriptors[0]
        : descriptors[LaneSet.LaneOf(area.Start, area.PageOf(address), Count)];

    /// <summary>The lane of an address in a region; 0 for any other address.</summary>
    internal int LaneOf(nint address) =>
        AreaOf(address) is { } area ? LaneSet.LaneOf(area.Start, area.PageOf(address), Count) : 0;

    /// <summary>Adds a region. Returns 0, or minus the error number.</summary>
    internal int Add(nint start, long bytes, bool writeProtect)
    {
        if (Count == 1)
            return descriptors[0].RegisterRange(start, bytes, writeProtect);
        lock (_lock)
        {
            int at = CountAtOrBelow(_areas, start);
            var area = new Area(start, bytes >> Layout.PageShift);
            Volatile.Write(ref _areas, [.. _areas.AsSpan(0, at), area, .. _areas.AsSpan(at)]);
        }

        return 0;
    }

    /// <summary>Registers the stripes that a region grows into. Returns whether the kernel accepted them.</summary>
    internal bool TryGrow(nint start, long bytes, bool writeProtect)
    {
        if (AreaOf(start) is not { } area)
            return true;
        lock (_lock)
        {
            if (Steers)
                area.SteeredFrom = Math.Min(area.SteeredFrom, area.Registered);
            for (long pages = bytes >> Layout.PageShift; area.Registered < pages; )
            {
                long end = Math.Min(LaneSet.StripeEnd(Steers ? area.Registered : pages - 1), area.Pages);
                nint first = start + (nint)(area.Registered << Layout.PageShift);
                if (Of(first)!.RegisterRange(first, (end - area.Registered) << Layout.PageShift, writeProtect) < 0)
                    return false;
                area.Registered = end;
            }
        }

        return true;
    }

    internal void Remove(nint start)
    {
        lock (_lock)
            Volatile.Write(ref _areas, Array.FindAll(_areas, area => area.Start != start));
    }

    /// <summary>Lets the threads that wait on a range try again, whichever lanes it has.</summary>
    internal void WakeAll(nint start, long bytes)
    {
        foreach (Userfaultfd descriptor in descriptors.AsSpan(0, Steers ? Count : 1))
            descriptor.WakeRange(start, bytes);
    }

    public void Dispose()
    {
        foreach (Userfaultfd descriptor in descriptors)
            descriptor.Dispose();
    }

    private static int CountAtOrBelow(Area[] areas, nint address)
    {
        int low = 0;
        for (int high = areas.Length; low < high; )
        {
            int middle = (low + high) >>> 1;
            if (areas[middle].Start <= address)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private Area? AreaOf(nint address)
    {
        Area[] areas = Volatile.Read(ref _areas);
        int count = CountAtOrBelow(areas, address);
        return count > 0 && areas[count - 1] is var area && area.PageOf(address) < area.Pages ? area : null;
    }

    /// <summary>The reserved addresses of a region.</summary>
    private sealed class Area(nint start, long pages)
    {
        internal nint Start => start;

        internal long Pages => pages;

        /// <summary>The pages at its front that are registered.</summary>
        internal long Registered { get; set; }

        /// <summary>The pages before this one are registered with the first userfaultfd.</summary>
        internal long SteeredFrom { get; set; } = long.MaxValue;

        internal long PageOf(nint address) => (address - start) >> Layout.PageShift;
    }
}
