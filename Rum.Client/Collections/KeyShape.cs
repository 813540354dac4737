using System.IO.Hashing;
using System.Text;
using System.Text.Json.Serialization.Metadata;

namespace Rum.Collections;

/// <summary>
/// A hash of the JSON members of a key type, which a dictionary stores. It only decides how many stored keys an opener
/// checks: a change of a nested type may affect just one of them.
/// </summary>
internal static class KeyShape
{
    /// <summary>In the header of a dictionary from before 0.5.</summary>
    internal const uint Unrecorded = 0;

    // The keys are not JSON.
    private const uint Opaque = 1;

    private const int KeysOfSameShape = 8;

    internal static uint Of<TKey>(RumDictionaryOptions<TKey> options)
    {
        if (!ValueCodec<TKey>.IsSerialized)
            return Opaque;
        return (options.Serializer ?? RumJsonSerializer.Default) is RumJsonSerializer json
            ? Math.Max((uint)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(Describe(json.InfoOf<TKey>(), []))), 2)
            : Opaque;
    }

    /// <summary>How many keys show whether those of a stored shape can be found with these options.</summary>
    internal static long KeysToCheck<TKey>(uint stored, RumDictionaryOptions<TKey> options) =>
        !ValueCodec<TKey>.IsSerialized || (stored != Opaque && stored == Of(options)) ? KeysOfSameShape : long.MaxValue;

    // A stored format. The names of a program's types and the order of members do not count.
    private static string Describe(JsonTypeInfo type, List<Type> seen)
    {
        if (seen.IndexOf(type.Type) is >= 0 and int number)
            return $"#{number}";
        seen.Add(type.Type);
        if (Nullable.GetUnderlyingType(type.Type) is { } underlying)
            return Part(underlying);
        if (type.Kind == JsonTypeInfoKind.None)
            return type.Type.IsEnum ? string.Join('|', Enum.GetNames(type.Type)) : type.Type.Name;
        IEnumerable<string> members = type
            .Properties.Where(static it => it.Get is not null)
            .OrderBy(static it => it.Name, StringComparer.Ordinal)
            .Select(it => $"{it.Name}{(it.Set is null ? "=" : ":")}{Part(it.PropertyType)}");
        IEnumerable<string> derived = (type.PolymorphismOptions?.DerivedTypes ?? []).Select(it =>
            $"{it.TypeDiscriminator}>{Part(it.DerivedType)}"
        );
        string items = type.ElementType is null
            ? ""
            : $"{type.Type.Name}[{Part(type.KeyType)},{Part(type.ElementType)}]";
        return $"{items}{{{string.Join(',', members.Concat(derived))}}}";

        string Part(Type? part) =>
            part is not null && type.Options.TryGetTypeInfo(part, out JsonTypeInfo? info) ? Describe(info, seen) : "";
    }
}
