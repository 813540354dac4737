namespace Rum.Collections;

/// <summary>What a <see cref="RumDictionary{TKey, TValue}"/> needs of a stored format. Any thread.</summary>
internal abstract class Table<TKey, TValue>
{
    /// <summary>Makes several calls one atomic change.</summary>
    internal abstract Lock Lock { get; }

    internal abstract long Count { get; }

    internal abstract long Capacity { get; }

    /// <summary>Null: the lookup does not wait, and <paramref name="fetch"/> names an absent page.</summary>
    internal abstract bool? TryGet(TKey key, out TValue value, ref Fetch fetch);

    /// <summary>Waits until pages that <see cref="TryGet"/> has named have been resident.</summary>
    internal abstract ValueTask FetchAsync(IEnumerable<int> pages, CancellationToken cancellationToken);

    /// <summary>Returns whether the key is new.</summary>
    internal abstract bool Set(TKey key, TValue value, bool replaces);

    internal abstract bool Remove(TKey key);

    internal abstract void Clear();

    internal abstract IEnumerable<KeyValuePair<TKey, TValue>> Entries();
}
