using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.SharedMap.Wire;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// Finds the bucket of a hash (extendible hashing). It is stored as the list of all splits, in a chain of pages that
/// begins at page 0, little-endian:
/// <code>magic:7 format:1 nextPage:4 count:4 (splitBucket:4 newPage:4)...</code>
/// Bucket 0 is page 1, and record n makes bucket n + 1. A split moves the keys whose next hash bit is set into the new
/// bucket. In format 2, a merge undoes a split by zeroing its record, so it needs no free page.
/// </summary>
internal sealed class SplitLog
{
    private const int HeaderBytes = 16,
        RecordBytes = 8,
        RecordsPerPage = (Layout.PageSize - HeaderBytes) / RecordBytes;
    private const byte Format1 = (byte)'1',
        Format2 = (byte)'2';

    // By number; null after a merge.
    private readonly List<Bucket?> _buckets = [new(0, 1, 0, 0)];

    // The suffix of a bucket that a split made ends with the set bit, so it is unique.
    private readonly Dictionary<ulong, Bucket> _bySuffix = [];
    private readonly List<int> _pages = [];

    // Indexes into _pages. The stored chain reaches only the first _linked of them.
    private readonly HashSet<int> _dirty = [];
    private int _linked;
    private byte _format = Format1;

    private SplitLog() => _bySuffix[0] = _buckets[0]!;

    /// <summary>By number, with gaps.</summary>
    public IReadOnlyList<Bucket?> Buckets => _buckets;

    public IReadOnlyList<int> Pages => _pages;

    /// <summary>Whether the next split needs <see cref="AddPage"/> first.</summary>
    public bool IsFull => _buckets.Count - 1 == _pages.Count * RecordsPerPage;

    /// <summary>The free pages that <see cref="Rewrite"/> needs.</summary>
    public int RewritePages => Math.Max(0, _bySuffix.Count - 2) / RecordsPerPage;

    /// <summary>Whether a rewrite would halve it.</summary>
    public bool IsBloated => _pages.Count >= 2 * (RewritePages + 1);

    private static ReadOnlySpan<byte> Magic => "RUM map"u8;

    /// <summary>Reads the log, or begins one in a segment that was never written.</summary>
    public static async Task<SplitLog> OpenAsync(IMapSegment segment)
    {
        var log = new SplitLog();
        byte[] image = new byte[Layout.PageSize];
        HashSet<int> seen = [];
        for (int page = 0; seen.Add(page); )
        {
            log._pages.Add(page);
            log._linked++;
            await segment.TransferAsync([new(page, image, Writes: false)]).ConfigureAwait(false);
            if (page == 0 && segment.Pages > 1 && !image.ContainsAnyExcept((byte)0))
                log._dirty.Add(0);
            else
                page = log.Replay(image, segment.Pages);
            if (page == 0)
                return log;
        }
        throw NotAMap();
    }

    public static MapFailure NotAMap() =>
        new(
            MapStatus.Incompatible,
            "its segment holds something else, or a format of a later version of RUM. Use another name for the map"
        );

    public Bucket Find(ulong hash)
    {
        Bucket bucket = _buckets[0]!;
        for (int bit = 0; bit < bucket.Depth; bit++)
        {
            if (((hash >> bit) & 1) != 0)
                bucket = _bySuffix[bucket.Suffix | (1UL << bit)];
        }
        return bucket;
    }

    /// <summary>The other half of a bucket's last split, unless that was split again.</summary>
    public Bucket? BuddyOf(Bucket bucket) =>
        bucket.Depth > 0
        && _bySuffix[bucket.Suffix ^ (1UL << (bucket.Depth - 1))] is var other
        && other.Depth == bucket.Depth
            ? other
            : null;

    /// <summary>From the next commit on, versions that know only format 1 refuse the table.</summary>
    public void RequireFormat2()
    {
        if (_format != Format2)
            _dirty.Add(_linked - 1);
        _format = Format2;
    }

    public void AddPage(int page)
    {
        _dirty.UnionWith([_pages.Count - 1, _pages.Count]);
        _pages.Add(page);
    }

    public Bucket Split(Bucket bucket, int page)
    {
        _dirty.Add(_pages.Count - 1);
        return AddBucket(bucket, page);
    }

