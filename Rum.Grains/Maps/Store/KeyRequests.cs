using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>Applies requests for single keys to the loaded buckets of a batch.</summary>
internal sealed class KeyRequests(TablePages pages, Evictor evictor, MapCounters counters)
{
    // Silos of 0.2.0 set no limit on their gets. A batch defers those once it returns so many bytes of large values.
    private const int ReplyBytesMax = 4 << 20;

    // Values of up to this length are always inline.
    private const int NumberBytesMax = 20;

    private int _replyBytes;
    private long _nowMs;

    /// <summary>Why the last write was refused.</summary>
    public Shortage Shortage { get; private set; }

    public void Begin(long nowMs) => (_nowMs, _replyBytes) = (nowMs, 0);

    public Bucket BucketOf(in MapRequest request) => pages.Log.Find(KeyHash.Of(request.Key.Span));

    /// <summary>As a <paramref name="lastResort"/>, an overwrite may exceed the size limit until its commit.</summary>
    public ValueTask<MapReply> ApplyAsync(in MapRequest request, bool lastResort)
    {
        Bucket bucket = BucketOf(request);
        int at = bucket.Entries.Find(request.Key.Span);
        if (!request.Writes)
        {
            MapReply reply =
                at == 0 ? new MapReply(request.Id, MapStatus.Absent, 0, default) : Get(request, bucket, at);
            if (request.Operation == MapOperation.Get && reply.Status != MapStatus.Deferred)
                counters.CountGet(hit: at != 0);
            return new(reply);
        }
        long version = at == 0 ? 0 : bucket.Entries[at].Version;
        if (Judge(request, version) is { } status)
        {
            bool hasSum =
                (request.Operation, status) is (MapOperation.Increment, MapStatus.Ok) && bucket.Entries[at].IsInline;
            return new(
                new MapReply(request.Id, status, version, hasSum ? bucket.Entries[at].InlineValue.ToArray() : [])
            );
        }
        if (request.Operation == MapOperation.Increment)
            return IncrementAsync(request, bucket, at);
        if (request.Operation == MapOperation.Set)
            return SetAsync(request, request.TermsAt(_nowMs), bucket, at, lastResort);
        if (at != 0)
            pages.Remove(bucket, at);
        return new(new MapReply(request.Id, at == 0 ? MapStatus.Absent : MapStatus.Ok, 0, default));
    }

    // The outcome of a write that does not apply. A version never returns, but absence does, so only a write that
    // expects a version can be repeated.
    private static MapStatus? Judge(in MapRequest write, long version)
    {
        bool conditional = write.Flags.HasFlag(MapFlags.Conditional);
        if (write.Stores && version == write.Version)
            return MapStatus.Ok;
        if (write.Flags.HasFlag(MapFlags.Repeated))
            return conditional && version != 0 && version == write.Expected ? null : MapStatus.Unknown;
        return conditional && version != write.Expected ? MapStatus.Conflict : null;
    }

    private MapReply Get(in MapRequest request, Bucket bucket, int at)
    {
        Entry entry = bucket.Entries[at];
        bool peeks = request.Operation == MapOperation.Peek;
        if (request.ReturnsValue && !entry.IsInline)
        {
            if (request.ValueBytesMax > 0 && entry.ValueLength > request.ValueBytesMax)
                return MapReply.Oversized(request.Id, entry.ValueLength);
            if (request.ValueBytesMax == 0 && _replyBytes >= ReplyBytesMax)
                return MapReply.Failure(request.Id, MapStatus.Deferred, "too many large values are being read");
            _replyBytes += entry.ValueLength;
        }
        byte[] payload = request.ReturnsValue ? new byte[entry.ValueLength + (peeks ? EntryTerms.Bytes : 0)] : [];
        if (request.ReturnsValue && entry.IsInline)
            entry.InlineValue.CopyTo(payload);
        else if (request.ReturnsValue)
            pages.Transfer(entry, payload.AsMemory(0, entry.ValueLength), writes: false);
        if (peeks)
        {
            entry.Terms.WriteTo(payload.AsSpan(entry.ValueLength));
        }
        else
        {
            bucket.IsDirty |= entry.TrySlide(_nowMs);
            evictor.NoteUse(entry);
        }
        return new MapReply(request.Id, MapStatus.Ok, entry.Version, payload);
    }

