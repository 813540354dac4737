using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Rum;

/// <summary>Serializes with System.Text.Json.</summary>
/// <param name="options">With a type info resolver, such as the options of a <c>JsonSerializerContext</c>.</param>
public sealed class RumJsonSerializer(JsonSerializerOptions options) : IRumSerializer
{
    internal static RumJsonSerializer Default => field ??= new(ByReflection());

    /// <inheritdoc/>
    public byte[] Serialize<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, InfoOf<T>());

    /// <inheritdoc/>
    public T Deserialize<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize(bytes, InfoOf<T>())!;

    // Without their fields, all tuples would be the same.
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Reflection is off in a trimmed program.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The same.")]
    private static JsonSerializerOptions ByReflection() =>
        JsonSerializer.IsReflectionEnabledByDefault
            ? new() { IncludeFields = true, TypeInfoResolver = new DefaultJsonTypeInfoResolver() }
            : throw new NotSupportedException(
                "A trimmed program cannot serialize by reflection. Set RumDictionaryOptions.Serializer, for example to "
                    + "a RumJsonSerializer with the options of a JsonSerializerContext."
            );

    private JsonTypeInfo<T> InfoOf<T>()
    {
        options.MakeReadOnly();
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }
}
