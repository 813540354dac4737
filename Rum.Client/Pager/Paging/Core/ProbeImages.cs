using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Copies of the latest probes (<see cref="EvictionPolicy"/>). A block that is in use faults on its probe at once, and
/// need not wait for a silo then. A copy is found by its hash, so it cannot be stale, and holds no slot.
/// </summary>
/// <param name="capacity">0 where slots have no hashes.</param>
internal sealed unsafe class ProbeImages(int capacity, PageHash hash, CacheRoom room) : IDisposable
{
    // They take at most this part of the cache.
    private const int CachePart = 256;

    // Takes no memory before it is touched.
    private readonly byte* _images = (byte*)
        NativeMemory.AlignedAlloc((nuint)capacity * Layout.PageSize, Layout.PageSize);

    // 0 marks an unused place. A page with that hash is fetched.
    private readonly ulong[] _hashes = new ulong[capacity];
    private int _oldest;

    /// <summary>Copies an evicted page to an unused place, or else to the others in turn.</summary>
    internal void Add(byte* image)
    {
        int places = (int)Math.Min(room.Size / CachePart, capacity);
        if (places <= 0)
            return;
        int place = _hashes.AsSpan(0, places).IndexOf(0UL);
        if (place < 0)
            place = _oldest = (_oldest + 1) % places;
        _hashes[place] = hash.Copy(ImageAt(place), image);
    }

    /// <summary>The page with this hash, until the next <see cref="Add"/>; null if there is none.</summary>
    internal byte* Take(ulong wanted)
    {
        int place = wanted == 0 ? -1 : _hashes.AsSpan().IndexOf(wanted);
        if (place < 0)
            return null;
        _hashes[place] = 0;
        return ImageAt(place);
    }

    public void Dispose() => NativeMemory.AlignedFree(_images);

    private byte* ImageAt(int place) => _images + ((long)place << Layout.PageShift);
}
