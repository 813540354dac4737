using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Rum.Collections;

namespace Rum;

/// <summary>
/// A hash table in a segment, which outlives the program if the segment is named. Any number of threads may read and
/// write, as with <c>ConcurrentDictionary</c>. Each flush is atomic: after a kill the dictionary opens as of the last
/// one, and so do readers in other processes. A call blocks its thread while a page is absent, and lets the garbage
/// collector run on.
/// </summary>
/// <typeparam name="TKey">
/// Unmanaged keys are compared field by field, as the default equality of a struct does; an <c>Equals</c> of one's own
/// needs a comparer. Strings are compared ordinally, and byte arrays and other objects by their contents.
/// </typeparam>
/// <typeparam name="TValue">Values are copies, so changing an object does not change the dictionary.</typeparam>
public sealed partial class RumDictionary<TKey, TValue> : IReadOnlyDictionary<TKey, TValue>, IAsyncDisposable
{
    private readonly RumSegment _segment;
    private readonly bool _ownsSegment;
    private readonly Table<TKey, TValue> _table;
    private readonly ValueCodec<TValue> _values;

    private RumDictionary(
        RumSegment segment,
        bool ownsSegment,
        RumDictionaryOptions<TKey> options,
        DictionaryHeader? fresh = null
    )
    {
        (_segment, _ownsSegment, _values) = (segment, ownsSegment, new(options.Serializer));
        _table = TableOpener<TKey, TValue>.Open(segment, options, fresh);
    }

    /// <summary>Entries.</summary>
    public long Count => _table.Count;

    /// <summary>The keys of <see cref="Entries"/>.</summary>
    public IEnumerable<TKey> Keys => Entries().Select(static entry => entry.Key);

    /// <summary>The values of <see cref="Entries"/>.</summary>
    public IEnumerable<TValue> Values => Entries().Select(static entry => entry.Value);

    int IReadOnlyCollection<KeyValuePair<TKey, TValue>>.Count => checked((int)Count);

    /// <summary>About how many entries fit before it grows.</summary>
    public long Capacity => _table.Capacity;

    /// <summary>
    /// Whether RUM 0.1 stored it. It then compares keys by their bytes, and its flushes are not atomic.
    /// </summary>
    public bool NeedsMigration => _table is FirstFormatTable<TKey, TValue>;

    private Table<TKey, TValue> Writable
    {
        get
        {
            _segment.CheckOpen();
            _segment.CheckWritable();
            return _table;
        }
    }

    /// <summary>
    /// Reads or sets the value of a key; reading an absent one throws <see cref="KeyNotFoundException"/>.
    /// </summary>
    public TValue this[TKey key]
    {
        get =>
            TryGetValue(key, out TValue? value)
                ? value
                : throw new KeyNotFoundException($"The key {key} is not in the dictionary.");
        set => Writable.Set(NotNull(key), value, replaces: true);
    }

    /// <summary>Adds an entry, or changes nothing and returns false when the key is there.</summary>
    public bool TryAdd(TKey key, TValue value) => Writable.Set(NotNull(key), value, replaces: false);

    /// <summary>Adds an entry; throws <see cref="ArgumentException"/> when the key is there.</summary>
    public void Add(TKey key, TValue value)
    {
        if (!TryAdd(key, value))
            throw new ArgumentException($"The key {key} is already in the dictionary.", nameof(key));
    }

    /// <summary>Whether the key is there.</summary>
    public bool ContainsKey(TKey key) => TryGetValue(key, out _);

    /// <summary>The value of a key.</summary>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        _segment.CheckOpen();
        var fetch = new Fetch(waits: true);
        return _table.TryGet(NotNull(key), out value, ref fetch) == true;
    }

    /// <summary>Removes an entry. False: it wasn't there.</summary>
    public bool Remove(TKey key) => Writable.Remove(NotNull(key));

    /// <summary>Removes all entries. The segment keeps its length.</summary>
    public void Clear() => Writable.Clear();

    /// <summary>
    /// The entries, in no particular order. Those that are neither added nor removed meanwhile appear once. A reader in
    /// another process gets <see cref="InvalidOperationException"/> if it has to move on to a later flush.
    /// </summary>
    public IEnumerable<KeyValuePair<TKey, TValue>> Entries()
    {
        _segment.CheckOpen();
        return _table.Entries();
    }

    /// <inheritdoc cref="Entries"/>
    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator() => Entries().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns when all changes made before the call are on the silos.</summary>
    public ValueTask FlushAsync(CancellationToken cancellationToken = default) =>
        _segment.FlushAsync(cancellationToken);

    /// <summary>
    /// For readers: moves on to the writer's last flush. A reader also does so by itself when the writer has reused a
    /// page that it needs.
    /// </summary>
    public ValueTask RefreshAsync(CancellationToken cancellationToken = default) =>
        _segment.RefreshAsync(cancellationToken);

    /// <summary>Flushes and disposes the segment, unless it was given to <see cref="Open(RumSegment)"/>.</summary>
    public ValueTask DisposeAsync() => _ownsSegment ? _segment.DisposeAsync() : default;

    private static TKey NotNull(TKey key) =>
        ValueCodec<TKey>.FixedBytes == 0 && key is null ? throw new ArgumentNullException(nameof(key)) : key;
}
