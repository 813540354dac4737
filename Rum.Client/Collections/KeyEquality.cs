using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Rum.Core.Serialization;

namespace Rum.Collections;

/// <summary>Refuses types of serialized keys whose equal values could get different bytes.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Does not run in a trimmed program.")]
internal static class KeyEquality
{
    /// <param name="key">A type that is serialized and has no comparer.</param>
    /// <param name="isJson">Whether keys are compared as <see cref="CanonicalJson"/>.</param>
    internal static void Require(Type key, bool isJson)
    {
        // Trimming removes what tells a record's Equals from a handwritten one.
        if (JsonSerializer.IsReflectionEnabledByDefault && FindInexact(key, isJson, []) is { } part)
            throw new NotSupportedException(
                $"Equal keys of {key.Name} could be stored as different keys, because {part.Name} has an Equals of "
                    + "its own. Set RumDictionaryOptions.Comparer, with hash codes that are the same in every process."
            );
    }

    private static Type? FindInexact(Type type, bool isJson, HashSet<Type> seen)
    {
        if (!seen.Add(type))
            return null;
        if (CanonicalJson.Covers(type))
            return isJson ? null : type;
        if (Nullable.GetUnderlyingType(type) is { } underlying)
            return FindInexact(underlying, isJson, seen);
        if (RoundTrip.IsOfLibrary(type))
            return type == typeof(Uri) ? type : null;
        if (HasHandwrittenEquals(type))
            return type;
        return RoundTrip
            .StateOf(type)
            .Select(field => FindInexact(field.FieldType, isJson, seen))
            .FirstOrDefault(static part => part is not null);
    }

    private static bool HasHandwrittenEquals(Type type) =>
        type.GetMethods()
            .Any(static method =>
                method is { Name: nameof(Equals), IsStatic: false, DeclaringType: { } owner }
                && owner.Namespace != nameof(System)
                && !method.IsDefined(typeof(CompilerGeneratedAttribute), false)
                && !owner.IsDefined(typeof(CompilerGeneratedAttribute), false)
            );
}