    private ValueTask<MapReply> IncrementAsync(in MapRequest request, Bucket bucket, int at)
    {
        ReadOnlySpan<byte> text =
            at == 0 ? "0"u8
            : bucket.Entries[at].IsInline ? bucket.Entries[at].InlineValue
            : [];
        // The parser accepts trailing zero bytes, which a binary integer has.
        if (
            text.Contains((byte)0)
            || !long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
        )
            return new(MapReply.Failure(request.Id, MapStatus.Conflict, "its value is not a decimal integer"));
        Int128 sum = (Int128)number + BinaryPrimitives.ReadInt64LittleEndian(request.Value.Span);
        if (sum != (long)sum)
            return new(MapReply.Failure(request.Id, MapStatus.Conflict, "the sum does not fit into 64 bits"));
        MapRequest set = request with { Value = Encoding.ASCII.GetBytes(sum.ToString(CultureInfo.InvariantCulture)) };
        return SetAsync(set, at == 0 ? set.TermsAt(_nowMs) : bucket.Entries[at].Terms, bucket, at, lastResort: false);
    }

    private async ValueTask<MapReply> SetAsync(MapRequest set, EntryTerms terms, Bucket bucket, int at, bool lastResort)
    {
        (int oldBytes, int oldPages) = at == 0 ? default : (bucket.Entries[at].Bytes, bucket.Entries[at].Shape.Pages);
        int bytes = Entry.BytesOf(set, terms, default),
            limit = SegmentSpace.ShareOf(set.SizeLimit);
        // A value that has become shorter keeps a page rather than split its bucket, which needs more memory.
        bool keepsPage = oldPages > 0 && bytes > bucket.Entries.Free + oldBytes && set.Value.Length > NumberBytesMax;
        ValueShape shape =
            bytes > Entry.InlineBytesMax || keepsPage ? ValueShape.Of(set.Value.Length, scattered: true) : default;
        for (bytes = Entry.BytesOf(set, terms, shape); bytes > bucket.Entries.Free + oldBytes; bucket = BucketOf(set))
        {
            if (bucket.Depth == KeyHash.BucketBits)
                return Refuse(set, new("too many of its keys have the same hash. Use other keys", 0, 0, IsLimit: true));
            if (
                await pages.Space.AllocateAsync(new(1, 1), pages.Reserve, limit).ConfigureAwait(false) is not [int page]
            )
                return Refuse(set, pages.Space.Shortage);
            if (pages.Log.IsFull)
                pages.Log.AddPage(page);
            else
                pages.Split(bucket, page);
        }
        int[]? pieces = [];
        if (shape.Pages > 0)
        {
            int reserve = Math.Max(pages.Reserve, TableTotals.OverwritePagesOf(shape, terms.IsEvictable));
            bool grows = shape.Pages > oldPages;
            pieces = await pages
                .Space.AllocateAsync(
                    shape,
                    grows ? Math.Max(0, reserve - oldPages) : 0,
                    lastResort && !grows ? SegmentSpace.PagesMax : limit
                )
                .ConfigureAwait(false);
        }
        if (pieces is null)
            return Refuse(set, pages.Space.Shortage);
        if (pieces.Length > 1)
            pages.Log.RequireFormat2();
        if (at != 0)
            pages.Remove(bucket, bucket.Entries.Find(set.Key.Span));
        Entry entry = bucket.Entries.Append(bytes);
        entry.Write(set, terms, pieces, _nowMs);
        pages.Transfer(entry, MemoryMarshal.AsMemory(set.Value), writes: true);
        pages.Totals.Count(entry, 1);
        evictor.NoteUse(entry);
        bucket.Cover(entry);
        bucket.IsDirty = true;
        return new MapReply(set.Id, MapStatus.Ok, set.Version, set.Operation == MapOperation.Set ? default : set.Value);
    }

    private MapReply Refuse(in MapRequest set, Shortage shortage)
    {
        Shortage = shortage;
        return MapReply.OutOfMemory(set.Id, shortage.Reason, shortage.IsLimit);
    }
}
