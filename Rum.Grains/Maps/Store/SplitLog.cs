using Rum.Core;
using Rum.FastPath.Client;
using Rum.SharedMap.Wire;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// Finds the bucket of a hash (extendible hashing). It is stored as the list of all splits, in a chain of pages that
/// begins at page 0, little-endian:
/// <code>magic:8 nextPage:4 count:4 (splitBucket:4 newPage:4)...</code>
/// Bucket 0 is page 1. A split moves the keys whose next hash bit is set into a new bucket.
/// </summary>
internal sealed class SplitLog
{
    private const int HeaderBytes = 16,
        RecordBytes = 8,
        RecordsPerPage = (Layout.PageSize - HeaderBytes) / RecordBytes;

    private readonly List<Bucket> _buckets = [new(0, 1, 0, 0)];

    // The bucket that each split made, by its suffix. That ends with the set bit, so it is unique.
    private readonly Dictionary<ulong, Bucket> _bySuffix = [];
    private readonly List<int> _pages = [0];

    // The last stored page of the chain, and those that are added to it but not stored yet.
    private readonly List<PageTransfer> _tail = [new(0, new byte[Layout.PageSize], Writes: true)];

    public IReadOnlyList<Bucket> Buckets => _buckets;

    public IReadOnlyList<int> Pages => _pages;

    public bool IsDirty { get; private set; }

    /// <summary>Whether the next split needs <see cref="AddPage"/> first.</summary>
    public bool IsFull => ReadInt32LittleEndian(Last[12..]) == RecordsPerPage;

    /// <summary>The one write that commits all splits since the last commit.</summary>
    public PageTransfer Commit => _tail[0];

    /// <summary>What must be written before <see cref="Commit"/>.</summary>
    public IEnumerable<PageTransfer> AddedPages => _tail.Skip(1);

    // The last byte is the version of the format.
    private static ReadOnlySpan<byte> Magic => "RUM map1"u8;

    private Span<byte> Last => _tail[^1].Data.Span;

    /// <summary>Reads the log, or begins one in a segment that was never written.</summary>
    public static async Task<SplitLog> OpenAsync(IMapSegment segment)
    {
        var log = new SplitLog();
        for (int page = 0; ; log._pages.Add(page))
        {
            log._tail[0] = log._tail[0] with { Page = page };
            await segment.TransferAsync([log._tail[0] with { Writes = false }]).ConfigureAwait(false);
            if (page == 0 && segment.Pages > 1 && !log.Last.ContainsAnyExcept((byte)0))
            {
                Magic.CopyTo(log.Last);
                log.IsDirty = true;
            }
            if ((page = log.Replay(segment.Pages)) == 0)
                return log;
        }
    }

    public static MapFailure NotAMap() =>
        new(
            MapStatus.Incompatible,
            "its segment holds something else, or a format of a later version of RUM. Use another name for the map"
        );

    public Bucket Find(ulong hash)
    {
        Bucket bucket = _buckets[0];
        for (int bit = 0; bit < bucket.Depth; bit++)
        {
            if (((hash >> bit) & 1) != 0)
                bucket = _bySuffix[bucket.Suffix | (1UL << bit)];
        }
        return bucket;
    }

    public void AddPage(int page)
    {
        WriteInt32LittleEndian(Last[8..], page);
        _pages.Add(page);
        _tail.Add(new(page, new byte[Layout.PageSize], Writes: true));
        Magic.CopyTo(Last);
        IsDirty = true;
    }

    public Bucket Split(Bucket bucket, int page)
    {
        int count = ReadInt32LittleEndian(Last[12..]);
        WriteInt32LittleEndian(Last[(HeaderBytes + (count * RecordBytes))..], bucket.Number);
        WriteInt32LittleEndian(Last[(HeaderBytes + (count * RecordBytes) + 4)..], page);
        WriteInt32LittleEndian(Last[12..], count + 1);
        IsDirty = true;
        return AddBucket(bucket, page);
    }

    public void MarkCommitted()
    {
        _tail.RemoveRange(0, _tail.Count - 1);
        IsDirty = false;
    }

    private Bucket AddBucket(Bucket from, int page)
    {
        var bucket = new Bucket(_buckets.Count, page, from.Suffix | (1UL << from.Depth), ++from.Depth);
        _buckets.Add(bucket);
        _bySuffix.Add(bucket.Suffix, bucket);
        return bucket;
    }

    // Returns the next page. The checks also end a chain that is a cycle.
    private int Replay(int segmentPages)
    {
        int next = ReadInt32LittleEndian(Last[8..]),
            count = ReadInt32LittleEndian(Last[12..]);
        if (
            !Last.StartsWith(Magic)
            || (uint)count > RecordsPerPage
            || (uint)next >= segmentPages
            || (next != 0 && count != RecordsPerPage)
            || _buckets.Count + count >= segmentPages
        )
            throw NotAMap();
        for (int i = 0; i < count; i++)
        {
            int number = ReadInt32LittleEndian(Last[(HeaderBytes + (i * RecordBytes))..]),
                page = ReadInt32LittleEndian(Last[(HeaderBytes + (i * RecordBytes) + 4)..]);
            if (
                (uint)number >= _buckets.Count
                || (uint)page >= segmentPages
                || _buckets[number].Depth == KeyHash.BucketBits
            )
                throw NotAMap();
            AddBucket(_buckets[number], page);
        }
        return next;
    }
}
