namespace Rum;

/// <summary>
/// How a <see cref="RumDictionary{TKey, TValue}"/> compares and serializes. Every opener needs the same.
/// </summary>
public sealed record RumDictionaryOptions<TKey>
{
    /// <summary>
    /// Compares keys. Its hash codes must be the same in every process, which those of <see cref="string"/> and
    /// <see cref="HashCode"/> are not; <see cref="StringComparer.OrdinalIgnoreCase"/> may be used all the same.
    /// </summary>
    public IEqualityComparer<TKey>? Comparer { get; init; }

    /// <summary>For keys and values that are neither unmanaged, strings nor byte arrays. Default: JSON.</summary>
    public IRumSerializer? Serializer { get; init; }

    /// <summary>Opens a dictionary although its object types or struct fields were renamed.</summary>
    public bool AllowRenamedTypes { get; init; }

    /// <summary>
    /// Opens a dictionary although a changed key type or comparer would not find its keys, so that its entries can be
    /// enumerated and copied. Lookups and changes then throw <see cref="InvalidDataException"/>.
    /// </summary>
    public bool AllowChangedKeys { get; init; }
}
