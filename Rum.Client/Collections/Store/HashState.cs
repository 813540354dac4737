using System.Buffers;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum.Collections;

/// <summary>Looks at the entries that have a tag.</summary>
internal interface IEntryVisitor
{
    /// <summary>The lookup starts, or starts again.</summary>
    void Begin();

    /// <summary>True: this is the entry.</summary>
    bool Visit(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> value);
}

/// <summary>
/// The entries of a dictionary as bytes: the writer's current ones, or a reader's as of one commit. Any thread may look
/// entries up; one at a time may change them. A bucket that a commit holds is changed in a copy.
/// </summary>
[SkipLocalsInit]
internal sealed class HashState
{
    /// <summary>Results of a lookup that are no slot. After <see cref="Invalid"/> it must be repeated.</summary>
    internal const int Missing = -1,
        Invalid = -2;

    private const int WindowBytes = 192;

    private readonly SegmentPages _pages;
    private readonly HeaderFields _fields;
    private readonly int _slotBytes;
    private readonly int _limit;
    private readonly bool _isForeign;
    private readonly BlobStore _blobs;
    private volatile BucketDirectory _directory;

    /// <param name="pages">The segment.</param>
    /// <param name="header">Its header.</param>
    /// <param name="log">The commit that it starts from.</param>
    /// <param name="map">That commit's pages.</param>
    internal HashState(SegmentPages pages, DictionaryHeader header, CommitLog log, PageMap map)
    {
        (_pages, _fields, _slotBytes, Log, Map) = (pages, header.Fields, header.SlotBytes, log, map);
        (_limit, _isForeign) = (Bucket.LimitOf(_slotBytes), pages.Segment.Access == RumAccess.Read);
        (_blobs, _directory, Count) = (new(pages, map), new(_fields.FirstDepth), log.Entries);
        long buckets = 0,
            covered = 0;
        foreach (PageRecord bucket in map.InUse.Where(static record => record.Cells == 0))
        {
            _directory.Set(bucket);
            (buckets, covered) = (buckets + 1, covered + BucketDirectory.WidthOf(bucket.Depth));
        }
        _directory.Buckets += buckets - covered / BucketDirectory.WidthOf(_fields.FirstDepth);
    }

    internal CommitLog Log { get; }

    internal PageMap Map { get; }

    internal long Count { get; private set; }

    internal long Capacity => _directory.Buckets * _limit;

    /// <summary>A change has failed half way.</summary>
    internal bool IsBroken { get; set; }

    private uint Epoch => (uint)(Log.Commit + 1);

