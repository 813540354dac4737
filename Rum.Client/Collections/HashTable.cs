using System.Numerics;
using System.Security.Cryptography;

namespace Rum.Collections;

/// <summary>A dictionary of format 2: the types of its keys and values, over a <see cref="HashStore"/>.</summary>
internal sealed class HashTable<TKey, TValue> : Table<TKey, TValue>
{
    internal const int KeyBytesMax = 64 << 10,
        ValueBytesMax = 256 << 20;

    // A bucket holds at least six entries. Larger ones are stored apart.
    private const int SlotEntryBytesMax = 504;
    private const int SparePages = 8;

    private readonly HashStore _store;
    private readonly KeyRule<TKey> _keys;
    private readonly ValueCodec<TValue> _values;

    // Why its keys would not be found. It can then only be enumerated.
    private readonly string? _refusal;

    /// <summary>Throws if the store is not one of these types and this comparer.</summary>
    internal HashTable(HashStore store, RumDictionaryOptions<TKey> options, RumSegment segment)
    {
        DictionaryHeader header = store.Header;
        (_store, _keys, _values) = (store, new(header, options), new(options.Serializer));
        if (
            !ValueCodec<TKey>.Opens(header.KeyType, options.AllowRenamedTypes)
            || !ValueCodec<TValue>.Opens(header.ValueType, options.AllowRenamedTypes)
        )
            throw new InvalidDataException(
                $"The dictionary in {segment.Title} maps {header.KeyType} to {header.ValueType}, not "
                    + $"{ValueCodec<TKey>.Name} to {ValueCodec<TValue>.Name}."
                    + (
                        ValueCodec<TKey>.Opens(header.KeyType, true) && ValueCodec<TValue>.Opens(header.ValueType, true)
                            ? " If a type was renamed, set RumDictionaryOptions.AllowRenamedTypes."
                            : ""
                    )
            );
        header.KeyLayout.Require<TKey>($"The dictionary in {segment.Title}", options.AllowRenamedTypes);
        header.ValueLayout.Require<TValue>($"The dictionary in {segment.Title}", options.AllowRenamedTypes);
        KeyComparison comparison = header.Fields.Comparison;
        if (comparison != KeyRule<TKey>.ComparisonOf(options.Comparer) && comparison != KeyRule<TKey>.Choose(options))
            throw new InvalidDataException(
                $"The dictionary in {segment.Title} was created with "
                    + comparison switch
                    {
                        KeyComparison.Default => "no comparer",
                        KeyComparison.JsonState => "no comparer and a RumJsonSerializer",
                        KeyComparison.IgnoreCase => "StringComparer.OrdinalIgnoreCase",
                        _ => "a comparer of its own",
                    }
                    + ". Open it with the same."
            );
        KeyRule<TKey>.Require(options, header.KeyShape);
        _refusal = StoredKeys<TKey>.FindProblem(store, _keys, options, segment.Title);
        // All keys were just found, so later openers with this key type need not check them again.
        if (
            (_refusal, header.KeyShape, segment.Access) is (null, KeyShape.Unrecorded, RumAccess.Write)
            && ValueCodec<TKey>.IsSerialized
        )
            (header with { KeyShape = KeyShape.Of(options) }).Write(segment);
        if (_refusal is not null && !options.AllowChangedKeys)
            throw new InvalidDataException(_refusal);
    }

    internal override Lock Lock => _store.Lock;

    internal override long Count => _store.Count;

    internal override long Capacity => _store.Capacity;

    /// <summary>The header of a new dictionary with room for so many entries.</summary>
    internal static DictionaryHeader NewHeader(RumDictionaryOptions<TKey> options, long capacity, int firstRoot = 1)
    {
        uint shape = KeyShape.Of(options);
        KeyRule<TKey>.Require(options, shape);
        (int keyBytes, int valueBytes) = (ValueCodec<TKey>.FixedBytes, ValueCodec<TValue>.FixedBytes);
        if (keyBytes == 0 || valueBytes == 0 || keyBytes + valueBytes > SlotEntryBytesMax)
            (keyBytes, valueBytes) = (0, 0);
        // Buckets fill unevenly.
        int entries = Bucket.LimitOf(DictionaryHeader.SlotBytesOf(keyBytes, valueBytes)) * 7 / 8;
        ArgumentOutOfRangeException.ThrowIfNegative(capacity);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(capacity, (long)entries << BucketDirectory.DepthMax);
        int depth = BitOperations.Log2(BitOperations.RoundUpToPowerOf2((ulong)((capacity + entries - 1) / entries)));
        KeyComparison comparison = KeyRule<TKey>.Choose(options);
        long seed = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        return new(
            new(seed, firstRoot, depth, keyBytes, valueBytes, comparison),
            ValueCodec<TKey>.Name,
            ValueCodec<TValue>.Name,
            comparison == KeyComparison.Default ? KeyPlan.Of<TKey>() : []
        )
        {
            KeyLayout = StructLayoutId.Of<TKey>(),
            ValueLayout = StructLayoutId.Of<TValue>(),
            KeyShape = shape,
        };
    }

    /// <summary>The length of a new dictionary's segment.</summary>
    internal static long BytesFor(DictionaryHeader header) =>
        SegmentPages.OffsetOf(
            header.Fields.FirstRoot + CommitLog.RootPages + SparePages + (1 << header.Fields.FirstDepth)
        ) + DictionaryHeader.MarkBytes;

