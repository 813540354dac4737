using Rum.FastPath.Direct;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// What a replica knows of the pages of an extent from one of them on. Valid until the next call that changes the pool.
/// </summary>
internal readonly unsafe struct ExtentPages(PageTables tables, uint table, int first)
{
    /// <summary>The entry of the page so many after the first; null: it was never written.</summary>
    public PageEntry* Find(int index) => table == 0 ? null : tables.Find(table, first + index);

    /// <summary>A copy of it; all zeros: it was never written.</summary>
    public PageEntry this[int index] => Find(index) is var entry && entry != null ? *entry : default;

    /// <summary>
    /// How many pages from <paramref name="index"/> on and before <paramref name="end"/> were never written, side by
    /// side.
    /// </summary>
    public int UnwrittenFrom(int index, int end)
    {
        if (table == 0)
            return end - index;
        int page = first + index,
            last = first + end;
        for (PageEntry* entry; (entry = tables.Next(table, ref page, last)) != null; page++)
            if (entry->Token != 0)
                return page - first - index;
        return end - index;
    }
}
