using Rum.Core;
using Rum.FastPath.Direct;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// The pages of shards that a silo lost while it was marked dead. No request finds them: one returns to the pool only
/// when its shard's primary has named its very version. They are charged nowhere, so they give way to any other page.
/// It allocates only when shards are dropped.
/// </summary>
internal sealed unsafe class KeptPages(SlotStore slots, PageTables tables)
{
    private readonly Dictionary<(ulong Segment, uint Extent), (uint Table, int Pages)> _extents = [];

    // The keys of the extents, including some that are gone.
    private readonly Stack<(ulong, uint)> _order = new();
    private volatile bool _isForgetting;

    /// <summary>Any thread.</summary>
    public bool Any => _extents.Count > 0;

    /// <summary>Whether slots are about to be free. Any thread.</summary>
    public bool IsForgetting => _isForgetting && Any;

    public bool Has(ulong segment, uint extent) => !_isForgetting && _extents.ContainsKey((segment, extent));

    /// <summary>Takes over a table, unless it has a fuller one of that extent.</summary>
    public bool TryAdd(ulong segment, uint extent, uint table, int pages)
    {
        if (IsForgetting || _extents.GetValueOrDefault((segment, extent)).Pages >= pages)
            return false;
        _isForgetting = false;
        if (!Release((segment, extent)))
            _order.Push((segment, extent));
        _extents[(segment, extent)] = (table, pages);
        return true;
    }

    /// <summary>Removes a page, and gives its slot to the caller; 0 if there is none.</summary>
    public uint Take(ulong segment, ulong page, out PageVersion version)
    {
        (ulong, uint) key = (segment, (uint)(page / Layout.PagesPerExtent));
        (uint table, int pages) = _isForgetting ? default : _extents.GetValueOrDefault(key);
        PageEntry* entry = tables.Find(table, (int)(page % Layout.PagesPerExtent));
        (uint slot, version) = entry == null ? default : (entry->Slot, entry->Version);
        if (slot == 0)
            return 0;
        entry->Disown();
        if (pages == 1)
            Release(key);
        else
            _extents[key] = (table, pages - 1);
        return slot;
    }

    /// <summary>None is used from now on; the pool's chores free them. Any thread.</summary>
    public void Forget() => _isForgetting = true;

    /// <summary>Frees one extent. False: there is none.</summary>
    public bool ReleaseOne()
    {
        while (_order.TryPop(out (ulong, uint) key))
        {
            if (Release(key))
                return true;
        }
        return false;
    }

    private bool Release((ulong, uint) key)
    {
        if (!_extents.Remove(key, out (uint Table, int) kept))
            return false;
        int page = 0;
        for (PageEntry* entry; (entry = tables.Next(kept.Table, ref page)) != null; page++)
            if (entry->Slot != 0)
                slots.Return(entry->Slot);
        tables.End(kept.Table);
        if (!Any)
            _order.Clear();
        return true;
    }
}