    internal override bool? TryGet(TKey key, out TValue value, ref Fetch fetch)
    {
        ReadOnlySpan<byte> bytes = Encode(ref key);
        var finder = new Finder(this, key, bytes, Wanted.Value);
        bool? found = _store.Find(_keys.TagOf(key, bytes), ref finder, ref fetch);
        value = finder.Value;
        return found;
    }

    internal override ValueTask FetchAsync(IEnumerable<int> pages, CancellationToken cancellationToken) =>
        _store.FetchAsync(pages, cancellationToken);

    internal override bool Set(TKey key, TValue value, bool replaces)
    {
        ReadOnlySpan<byte> keyBytes = Limited(Encode(ref key), KeyBytesMax, nameof(key)),
            valueBytes = Limited(_values.Encode(ref value), ValueBytesMax, nameof(value));
        uint tag = _keys.TagOf(key, keyBytes);
        _keys.RequireFindable(keyBytes, tag);
        var finder = new Finder(this, key, keyBytes, Wanted.Nothing);
        if (!replaces || _keys.IsExact || _store.Header.Fields.KeyBytes > 0)
            return !_store.Set(tag, ref finder, keyBytes, valueBytes, replaces);
        // As in Dictionary, an entry keeps its key when an equal one replaces its value.
        lock (Lock)
        {
            TKey stored = TryGetKey(key, out TKey other) ? other : key;
            return !_store.Set(tag, ref finder, _keys.Codec.Encode(ref stored), valueBytes, replaces);
        }
    }

    /// <summary>Finds the stored key that equals one.</summary>
    internal bool TryGetKey(TKey key, out TKey stored)
    {
        ReadOnlySpan<byte> bytes = Encode(ref key);
        var finder = new Finder(this, key, bytes, Wanted.Key);
        var fetch = new Fetch(waits: true);
        bool found = _store.Find(_keys.TagOf(key, bytes), ref finder, ref fetch) == true;
        stored = finder.Key;
        return found;
    }

    /// <summary>The stored form of a key's value; null if there is none.</summary>
    internal byte[]? GetStored(TKey key)
    {
        ReadOnlySpan<byte> bytes = Encode(ref key);
        var finder = new Finder(this, key, bytes, Wanted.Stored);
        var fetch = new Fetch(waits: true);
        return _store.Find(_keys.TagOf(key, bytes), ref finder, ref fetch) == true ? finder.Stored : null;
    }

    internal override bool Remove(TKey key)
    {
        ReadOnlySpan<byte> bytes = Encode(ref key);
        var finder = new Finder(this, key, bytes, Wanted.Nothing);
        return _store.Remove(_keys.TagOf(key, bytes), ref finder);
    }

    internal override void Clear() => _store.Clear();

    internal override IEnumerable<KeyValuePair<TKey, TValue>> Entries()
    {
        object generation = _store.Generation;
        var collector = new Collector(this, []);
        foreach (uint tag in _store.Tags())
        {
            var fetch = new Fetch(waits: true);
            _store.Find(tag, ref collector, ref fetch);
            foreach (KeyValuePair<TKey, TValue> entry in collector.Entries)
            {
                CheckGeneration(generation);
                yield return entry;
            }
        }
        CheckGeneration(generation);
    }

    private static ReadOnlySpan<byte> Limited(ReadOnlySpan<byte> bytes, int most, string name) =>
        bytes.Length - 1 <= most
            ? bytes
            : throw new ArgumentException(
                $"The {name} has {bytes.Length - 1} bytes, and at most {most} can be stored.",
                name
            );

    private void CheckGeneration(object generation)
    {
        if (generation != _store.Generation)
            throw new InvalidOperationException(
                "The dictionary has moved on to a later flush of its writer during the enumeration. Enumerate it again."
            );
    }

    private ReadOnlySpan<byte> Encode(ref TKey key) =>
        _refusal is null ? _keys.Encode(ref key) : throw new InvalidDataException(_refusal);

    private enum Wanted
    {
        Nothing,
        Key,
        Value,
        Stored,
    }

    private ref struct Finder(HashTable<TKey, TValue> table, TKey sought, ReadOnlySpan<byte> bytes, Wanted wanted)
        : IEntryVisitor
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;

        internal TKey Key { get; private set; } = sought;

        internal TValue Value { get; private set; } = default!;

        internal byte[]? Stored { get; private set; }

        public readonly void Begin() { }

        public bool Visit(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> value)
        {
            if (!table._keys.Matches(Key, _bytes, key))
                return false;
            if (wanted == Wanted.Value)
                Value = table._values.Decode(value);
            else if (wanted == Wanted.Stored)
                Stored = value.ToArray();
            else if (wanted == Wanted.Key)
                Key = table._keys.Codec.Decode(key);
            return true;
        }
    }

    private readonly record struct Collector(HashTable<TKey, TValue> Table, List<KeyValuePair<TKey, TValue>> Entries)
        : IEntryVisitor
    {
        public void Begin() => Entries.Clear();

        public bool Visit(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> value)
        {
            Entries.Add(new(Table._keys.Codec.Decode(key), Table._values.Decode(value)));
            return false;
        }
    }
}
