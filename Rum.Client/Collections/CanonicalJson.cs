using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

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

    private sealed class Writer<T>(Func<T, T> canonical, string? format = null) : JsonConverter<T>
        where T : IFormattable
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("The canonical form is never stored.");

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(canonical(value).ToString(format, CultureInfo.InvariantCulture));
    }
}