    /// <summary>Returns the entry's slot.</summary>
    internal int Find<TVisitor>(uint tag, ref TVisitor visitor, ref Fetch fetch)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var bucket = new Bucket(stackalloc byte[SegmentPages.PageBytes], _slotBytes);
        return Find(bucket, _isForeign, tag, ref visitor, ref fetch);
    }

    /// <summary>Adds the tags of a bucket to a list, and returns the first tag of the next. -1: invalid.</summary>
    internal long ListTags(uint tag, List<uint> tags)
    {
        var bucket = new Bucket(stackalloc byte[SegmentPages.PageBytes], _slotBytes);
        int page = _directory[tag];
        if (page == 0)
            return (tag | (BucketDirectory.WidthOf(_fields.FirstDepth) - 1)) + 1;
        _pages.Read(page, bucket.Page);
        if (!HasStamp(bucket, page))
            return -1;
        for (int slot = 0; slot < bucket.Slots; slot++)
            if (bucket.TagAt(slot) >= Math.Max(tag, 1))
                tags.Add(bucket.TagAt(slot));
        return Map[page].FirstTag + BucketDirectory.WidthOf(Map[page].Depth);
    }

    /// <summary>
    /// Adds an entry, or replaces the one that the visitor finds. Returns the slot where that one was.
    /// </summary>
    internal int Set<TVisitor>(
        uint tag,
        ref TVisitor visitor,
        scoped ReadOnlySpan<byte> key,
        scoped ReadOnlySpan<byte> value,
        bool replaces
    )
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var bucket = new Bucket(stackalloc byte[SegmentPages.PageBytes], _slotBytes);
        var fetch = new Fetch(waits: true);
        int found = Find(bucket, true, tag, ref visitor, ref fetch);
        if (found == Invalid || found >= 0 && !replaces)
            return found;
        while (found < 0 && Map[_directory[tag]].Entries >= _limit)
        {
            Split(bucket, tag);
            _pages.Read(_directory[tag], bucket.Page);
        }
        Map.Reserve(1 + (_fields.KeyBytes > 0 ? 0 : BlobStore.PagesFor(key.Length + value.Length)));
        int page = _directory[tag];
        if (page == 0)
            bucket.Page.Clear();
        BeginChange(page);
        int slot = found >= 0 ? found : bucket.Add(tag);
        Span<byte> entry = bucket.EntryAt(slot);
        if (_fields.KeyBytes == 0)
            WriteBlob(entry, key, value, replaces: found >= 0);
        else
        {
            // As in Dictionary, an entry keeps its key when an equal one replaces its value.
            if (found < 0)
                key.CopyTo(entry);
            value.CopyTo(entry[key.Length..]);
        }
        Store(bucket, tag, bucket.OffsetOf(slot)..bucket.OffsetOf(slot + 1), found < 0 ? 1 : 0);
        EndChange(page);
        return found;
    }

    /// <summary>Removes the entry that the visitor finds, and returns the slot where it was.</summary>
    internal int Remove<TVisitor>(uint tag, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var bucket = new Bucket(stackalloc byte[SegmentPages.PageBytes], _slotBytes);
        var fetch = new Fetch(waits: true);
        int found = Find(bucket, true, tag, ref visitor, ref fetch),
            page = _directory[tag];
        if (found < 0)
            return found;
        Map.Reserve(Map.IsHeld(page) ? 1 : 0);
        BeginChange(page);
        if (_fields.KeyBytes == 0 && MemoryMarshal.Read<BlobSlot>(bucket.EntryAt(found)) is var blob)
            _blobs.Free(blob.Address, blob.Bytes);
        bucket.Remove(found);
        Store(bucket, tag, SegmentPages.StampBytes.., -1);
        EndChange(page);
        return found;
    }

    internal void Clear()
    {
        _directory.Retire();
        (_directory, Count) = (new(_fields.FirstDepth), 0);
        Map.FreeAll();
    }

    // Unless the whole page is wanted, the few slots that most probes need are copied first.
    private int Find<TVisitor>(scoped Bucket bucket, bool whole, uint tag, ref TVisitor visitor, ref Fetch fetch)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        visitor.Begin();
        BucketDirectory directory = _directory;
        int page = directory[tag],
            version = directory.VersionOf(page);
        if ((version & 1) != 0 || directory[tag] != page)
            return Invalid;
        if (page == 0)
            return Missing;
        for (int slot = bucket.HomeOf(tag), left = 0; ; slot = bucket.After(slot), left--)
        {
            if (left == 0)
            {
                left = whole ? int.MaxValue : Math.Min(WindowBytes / _slotBytes + 1, bucket.Slots - slot);
                Range part = whole ? .. : bucket.OffsetOf(slot)..bucket.OffsetOf(slot + left);
                if (!_pages.Read(page, part.Start.Value, bucket.Page[part], ref fetch))
                    return Invalid;
                if (directory.VersionOf(page) != version || _isForeign && !HasStamp(bucket, page))
                    return Invalid;
                whole = true;
            }
            uint found = bucket.TagAt(slot);
            if (found == 0)
                return Missing;
            if (found != tag)
                continue;
            Span<byte> entry = bucket.EntryAt(slot);
            bool? isIt =
                _fields.KeyBytes > 0
                    ? visitor.Visit(entry[.._fields.KeyBytes], entry[_fields.KeyBytes..])
                    : VisitBlob(MemoryMarshal.Read<BlobSlot>(entry), ref visitor, ref fetch);
            if (isIt != false)
                return isIt is null ? Invalid : slot;
        }
    }

    // Null: its cells are absent, or hold something else by now.
    private bool? VisitBlob<TVisitor>(BlobSlot slot, ref TVisitor visitor, ref Fetch fetch)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(slot.Bytes);
        Span<byte> blob = buffer.AsSpan(0, slot.Bytes);
        bool valid = _blobs.TryRead(slot.Address, blob, ref fetch) && XxHash3.HashToUInt64(blob) == slot.Checksum;
        bool? isIt = valid ? visitor.Visit(blob[..slot.KeyBytes], blob[slot.KeyBytes..]) : null;
        ArrayPool<byte>.Shared.Return(buffer);
        return isIt;
    }

    private void WriteBlob(Span<byte> entry, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool replaces)
    {
        if (replaces && MemoryMarshal.Read<BlobSlot>(entry) is var old)
            _blobs.Free(old.Address, old.Bytes);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(key.Length + value.Length);
        Span<byte> blob = buffer.AsSpan(0, key.Length + value.Length);
        key.CopyTo(blob);
        value.CopyTo(blob[key.Length..]);
        MemoryMarshal.Write(
            entry,
            new BlobSlot(_blobs.Add(blob, Epoch), XxHash3.HashToUInt64(blob), key.Length, value.Length)
        );
        ArrayPool<byte>.Shared.Return(buffer);
    }

    private bool HasStamp(Bucket bucket, int page) =>
        MemoryMarshal.Read<ulong>(bucket.Page) == Bucket.StampOf(Map[page].Epoch);

    private void Store(Bucket bucket, uint tag, Range changed, int added)
    {
        int page = _directory[tag];
        Count += added;
        if (page != 0 && !Map.IsHeld(page))
        {
            _pages.Write(page, changed.Start.Value, bucket.Page[changed]);
            Map.Change(page).Entries += (ushort)added;
            return;
        }
        int depth = page == 0 ? _fields.FirstDepth : Map[page].Depth;
        Publish(bucket, (uint)(tag & -BucketDirectory.WidthOf(depth)), depth, Map[page].Entries + added);
        if (page != 0)
            Map.Free(page);
    }

    private void Publish(Bucket bucket, uint firstTag, int depth, int entries)
    {
        int page = Map.Take();
        _pages.Stamp(page, Bucket.StampOf(Epoch));
        _pages.Write(page, SegmentPages.StampBytes, bucket.Page[SegmentPages.StampBytes..]);
        Map.Change(page) = new PageRecord
        {
            Page = page,
            Epoch = Epoch,
            Used = 1,
            FirstTag = firstTag,
            Entries = (ushort)entries,
            Depth = (byte)depth,
        };
        _directory.Set(Map[page]);
    }

    private void Split(Bucket full, uint tag)
    {
        int page = _directory[tag],
            depth = Map[page].Depth + 1;
        if (!_directory.Permits(depth))
            throw new InvalidOperationException(
                $"More than {_limit} keys have nearly the same hash code. Use a comparer that spreads the keys."
            );
        Map.Reserve(2);
        BeginChange(page);
        var half = new Bucket(stackalloc byte[SegmentPages.PageBytes], _slotBytes);
        long width = BucketDirectory.WidthOf(depth),
            start = Map[page].FirstTag;
        for (long first = start; first < start + 2 * width; first += width)
        {
            int entries = 0;
            half.Page.Clear();
            for (int slot = 0; slot < full.Slots; slot++)
            {
                if (full.TagAt(slot) == 0 || (full.TagAt(slot) & -width) != first)
                    continue;
                full.EntryAt(slot).CopyTo(half.EntryAt(half.Add(full.TagAt(slot))));
                entries++;
            }
            Publish(half, (uint)first, depth, entries);
        }
        Map.Free(page);
        _directory.Buckets++;
        EndChange(page);
    }

    private void BeginChange(int page)
    {
        IsBroken = true;
        _directory.Advance(page);
    }

    private void EndChange(int page)
    {
        _directory.Advance(page);
        IsBroken = false;
    }
}
