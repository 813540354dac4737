using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// An engine's free slots. It takes them from the silo's arena and returns them in batches, so free memory moves to the
/// engine that needs it, and an overwrite, which frees a slot for the one that it takes, needs no lock. The only
/// engine of a silo uses the arena directly.
/// </summary>
internal sealed unsafe class SlotCache(SlotArena arena, bool isShared, int node = -1) : IDisposable
{
    /// <summary>The most slots that an engine keeps from the others.</summary>
    public const int SlotsMax = 2 * Batch;

    private const int Batch = 64;

    private readonly NativeRegion _memory = new(SlotsMax * sizeof(uint));

    // A copy, because other engines write to the arena's fields.
    private readonly byte* _start = arena.Address(1);
    private readonly int _zone = arena.ZoneOf(node);
    private int _count;

    public long Slots { get; } = arena.Slots;

    /// <summary>Free slots that this engine keeps.</summary>
    public int Kept => _count;

    /// <summary>Slots that this engine can get.</summary>
    public long Free => arena.Free + _count;

    private uint* Cached => (uint*)_memory.Start;

    public byte* Address(uint slot) => _start + ((long)(slot - 1) << Layout.PageShift);

    public uint SlotAt(byte* address) => (uint)((address - _start) >> Layout.PageShift) + 1;

    /// <summary>A slot with undefined contents, or 0 when none is left.</summary>
    public uint Allocate() =>
        !isShared ? arena.Allocate(_zone)
        : _count > 0 || TryRefill() ? Cached[--_count]
        : 0;

    public void Release(uint slot)
    {
        if (!isShared)
        {
            arena.Release(slot);
            return;
        }
        if (_count == SlotsMax)
            ReturnOldest();
        Cached[_count++] = slot;
    }

    public void Dispose() => _memory.Dispose();

    // In the order of their addresses.
    private bool TryRefill()
    {
        lock (arena.Gate)
        {
            while (_count < Batch && arena.Allocate(_zone) is not 0 and uint slot)
                Cached[_count++] = slot;
        }
        new Span<uint>(Cached, _count).Reverse();
        return _count > 0;
    }

    private void ReturnOldest()
    {
        lock (arena.Gate)
        {
            for (int i = 0; i < Batch; i++)
                arena.Release(Cached[i]);
        }
        _count -= Batch;
        new Span<uint>(Cached + Batch, _count).CopyTo(new Span<uint>(Cached, _count));
    }
}
