using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Rum.Collections;

/// <summary>
/// Finds state that serialization has lost, by comparing an object with its deserialized copy: a program's types field
/// by field, and those of libraries by what they show. Grain storage compiles this file too.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Members that were trimmed are not compared.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The same.")]
internal sealed class RoundTrip
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, Shape> Shapes = new();

    private readonly HashSet<object> _entered = new(ReferenceEqualityComparer.Instance);

    /// <summary>The path of a member that differs, such as <c>Order.Lines[2].Price</c>; null if none does.</summary>
    internal static string? FindLoss(object? original, object? copy) =>
        new RoundTrip().Compare(original, copy) is { } path ? original?.GetType().Name + path : null;

    /// <summary>The fields that a program's types declare, except delegates and ignored ones.</summary>
    internal static FieldInfo[] StateOf(Type type) => ShapeOf(type).Fields;

    /// <summary>The name of a field, or of the property or parameter that it backs.</summary>
    internal static string NameOf(FieldInfo field) =>
        field.Name is ['<', .. var rest] ? rest[..rest.IndexOf('>', StringComparison.Ordinal)] : field.Name;

    internal static bool IsOfLibrary(Type type) =>
        type.IsArray
        || type.BaseType is null
        || (type.Name.StartsWith('<') && type.IsAssignableTo(typeof(IEnumerable)))
        || (
            type.Namespace?.Split('.')[0] is "System" or "Orleans" or "OrleansCodeGen" or "Newtonsoft"
            && !type.IsAssignableTo(typeof(ITuple))
            && type.Name != typeof(KeyValuePair<,>).Name
        );

    private static Shape ShapeOf(Type type) => Shapes.GetOrAdd(type, static type =>
        {
            List<FieldInfo> fields = [];
            Type library = type;
            for (; !IsOfLibrary(library); library = library.BaseType!)
                fields.AddRange(library.GetFields(Declared).Where(IsState));
            return new([.. fields], library, library.GetProperty("Comparer"));
        });

    private static bool IsState(FieldInfo field) =>
        !field.FieldType.IsAssignableTo(typeof(Delegate))
        && !IsIgnored(field)
        && !(field.DeclaringType!.GetProperty(NameOf(field), Declared) is { } property && IsIgnored(property));

    private static bool IsIgnored(MemberInfo member) =>
        member.CustomAttributes.Any(static it =>
            it.AttributeType.Name is "JsonIgnoreAttribute" or "NonSerializedAttribute" or "IgnoreDataMemberAttribute"
        );

    private static bool IsOrdinal(object? comparer) =>
        comparer is null
        || comparer == EqualityComparer<string>.Default
        || comparer == StringComparer.Ordinal
        || comparer.GetType().Namespace == typeof(List<>).Namespace;

    private string? Compare(object? original, object? copy)
    {
        if (original is null || copy is null)
            return original == copy ? null : "";
        Type type = original.GetType();
        if (type.IsPrimitive || original is string or Enum)
            return original.Equals(copy) ? null : "";
        Shape shape = ShapeOf(type);
        // A member that is declared as an interface may come back as another collection.
        if (type != copy.GetType() && !(shape.Library == type && original is IEnumerable && copy is IEnumerable))
            return "";
        if (!type.IsValueType && !_entered.Add(original))
            return null;
        RuntimeHelpers.EnsureSufficientExecutionStack();
        foreach (FieldInfo field in shape.Fields)
            if (Compare(field.GetValue(original), field.GetValue(copy)) is { } path)
                return $".{NameOf(field)}{path}";
        if (shape.Library == typeof(object) || shape.Library == typeof(ValueType))
            return null;
        return (original, copy) switch
        {
            (byte[] a, byte[] b) => a.AsSpan().SequenceEqual(b) ? null : "",
            (JsonElement a, JsonElement b) => JsonElement.DeepEquals(a, b) ? null : "",
            (JsonNode a, JsonNode b) => JsonNode.DeepEquals(a, b) ? null : "",
            (IEnumerable a, IEnumerable b) => CompareCollections(a, b, shape),
            // Some types, such as StringBuilder, compare only references.
            _ => original.Equals(copy) || (original is not IComparable && $"{original}" == $"{copy}") ? null : "",
        };
    }

    private string? CompareCollections(IEnumerable original, IEnumerable copy, Shape shape)
    {
        if (original.Equals(copy))
            return null;
        object? comparer = shape.Comparer?.GetValue(original),
            copied = ShapeOf(copy.GetType()).Comparer?.GetValue(copy);
        if (!(IsOrdinal(comparer) && IsOrdinal(copied)) && comparer?.GetType() != copied?.GetType())
            return ".Comparer";
        object?[] items = [.. original.Cast<object?>()],
            copies = [.. copy.Cast<object?>()];
        if (items.Length != copies.Length)
            return ".Count";
        // Concurrent and immutable hash tables may come back in another order.
        if (original is IDictionary from && copy is IDictionary to && from.Keys.Cast<object>().All(to.Contains))
            (items, copies) = ([.. from.Values.Cast<object?>()], [.. from.Keys.Cast<object>().Select(key => to[key])]);
        else if (original is not IList && IsUnordered(shape.Library) && items.ToHashSet().SetEquals(copies))
            copies = [.. items.Select(Within(copies.ToHashSet()))];
        for (int i = 0; i < items.Length; i++)
            if (Compare(items[i], copies[i]) is { } path)
                return $"[{i}]{path}";
        return null;

        static bool IsUnordered(Type type) =>
            type.Name == typeof(ConcurrentBag<>).Name || type.Name.Contains("Set", StringComparison.Ordinal);

        static Func<object?, object?> Within(HashSet<object?> set) =>
            item => set.TryGetValue(item, out object? equal) ? equal : null;
    }

    /// <param name="Fields">See <see cref="StateOf"/>.</param>
    /// <param name="Library">The type itself or its first base that a library declares.</param>
    /// <param name="Comparer">Of a dictionary or set.</param>
    private sealed record Shape(FieldInfo[] Fields, Type Library, PropertyInfo? Comparer);
}