    /// <summary>Undoes a split. A commit may have one merge for each bucket, since its pages have no order.</summary>
    public void Merge(Bucket kept, Bucket removed)
    {
        Invariant.Check(BuddyOf(kept) == removed && kept.Suffix < removed.Suffix);
        RequireFormat2();
        Move(removed, 0);
        _buckets[removed.Number] = null;
        _bySuffix.Remove(removed.Suffix);
        kept.Depth--;
    }

    public void Move(Bucket bucket, int page)
    {
        Invariant.Check(bucket.Number > 0);
        bucket.Page = page;
        _dirty.Add((bucket.Number - 1) / RecordsPerPage);
    }

    /// <summary>Drops the zeroed records, and moves all pages but the first, whose write commits this.</summary>
    public void Rewrite(int[] pages)
    {
        Invariant.Check(pages.Length == RewritePages);
        _buckets.RemoveAll(static bucket => bucket is null);
        _buckets.TrimExcess();
        _bySuffix.TrimExcess();
        for (int number = 0; number < _buckets.Count; number++)
            _buckets[number]!.Number = number;
        _pages.RemoveRange(1, _pages.Count - 1);
        _pages.AddRange(pages);
        _dirty.UnionWith(Enumerable.Range(0, _pages.Count));
        _linked = 1;
    }

    /// <summary>Adds the writes of pages that nothing refers to yet, and those that then commit the changes.</summary>
    public void TakeWrites(List<PageTransfer> unlinked, List<PageTransfer> commits)
    {
        foreach (int index in _dirty)
            (index < _linked ? commits : unlinked).Add(WriteOf(index));
        _dirty.Clear();
        _linked = _pages.Count;
    }

    /// <summary>The write of one of its <see cref="Pages"/>.</summary>
    public PageTransfer WriteOf(int index)
    {
        byte[] image = new byte[Layout.PageSize];
        int first = 1 + (index * RecordsPerPage),
            count = Math.Min(_buckets.Count - first, RecordsPerPage);
        Magic.CopyTo(image);
        image[Magic.Length] = _format;
        WriteInt32LittleEndian(image.AsSpan(8), index + 1 < _pages.Count ? _pages[index + 1] : 0);
        WriteInt32LittleEndian(image.AsSpan(12), count);
        for (int i = 0; i < count; i++)
        {
            if (_buckets[first + i] is not { } bucket)
                continue;
            Span<byte> record = image.AsSpan(HeaderBytes + (i * RecordBytes));
            WriteInt32LittleEndian(
                record,
                _bySuffix[bucket.Suffix ^ (1UL << BitOperations.Log2(bucket.Suffix))].Number
            );
            WriteInt32LittleEndian(record[4..], bucket.Page);
        }
        return new(_pages[index], image, Writes: true);
    }

    private Bucket AddBucket(Bucket from, int page)
    {
        var bucket = new Bucket(_buckets.Count, page, from.Suffix | (1UL << from.Depth), ++from.Depth);
        _buckets.Add(bucket);
        _bySuffix.Add(bucket.Suffix, bucket);
        return bucket;
    }

    // Returns the next page.
    private int Replay(ReadOnlySpan<byte> image, int segmentPages)
    {
        int next = ReadInt32LittleEndian(image[8..]),
            count = ReadInt32LittleEndian(image[12..]);
        byte format = image[Magic.Length];
        if (
            !image.StartsWith(Magic)
            || format is not (Format1 or Format2)
            || (uint)count > RecordsPerPage
            || (uint)next >= segmentPages
            || (next != 0 && count != RecordsPerPage)
        )
            throw NotAMap();
        _format = Math.Max(_format, format);
        for (int i = 0; i < count; i++)
        {
            int number = ReadInt32LittleEndian(image[(HeaderBytes + (i * RecordBytes))..]),
                page = ReadInt32LittleEndian(image[(HeaderBytes + (i * RecordBytes) + 4)..]);
            if ((number, page, format) is (0, 0, Format2))
                _buckets.Add(null);
            else if (
                (uint)page < segmentPages
                && _buckets.ElementAtOrDefault(number) is { Depth: < KeyHash.BucketBits } from
            )
                AddBucket(from, page);
            else
                throw NotAMap();
        }
        return _bySuffix.Count < segmentPages ? next : throw NotAMap();
    }
}
