using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Rum.Collections;
using Rum.Core.Serialization;

namespace Rum;

/// <summary>Serializes with System.Text.Json, and refuses an object that would not come back as it is.</summary>
/// <param name="options">With a type info resolver, such as the options of a <c>JsonSerializerContext</c>.</param>
public sealed class RumJsonSerializer(JsonSerializerOptions options) : IRumSerializer
{
    internal static RumJsonSerializer Default => field ??= new(ByReflection());

    private JsonSerializerOptions CanonicalOptions => field ??= CanonicalJson.Derive(options);

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">Some of its state would be lost.</exception>
    public byte[] Serialize<T>(T value)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(value, InfoOf<T>(options));
        return RoundTrip.FindLoss(value, Deserialize<T>(json)) is not { } member
            ? json
            : throw new ArgumentException(
                $"JSON would not restore {member}. Make it serializable as its declared type, mark it [JsonIgnore], "
                    + "or set RumDictionaryOptions.Serializer.",
                nameof(value)
            );
    }

    /// <inheritdoc/>
    public T Deserialize<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize(bytes, InfoOf<T>(options))!;

    internal JsonTypeInfo InfoOf<T>() => InfoOf<T>(options);

    /// <summary>The same bytes for all keys whose members are equal.</summary>
    internal byte[] Canonical<T>(T key) => JsonSerializer.SerializeToUtf8Bytes(key, InfoOf<T>(CanonicalOptions));

    /// <summary>The same bytes for all objects whose state is equal.</summary>
    internal byte[] StateOf<T>(T value)
    {
        JsonTypeInfo<T> type = InfoOf<T>(CanonicalOptions);
        using JsonDocument json = JsonSerializer.SerializeToDocument(value, type);
        return Encoding.UTF8.GetBytes(CanonicalJson.StateOf(json.RootElement, type));
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Reflection is off in a trimmed program.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The same.")]
    private static JsonSerializerOptions ByReflection() =>
        JsonSerializer.IsReflectionEnabledByDefault
            ? new()
            {
                IncludeFields = true,
                NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
                TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { AddPrivateState } },
            }
            : throw new NotSupportedException(
                "A trimmed program cannot serialize by reflection. Set RumDictionaryOptions.Serializer, for example to "
                    + "a RumJsonSerializer with the options of a JsonSerializerContext."
            );

    [RequiresUnreferencedCode("Reflects on the fields of any type.")]
    [RequiresDynamicCode("Makes properties of any type.")]
    private static void AddPrivateState(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object)
            return;
        foreach (FieldInfo field in RoundTrip.StateOf(type.Type))
        {
            string name = RoundTrip.NameOf(field);
            JsonPropertyInfo? property = type.Properties.FirstOrDefault(it =>
                (it.AttributeProvider as MemberInfo)?.Name == name
            );
            if (property is null)
            {
                // A constructor's parameter must match one member only, and is matched regardless of case.
                while (type.Properties.Any(it => name.Equals(it.Name, StringComparison.OrdinalIgnoreCase)))
                    name = $"_{name}";
                property = type.CreateJsonPropertyInfo(field.FieldType, name);
                property.Get = field.GetValue;
                type.Properties.Add(property);
            }
            if (property.PropertyType == field.FieldType)
                property.Set ??= field.SetValue;
        }
    }

    private static JsonTypeInfo<T> InfoOf<T>(JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }
}
