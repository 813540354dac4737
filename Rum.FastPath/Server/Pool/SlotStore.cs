using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// The slots that hold a pool's pages: which are free, shared by clones, lent to drivers, or kept until a driver has
/// sent them.
/// </summary>
internal sealed unsafe class SlotStore : IDisposable
{
    private readonly SlotCache _arena;
    private readonly NativeRegion _limboMemory;
    private readonly uint* _limbo;
    private readonly NativeRegion _shareMemory;
    private readonly uint* _shares; // by slot: its references beyond the first
    private readonly int _reserveSlots,
        _keptFree;
    private long _limboCount;
    private int _lent;
    private bool _holdSlots;

    /// <summary>Takes over the cache. Sparse pages leave <paramref name="keptFree"/> slots of the silo free.</summary>
    public SlotStore(SlotCache arena, int reserveSlots, int keptFree)
    {
        (_arena, _reserveSlots, _keptFree) = (arena, reserveSlots, keptFree);
        _limboMemory = new NativeRegion(arena.Slots * sizeof(uint));
        _limbo = (uint*)_limboMemory.Start;
        _shareMemory = new NativeRegion((arena.Slots + 1) * sizeof(uint));
        _shares = (uint*)_shareMemory.Start;
    }

    /// <summary>Whether slots are filled with zeros as they fall free.</summary>
    public bool Clears { get; private set; }

    /// <summary>
    /// While set, slots that fall free are kept as they are, because a driver may still hold a pointer to them.
    /// Cleared: they are free.
    /// </summary>
    public bool Holds
    {
        get => _holdSlots;
        set
        {
            _holdSlots = value;
            if (value)
                return;
            while (_limboCount > 0)
                Free(_limbo[--_limboCount]);
        }
    }

    /// <summary>Slots that are only kept because of <see cref="Holds"/>.</summary>
    public long Held => _limboCount;

    /// <summary>Slots that hold nothing: those lent to drivers are as good as free.</summary>
    public long Available => _arena.Free + _lent;

    /// <summary>Those of them that other engines cannot get.</summary>
    public long Spare => _arena.Kept + _lent;

    /// <summary>The slots that sharing saves.</summary>
    public long Shared { get; private set; }

    /// <summary>The most slots that a driver may be lent: a small part of the reserve.</summary>
    public int LentMax => _reserveSlots / 16;

    public bool OnlyReserveLeft => Available <= _keptFree;

    /// <summary>A slot to fill, or 0 when there is none.</summary>
    public uint Take() => _arena.Allocate();

    public void ClearFromNowOn() => Clears = true;

    /// <summary>A slot for a driver to receive into, or 0. It counts as free until <see cref="TakeBack"/>.</summary>
    public uint Lend()
    {
        // However many ports borrow, most of the reserve stays.
        uint slot = _lent >= _reserveSlots / 4 ? 0 : _arena.Allocate();
        if (slot != 0)
            _lent++;
        return slot;
    }

    /// <summary>Ends a loan: the slot is free again, or what landed in it is the caller's.</summary>
    public void TakeBack(uint slot, bool unused)
    {
        _lent--;
        if (unused)
            Free(slot);
    }

    public uint SlotAt(byte* address) => _arena.SlotAt(address);

    public byte* Address(uint slot) => _arena.Address(slot);

    /// <summary>Adds a reference to a slot in use: it takes one more <see cref="Return"/> to free it.</summary>
    public void Share(uint slot)
    {
        _shares[slot]++;
        Shared++;
    }

    public void Return(uint slot)
    {
        if (TryUnshare(slot))
            return;
        if (_holdSlots)
            _limbo[_limboCount++] = slot;
        else
            Free(slot);
    }

    /// <summary>Nothing of a tenant's pages stays where others can map them.</summary>
    public void Free(uint slot)
    {
        if (TryUnshare(slot))
            return;
        if (Clears)
            new Span<byte>(_arena.Address(slot), Layout.PageSize).Clear();
        _arena.Release(slot);
    }

    public void Dispose()
    {
        _limboMemory.Dispose();
        _shareMemory.Dispose();
        _arena.Dispose();
    }

    // A silo without clones never touches the table.
    private bool TryUnshare(uint slot)
    {
        if (Shared == 0 || _shares[slot] == 0)
            return false;
        _shares[slot]--;
        Shared--;
        return true;
    }
}
