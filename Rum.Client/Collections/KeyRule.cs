using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text.Json;
using Rum.Core.Ring;

namespace Rum.Collections;

/// <summary>How a dictionary hashes and compares its keys, the same in every process.</summary>
internal sealed class KeyRule<TKey>(DictionaryHeader header, RumDictionaryOptions<TKey> options)
{
    private readonly long _seed = header.Fields.Seed;
    private readonly byte[] _plan = header.KeyPlan;
    private readonly KeyComparison _comparison = header.Fields.Comparison;
    private readonly IEqualityComparer<TKey>? _comparer = options.Comparer;
    private readonly RumJsonSerializer? _json = JsonOf(options);

    internal ValueCodec<TKey> Codec { get; } = new(options.Serializer);

    /// <summary>Whether equal keys have the same stored form.</summary>
    internal bool IsExact => _comparison == KeyComparison.Default && _plan.Length == 0 && _json is null;

    internal static KeyComparison ComparisonOf(IEqualityComparer<TKey>? comparer)
    {
        if (comparer is null || ReferenceEquals(comparer, EqualityComparer<TKey>.Default))
            return KeyComparison.Default;
        var strings = comparer as IEqualityComparer<string?>;
        if (typeof(TKey) == typeof(string) && StringComparer.IsWellKnownOrdinalComparer(strings, out bool ignoresCase))
            return ignoresCase ? KeyComparison.IgnoreCase : KeyComparison.Default;
        return StringComparer.IsWellKnownCultureAwareComparer(strings, out _, out _)
            ? throw new ArgumentException(
                "A culture's hash codes differ between processes. Use StringComparer.Ordinal or OrdinalIgnoreCase.",
                nameof(comparer)
            )
            : KeyComparison.Comparer;
    }

    /// <summary>The comparison of a new dictionary.</summary>
    internal static KeyComparison Choose(RumDictionaryOptions<TKey> options) =>
        JsonOf(options) is null ? ComparisonOf(options.Comparer) : KeyComparison.JsonState;

    /// <summary>Throws unless equal keys can be recognized.</summary>
    internal static void Require(RumDictionaryOptions<TKey> options, uint shape)
    {
        if (ComparisonOf(options.Comparer) != KeyComparison.Default)
            return;
        if (ValueCodec<TKey>.IsSerialized)
            KeyEquality.Require(typeof(TKey), JsonOf(options) is not null);
        // Dictionaries from before 0.5 were made to ignore a struct's Equals.
        else if (ValueCodec<TKey>.FixedBytes > 0 && shape != KeyShape.Unrecorded)
            KeyEquality.Require(typeof(TKey), KeyPlan.Sees<TKey>());
    }

    /// <summary>The stored form. Throws if a key with an equality differs from what that yields.</summary>
    internal ReadOnlySpan<byte> Encode(ref TKey key)
    {
        ReadOnlySpan<byte> bytes = Codec.Encode(ref key);
        if (ValueCodec<TKey>.FixedBytes == 0 && ValueCodec<TKey>.IsSerialized)
            RequireStorable(key, bytes);
        return bytes;
    }

    /// <summary>The upper half of the hash, and never 0. <paramref name="bytes"/> is the key's stored form.</summary>
    internal uint TagOf(TKey key, ReadOnlySpan<byte> bytes)
    {
        if (_comparison == KeyComparison.IgnoreCase)
            bytes = MemoryMarshal.AsBytes(((string)(object)key!).ToUpperInvariant().AsSpan());
        else if (_json is not null)
            bytes = ComparedJson(key);
        ulong hash =
            _comparison == KeyComparison.Comparer ? StableHash.Mix((ulong)_seed, (uint)_comparer!.GetHashCode(key!))
            : _plan.Length > 0 ? XxHash3.HashToUInt64(Canonical(ref key), _seed)
            : XxHash3.HashToUInt64(bytes, _seed);
        return Math.Max((uint)(hash >> 32), 1);
    }

    internal bool Matches(TKey key, ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> stored)
    {
        if (IsExact)
            return bytes.SequenceEqual(stored);
        TKey other = Codec.Decode(stored);
        if (_json is not null)
            return bytes.SequenceEqual(stored) || ComparedJson(key).AsSpan().SequenceEqual(ComparedJson(other));
        return _plan.Length > 0
            ? Canonical(ref key).SequenceEqual(Canonical(ref other))
            : _comparer!.Equals(key, other);
    }

    /// <summary>Throws if a key with this stored form and tag would not be found again.</summary>
    internal void RequireFindable(ReadOnlySpan<byte> bytes, uint tag)
    {
        if (!ValueCodec<TKey>.IsSerialized || _comparison == KeyComparison.Comparer)
            return;
        if (!Finds(bytes, tag))
            throw new ArgumentException(
                $"A key of {typeof(TKey).Name} is serialized differently each time, so it could not be found again. "
                    + "Create the dictionary with RumDictionaryOptions.Comparer."
            );
    }

    /// <summary>Whether the key with this stored form still has this tag.</summary>
    internal bool Finds(ReadOnlySpan<byte> stored, uint tag)
    {
        try
        {
            TKey key = Codec.Decode(stored);
            return TagOf(key, _json is null ? Codec.Encode(ref key) : stored) == tag;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    // Null unless keys are compared by their canonical JSON.
    private static RumJsonSerializer? JsonOf(RumDictionaryOptions<TKey> options) =>
        ValueCodec<TKey>.IsSerialized && ComparisonOf(options.Comparer) == KeyComparison.Default
            ? (options.Serializer ?? RumJsonSerializer.Default) as RumJsonSerializer
            : null;

    private void RequireStorable(TKey key, ReadOnlySpan<byte> bytes)
    {
        if (_comparison != KeyComparison.Comparer && key is not IEquatable<TKey>)
            return;
        if (!(_comparer ?? EqualityComparer<TKey>.Default).Equals(key, Codec.Decode(bytes)))
            throw new ArgumentException(
                $"A key of {typeof(TKey).Name} does not equal itself after serialization, so different keys could "
                    + "collide. Set RumDictionaryOptions.Serializer or Comparer.",
                nameof(key)
            );
    }

    private byte[] ComparedJson(TKey key) =>
        _comparison == KeyComparison.JsonState ? _json!.StateOf(key) : _json!.Canonical(key);

    private Span<byte> Canonical(ref TKey copy)
    {
        Span<byte> bytes = ValueCodec<TKey>.BytesOf(ref copy);
        KeyPlan.Apply(_plan, bytes);
        return bytes;
    }
}
