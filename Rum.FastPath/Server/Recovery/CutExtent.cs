using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>
/// An extent of a cut: which of its pages have images, and where. Filled on the data thread, read by whoever saves it;
/// see <see cref="CutReader"/>.
/// </summary>
internal sealed unsafe class CutExtent
{
    private readonly ushort[] _pages = new ushort[Layout.PagesPerExtent];
    private readonly PageVersion[] _versions = new PageVersion[Layout.PagesPerExtent];
    private readonly nint[] _images = new nint[Layout.PagesPerExtent];

    /// <summary>Pages with images.</summary>
    public int Count { get; private set; }

    /// <summary>Its segment; 0: there was nothing here, look further.</summary>
    public ulong Segment { get; private set; }

    /// <summary>Whether what was in it is lost; it has no pages then, and they aren't zeros.</summary>
    public bool Lost { get; private set; }

    /// <summary>Its number in the segment.</summary>
    public uint Extent { get; private set; }

    /// <summary>Its shard.</summary>
    public ushort Shard { get; private set; }

    /// <summary>How many cuts its pool has marked, this one included.</summary>
    internal uint CutNumber { get; set; }

    internal int Record { get; private set; }

    internal int Orphan { get; private set; } = -1;

    /// <summary>Which pages of the extent, ascending.</summary>
    public ReadOnlySpan<ushort> Pages => _pages.AsSpan(0, Count);

    /// <summary>Their versions.</summary>
    public ReadOnlySpan<PageVersion> Versions => _versions.AsSpan(0, Count);

    /// <summary>Copies one of the images.</summary>
    /// <param name="index">Which of <see cref="Pages"/>.</param>
    /// <param name="to">A page's room.</param>
    public void CopyTo(int index, Span<byte> to) =>
        new ReadOnlySpan<byte>((void*)_images[index], Layout.PageSize).CopyTo(to);

    internal void Take(
        int record,
        int orphan,
        ulong segment,
        uint extent,
        ushort shard,
        uint table,
        bool lost,
        PageTables tables,
        SlotStore slots
    )
    {
        (Record, Orphan, Segment, Extent, Shard) = (record, orphan, segment, extent, shard);
        Lost = lost;
        int count = 0,
            page = 0;
        for (PageEntry* entry; !lost && (entry = tables.Next(table, ref page)) != null; page++)
        {
            if (entry->Slot == 0)
                continue;
            _pages[count] = (ushort)page;
            _versions[count] = entry->Version;
            _images[count++] = (nint)slots.Address(entry->Slot);
        }
        Count = count;
    }

    internal void Clear() => (Segment, Count, Lost) = (0, 0, false);
}
