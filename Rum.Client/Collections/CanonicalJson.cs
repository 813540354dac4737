using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Rum.Core.Serialization;

namespace Rum.Collections;

/// <summary>JSON for hashing and comparing keys: values that .NET calls equal are written alike.</summary>
internal static class CanonicalJson
{
    internal static JsonSerializerOptions Derive(JsonSerializerOptions stored)
    {
        var options = new JsonSerializerOptions(stored);
        options.Converters.Insert(0, new Writer<decimal>(KeyPlan.WithoutTrailingZeros));
        options.Converters.Insert(0, new Writer<double>(static it => it == 0 ? 0 : it));
        options.Converters.Insert(0, new Writer<float>(static it => it == 0 ? 0 : it));
        options.Converters.Insert(0, new Writer<Half>(static it => it == Half.Zero ? Half.Zero : it));
        options.Converters.Insert(0, new Writer<DateTime>(static it => new(it.Ticks), "O"));
        options.Converters.Insert(0, new Writer<DateTimeOffset>(static it => it.ToUniversalTime(), "O"));
        return options;
    }

    /// <summary>Whether equal values of a type can differ in their other stored forms.</summary>
    internal static bool Covers(Type type) =>
        type == typeof(decimal)
        || type == typeof(double)
        || type == typeof(float)
        || type == typeof(Half)
        || type == typeof(DateTime)
        || type == typeof(DateTimeOffset);

    /// <summary>
    /// The part of such JSON that is an object's state: without computed properties, and with members, sets and
    /// dictionaries in a fixed order. Its hash is stored.
    /// </summary>
    internal static string StateOf(JsonElement json, JsonTypeInfo? type)
    {
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            return json.GetRawText();
        if (type is not null && Nullable.GetUnderlyingType(type.Type) is { } underlying)
            type = InfoOf(underlying);
        if (json.ValueKind == JsonValueKind.Array)
        {
            IEnumerable<string> items = json.EnumerateArray().Select(item => StateOf(item, InfoOf(type?.ElementType)));
            bool isSet = type is not null && RoundTrip.IsUnordered(type.Type);
            return $"[{string.Join(',', isSet ? items.Order(StringComparer.Ordinal) : items)}]";
        }
        IEnumerable<string> members =
            from member in json.EnumerateObject()
            let property = type?.Properties.FirstOrDefault(it => it.Name == member.Name)
            where property is null || IsRestored(property, type!)
            select $"{member.Name.Length}:{member.Name}="
                + StateOf(member.Value, InfoOf(property?.PropertyType ?? type?.ElementType));
        return $"{{{string.Join(',', members.Order(StringComparer.Ordinal))}}}";

        JsonTypeInfo? InfoOf(Type? part) =>
            part is not null && type!.Options.TryGetTypeInfo(part, out JsonTypeInfo? info) ? info : null;
    }

    // What a base type cannot set, a derived one may.
    private static bool IsRestored(JsonPropertyInfo property, JsonTypeInfo type) =>
        property.Set is not null
        || property.AssociatedParameter is not null
        || type.PolymorphismOptions is not null
        || (
            property.ObjectCreationHandling
            ?? type.PreferredPropertyObjectCreationHandling
            ?? type.Options.PreferredObjectCreationHandling
        ) == JsonObjectCreationHandling.Populate;

    private sealed class Writer<T>(Func<T, T> canonical, string? format = null) : JsonConverter<T>
        where T : IFormattable
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("The canonical form is never stored.");

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(canonical(value).ToString(format, CultureInfo.InvariantCulture));
    }
}
