using System.Diagnostics.CodeAnalysis;
using Rum.Collections;

namespace Rum;

// The atomic operations of ConcurrentDictionary. As there, factories run outside the lock and may run in vain.
public sealed partial class RumDictionary<TKey, TValue>
{
    /// <summary>Removes an entry and returns its value.</summary>
    public bool TryRemove(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        lock (Writable.Lock)
            return TryGetValue(key, out value) && Remove(key);
    }

    /// <summary>Removes an entry if it has this value, compared as by <see cref="TryUpdate"/>.</summary>
    public bool TryRemove(KeyValuePair<TKey, TValue> item)
    {
        lock (Writable.Lock)
            return Has(item.Key, item.Value) && Remove(item.Key);
    }

    /// <summary>
    /// Replaces a value if it equals <paramref name="comparisonValue"/>, or has the same state.
    /// </summary>
    public bool TryUpdate(TKey key, TValue newValue, TValue comparisonValue)
    {
        lock (Writable.Lock)
            return Has(key, comparisonValue) && !_table.Set(key, newValue, replaces: true);
    }

    /// <summary>The key's value, which is added if there is none.</summary>
    public TValue GetOrAdd(TKey key, TValue value) => GetOrAdd(key, static (_, given) => given, value);

    /// <summary>The key's value, which is made and added if there is none.</summary>
    public TValue GetOrAdd(TKey key, Func<TKey, TValue> valueFactory)
    {
        ArgumentNullException.ThrowIfNull(valueFactory);
        return GetOrAdd(key, static (key, factory) => factory(key), valueFactory);
    }

    /// <summary>The same, with an argument for the factory.</summary>
    public TValue GetOrAdd<TArg>(TKey key, Func<TKey, TArg, TValue> valueFactory, TArg factoryArgument)
    {
        ArgumentNullException.ThrowIfNull(valueFactory);
        if (TryGetValue(key, out TValue? found))
            return found;
        TValue made = valueFactory(key, factoryArgument);
        lock (Writable.Lock)
            return TryAdd(key, made) ? made : this[key];
    }

    /// <summary>
    /// Adds a value, or replaces the key's value with one that is made from it. Returns the new value.
    /// </summary>
    public TValue AddOrUpdate(TKey key, TValue addValue, Func<TKey, TValue, TValue> updateValueFactory)
    {
        ArgumentNullException.ThrowIfNull(updateValueFactory);
        return AddOrUpdate(
            key,
            static (_, given) => given.Value,
            static (key, old, given) => given.Update(key, old),
            (Value: addValue, Update: updateValueFactory)
        );
    }

    /// <summary>The same, with a factory for the value that is added.</summary>
    public TValue AddOrUpdate(
        TKey key,
        Func<TKey, TValue> addValueFactory,
        Func<TKey, TValue, TValue> updateValueFactory
    )
    {
        ArgumentNullException.ThrowIfNull(addValueFactory);
        ArgumentNullException.ThrowIfNull(updateValueFactory);
        return AddOrUpdate(
            key,
            static (key, given) => given.Add(key),
            static (key, old, given) => given.Update(key, old),
            (Add: addValueFactory, Update: updateValueFactory)
        );
    }

    /// <summary>The same, with an argument for the factories.</summary>
    public TValue AddOrUpdate<TArg>(
        TKey key,
        Func<TKey, TArg, TValue> addValueFactory,
        Func<TKey, TValue, TArg, TValue> updateValueFactory,
        TArg factoryArgument
    )
    {
        ArgumentNullException.ThrowIfNull(addValueFactory);
        ArgumentNullException.ThrowIfNull(updateValueFactory);
        while (true)
        {
            bool exists = TryRead(key, out TValue old, out byte[]? stored);
            TValue made = exists
                ? updateValueFactory(key, old, factoryArgument)
                : addValueFactory(key, factoryArgument);
            if (
                !exists ? TryAdd(key, made)
                : stored is null ? TryUpdate(key, made, old)
                : TryReplace(key, made, stored)
            )
                return made;
        }
    }

    // A factory may change the object that it is given, so only the stored form shows another thread's change. That
    // form is null for an unmanaged value, as all of format 1 are.
    private bool TryRead(TKey key, out TValue value, out byte[]? stored)
    {
        stored = null;
        if (ValueCodec<TValue>.FixedBytes > 0)
            return TryGetValue(key, out value!);
        stored = GetStored(key);
        value = _values.Decode(stored);
        return stored is not null;
    }

    private bool TryReplace(TKey key, TValue value, byte[] expected)
    {
        lock (Writable.Lock)
            return GetStored(key) is { } stored
                && stored.AsSpan().SequenceEqual(expected)
                && !_table.Set(key, value, replaces: true);
    }

    private byte[]? GetStored(TKey key) => ((HashTable<TKey, TValue>)Writable).GetStored(NotNull(key));

    private bool Has(TKey key, TValue expected) =>
        TryGetValue(key, out TValue? found)
        && (EqualityComparer<TValue>.Default.Equals(found, expected) || _values.HaveSameState(found, expected));
}
