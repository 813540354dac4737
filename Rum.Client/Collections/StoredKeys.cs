namespace Rum.Collections;

/// <summary>Checks whether an opener's key type and comparer find the keys that a dictionary has. Blocks.</summary>
internal static class StoredKeys<TKey>
{
    /// <summary>Null if they do.</summary>
    internal static string? FindProblem(
        HashStore store,
        KeyRule<TKey> keys,
        RumDictionaryOptions<TKey> options,
        string title
    )
    {
        bool hasComparer = store.Header.Fields.Comparison == KeyComparison.Comparer;
        if ((!hasComparer && !ValueCodec<TKey>.IsSerialized) || AreFound(store, keys, options))
            return null;
        return (
                hasComparer
                    ? $"The comparer's hash codes are not those with which the dictionary in {title} was written. "
                        + "They must be the same in every process, which those of string and HashCode are not."
                    : $"The dictionary in {title} has keys that {typeof(TKey).Name} would not find, because its "
                        + "members or their serialization have changed."
            )
            + " To change the keys, open it with RumDictionaryOptions.AllowChangedKeys, and copy its entries into "
            + "a new dictionary.";
    }

    private static bool AreFound(HashStore store, KeyRule<TKey> keys, RumDictionaryOptions<TKey> options)
    {
        long left = KeyShape.KeysToCheck(store.Header.KeyShape, options);
        foreach (uint tag in store.Tags())
        {
            var stray = new StrayFinder(keys, tag);
            var fetch = new Fetch(waits: true);
            if (store.Find(tag, ref stray, ref fetch) == true)
                return false;
            if (--left == 0)
                break;
        }
        return true;
    }

    // Stops at an entry whose key now has another tag.
    private readonly struct StrayFinder(KeyRule<TKey> keys, uint tag) : IEntryVisitor
    {
        public void Begin() { }

        public bool Visit(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> value) => !keys.Finds(key, tag);
    }
}
