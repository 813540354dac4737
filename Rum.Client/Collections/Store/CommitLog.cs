using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum.Collections;

/// <summary>
/// The stored page records of a dictionary. Commits write two root pages by turns, and the valid one with the higher
/// number counts. A root holds the latest records, and names a chain of pages with the earlier ones.
/// </summary>
internal sealed class CommitLog
{
    internal const int RootPages = 2;

    private static readonly int HeadBytes = Unsafe.SizeOf<Head>(),
        RecordsPerPage = (SegmentPages.PageBytes - HeadBytes) / Unsafe.SizeOf<PageRecord>();

    private readonly SegmentPages _pages;
    private readonly int _firstRoot;
    private readonly List<int> _chain = [];
    private readonly List<int> _retired = [];
    private readonly List<PageRecord> _tail = [];
    private Head _head;
    private int _nextRoot;

    /// <summary>Reads the roots. Where there is no valid one, the dictionary is empty.</summary>
    internal CommitLog(SegmentPages pages, int firstRoot)
    {
        (_pages, _firstRoot, _head) = (pages, firstRoot, new Head { End = firstRoot + RootPages });
        for (int root = 0; root < RootPages; root++)
        {
            if (!TryRead(firstRoot + root, out Head head, out PageRecord[] records) || head.Commit <= _head.Commit)
                continue;
            (_head, _nextRoot) = (head, 1 - root);
            _tail.Clear();
            _tail.AddRange(records);
        }
    }

    /// <summary>The number of the latest commit.</summary>
    internal ulong Commit => _head.Commit;

    internal long Entries => _head.Entries;

    /// <summary>The pages that the latest commit may refer to.</summary>
    internal int End => _head.End;

    /// <summary>Reads the chain. Null: it is damaged, or the writer has reused a page of it.</summary>
    /// <param name="keptPages">So many pages at the start of the segment are never handed out.</param>
    internal PageMap? Load(int keptPages)
    {
        Dictionary<int, PageRecord> latest = [];
        PageRecord[] records = [.. _tail];
        for (Head head = _head; ; )
        {
            for (int i = records.Length - 1; i >= 0; i--)
                latest.TryAdd(records[i].Page, records[i]);
            (int page, ulong checksum) = (head.Previous, head.PreviousChecksum);
            if (page == 0)
                break;
            if (!TryRead(page, out head, out records) || head.Checksum != checksum)
                return null;
            _chain.Add(page);
        }
        HashSet<int> own = [.. _chain, _firstRoot, _firstRoot + 1];
        IEnumerable<PageRecord> used = latest.Values.Where(static record => record.Used != 0);
        return new(_pages, End, used, page => page < keptPages || own.Contains(page));
    }

    /// <summary>The most pages that <see cref="Seal"/> takes.</summary>
    internal int PagesToSeal(PageMap map) => (IsLong(map) ? map.End : map.Changed) / RecordsPerPage + 1;

    /// <summary>
    /// Begins a commit, and returns its root. That may be written when all other pages are on the silos.
    /// </summary>
    internal byte[] Seal(PageMap map, long entries)
    {
        bool rewrites = IsLong(map);
        IEnumerable<PageRecord> records = map.Seal();
        if (rewrites)
        {
            _retired.AddRange(_chain);
            _chain.Clear();
            _tail.Clear();
            (records, _head.Previous) = (map.InUse.ToArray(), 0);
        }
        (_head.Commit, _head.Entries) = (_head.Commit + 1, entries);
        foreach (PageRecord record in records)
        {
            if (_tail.Count == RecordsPerPage)
                Spill(map.Take());
            _tail.Add(record);
        }
        _head.End = map.End;
        return Image();
    }

    /// <summary>Returns the page that it has written.</summary>
    internal int WriteRoot(byte[] root)
    {
        _pages.Write(_firstRoot + _nextRoot, 0, root);
        return _firstRoot + _nextRoot;
    }

    /// <summary>The root is on the silos.</summary>
    internal void Confirm(PageMap map)
    {
        _nextRoot = 1 - _nextRoot;
        map.Confirm();
        _retired.ForEach(map.Return);
        _retired.Clear();
    }

    private bool IsLong(PageMap map) => _chain.Count > 2 * map.End / RecordsPerPage + 2;

    private void Spill(int page)
    {
        byte[] image = Image();
        _pages.Stamp(page, 0);
        _pages.Write(page, 0, image);
        _chain.Add(page);
        _tail.Clear();
        (_head.Previous, _head.PreviousChecksum) = (page, _head.Checksum);
    }

    private byte[] Image()
    {
        var image = new byte[SegmentPages.PageBytes];
        _head.Records = _tail.Count;
        MemoryMarshal.Write(image, _head);
        MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_tail)).CopyTo(image.AsSpan(HeadBytes));
        _head.Checksum = ChecksumOf(image);
        MemoryMarshal.Write(image, _head);
        return image;
    }

    private bool TryRead(int page, out Head head, out PageRecord[] records)
    {
        Span<byte> image = stackalloc byte[SegmentPages.PageBytes];
        _pages.Read(page, image);
        head = MemoryMarshal.Read<Head>(image);
        bool valid = head.Checksum == ChecksumOf(image);
        records = valid ? MemoryMarshal.Cast<byte, PageRecord>(image[HeadBytes..])[..head.Records].ToArray() : [];
        return valid;
    }

    private static ulong ChecksumOf(ReadOnlySpan<byte> image) => XxHash3.HashToUInt64(image[sizeof(ulong)..]);

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct Head
    {
        internal ulong Checksum;
        internal ulong Commit;
        internal long Entries;
        internal ulong PreviousChecksum;
        internal int Previous;
        internal int End;
        internal int Records;
    }
}
