namespace Rum.Pager.Paging;

/// <summary>The regions, by number and by address.</summary>
internal sealed class RegionTable
{
    private readonly List<Region?> _byIndex = new(16);
    private Region[] _byAddress = [];
    private Region? _last;

    /// <summary>The mapped regions, by address.</summary>
    internal ReadOnlySpan<Region> Open => _byAddress;

    internal Region this[int index] => _byIndex[index]!;

    internal void Add(Region region)
    {
        region.Index = _byIndex.FindIndex(static other => other is null) is >= 0 and var free ? free : _byIndex.Count;
        if (region.Index == _byIndex.Count)
            _byIndex.Add(null);
        _byIndex[region.Index] = region;
        int at = Search(_byAddress, region.Address) + 1;
        Volatile.Write(ref _byAddress, [.. Open[..at], region, .. Open[at..]]);
    }

    /// <summary>No longer found by address; its number stays taken while it is busy.</summary>
    internal void Close(Region region)
    {
        Volatile.Write(ref _byAddress, Array.FindAll(_byAddress, r => r != region));
        if (_last == region)
            _last = null;
    }

    /// <summary>Something that used a region has ended: a closed one goes with the last.</summary>
    internal void Unbusy(Region region)
    {
        if (--region.Busy > 0 || !region.Closed)
            return;
        region.Shared.Release();
        _byIndex[region.Index] = null;
    }

    /// <summary>The region that an address belongs to, by its accessible part.</summary>
    internal Region? Find(nint address)
    {
        if (_last is { } last && last.Contains(address))
            return last;
        return FindFromOutside(address) is { } found && found.Contains(address) ? _last = found : null;
    }

    /// <summary>
    /// The last region that starts at or below an address. Any thread: the array is replaced, never changed. The region
    /// may be going.
    /// </summary>
    internal Region? FindFromOutside(nint address)
    {
        Region[] regions = Volatile.Read(ref _byAddress);
        int at = Search(regions, address);
        return at >= 0 ? regions[at] : null;
    }

    /// <summary>The region that starts at an address. Any thread.</summary>
    internal Region? StartingAt(nint address) =>
        FindFromOutside(address) is { } region && region.Address == address ? region : null;

    private static int Search(Region[] regions, nint address)
    {
        int low = 0,
            high = regions.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (regions[middle].Address <= address)
                low = middle + 1;
            else
                high = middle;
        }

        return low - 1;
    }
}
