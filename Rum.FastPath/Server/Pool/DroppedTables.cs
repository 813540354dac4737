using Rum.FastPath.Direct;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// Page tables that nobody can find any more. Their slots are freed piece by piece, so that a drop holds up no
/// request.
/// </summary>
internal sealed unsafe class DroppedTables : IDisposable
{
    private const int EntriesPerChore = 4096;

    private const int TablesPerChore = 64;

    // A page takes as long to clear as sixteen to free.
    private const int ClearedPerChore = EntriesPerChore / 16;

    private readonly SlotStore _slots;
    private readonly PageTables _tables;
    private readonly NativeRegion _memory;
    private readonly uint* _ring;
    private readonly int _capacity;
    private int _nextPage;

    public DroppedTables(SlotStore slots, PageTables tables, int capacity)
    {
        (_slots, _tables, _capacity) = (slots, tables, capacity);
        _memory = new NativeRegion((long)capacity * sizeof(uint));
        _ring = (uint*)_memory.Start;
    }

    /// <summary>
    /// Raised by each table that was dropped; when <see cref="Collected"/> reaches a value read here, that
    /// drop's slots are free.
    /// </summary>
    public long Produced { get; private set; }

    /// <summary>See <see cref="Produced"/>.</summary>
    public long Collected { get; private set; }

    /// <summary>How many more tables it could take.</summary>
    public long Room => _capacity - (Produced - Collected);

    public void Add(uint table) => _ring[Produced++ % _capacity] = table;

    public bool Collect()
    {
        int entries = 0,
            most = _slots.Clears ? ClearedPerChore : EntriesPerChore;
        for (int i = 0; i < TablesPerChore && Collected < Produced; i++)
        {
            uint table = _ring[Collected % _capacity];
            for (PageEntry* entry; (entry = _tables.Next(table, ref _nextPage)) != null; _nextPage++)
            {
                if (entries++ == most)
                    return true;
                if (entry->Slot != 0)
                    _slots.Free(entry->Slot);
            }
            _tables.End(table);
            _nextPage = 0;
            Collected++;
        }
        return entries > 0;
    }

    public void Dispose() => _memory.Dispose();
}
