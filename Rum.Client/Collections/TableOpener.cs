namespace Rum.Collections;

/// <summary>Finds the format of the dictionary in a segment, and migrates format 1. Its calls block.</summary>
internal static class TableOpener<TKey, TValue>
{
    private const int CollisionsMax = 1000;

    /// <summary>Gives a new segment its header first.</summary>
    internal static Table<TKey, TValue> Open(
        RumSegment segment,
        RumDictionaryOptions<TKey> options,
        DictionaryHeader? fresh = null
    )
    {
        ulong magic = segment.Length >= SegmentPages.PageBytes ? segment.Read<ulong>(0) : 1;
        if (
            magic == 0
            && segment.Length % SegmentPages.PageBytes == DictionaryHeader.MarkBytes
            && segment.Access == RumAccess.Write
        )
            (fresh ?? HashTable<TKey, TValue>.NewHeader(options, 0)).Write(segment);
        else if (magic != DictionaryHeader.Magic)
            return OpenFirstFormat(segment, options);
        var store = (HashStore)
            SegmentContents.Share(segment, () => new HashStore(segment, DictionaryHeader.Read(segment)));
        return new HashTable<TKey, TValue>(store, options, segment);
    }

    /// <summary>
    /// Builds format 2 behind the old table, and then replaces the header, so a kill leaves one or the other. Returns
    /// the keys that collide, and changes nothing if there are any.
    /// </summary>
    internal static List<(TKey, TKey)> Migrate(
        RumSegment segment,
        RumDictionaryOptions<TKey> options,
        CancellationToken cancellationToken
    )
    {
        if (segment.Length >= SegmentPages.PageBytes && segment.Read<ulong>(0) == DictionaryHeader.Magic)
        {
            _ = Open(segment, options);
            return [];
        }
        var old = new FirstFormatTable<TKey, TValue>(segment);
        int oldPages = (int)((old.Bytes + SegmentPages.PageBytes - 1) / SegmentPages.PageBytes);
        DictionaryHeader header = HashTable<TKey, TValue>.NewHeader(options, old.Count, oldPages);
        List<(TKey, TKey)> collisions = [];
        bool complete = false;
        // An earlier attempt may have left its pages.
        Resize(old.Bytes);
        try
        {
            Resize(HashTable<TKey, TValue>.BytesFor(header));
            var store = new HashStore(segment, header, oldPages);
            var table = new HashTable<TKey, TValue>(store, options, segment);
            foreach ((TKey key, TValue value) in old.Entries().TakeWhile(_ => collisions.Count < CollisionsMax))
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (!table.Set(key, value, replaces: false) && table.TryGetKey(key, out TKey first))
                    collisions.Add((first, key));
            }
            if (collisions.Count > 0)
                return collisions;
            store.FlushAsync(cancellationToken).AsTask().GetAwaiter().GetResult();
            complete = true;
            header.Write(segment);
            return collisions;
        }
        finally
        {
            if (!complete)
                Resize(old.Bytes);
        }

        void Resize(long bytes) => segment.ResizeAsync(bytes, CancellationToken.None).AsTask().GetAwaiter().GetResult();
    }

    private static FirstFormatTable<TKey, TValue> OpenFirstFormat(
        RumSegment segment,
        RumDictionaryOptions<TKey> options
    )
    {
        var table = new FirstFormatTable<TKey, TValue>(segment);
        if (KeyRule<TKey>.ComparisonOf(options.Comparer) != KeyComparison.Default)
            throw new InvalidDataException(
                $"RUM 0.1 stored the dictionary in {segment.Title}, so it has no comparer. MigrateAsync gives it one."
            );
        return SegmentContents.Share(segment, () => table) as FirstFormatTable<TKey, TValue>
            ?? throw new InvalidDataException(
                $"This process has the dictionary in {segment.Title} open with other types."
            );
    }
}
