using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Rum.Core.Serialization;

namespace Rum.Collections;

/// <summary>Refuses types of keys whose equal values could get different bytes.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Does not run in a trimmed program.")]
internal static class KeyEquality
{
    /// <param name="key">A type that has no comparer.</param>
    /// <param name="isCanonical">Whether keys are compared as <see cref="CanonicalJson"/> or by a plan.</param>
    internal static void Require(Type key, bool isCanonical)
    {
        // Trimming removes what tells a record's Equals from a handwritten one.
        if (JsonSerializer.IsReflectionEnabledByDefault && FindInexact(key, isCanonical, []) is { } part)
            throw new NotSupportedException(
                $"Equal keys of {key.Name} could be stored as different keys, because {part.Name} has an Equals of "
                    + "its own. Set RumDictionaryOptions.Comparer, with hash codes that are the same in every process, "
                    + "or use a record that compares its members."
            );
    }

    private static Type? FindInexact(Type type, bool isCanonical, HashSet<Type> seen)
    {
        if (!seen.Add(type))
            return null;
        if (CanonicalJson.Covers(type))
            return isCanonical ? null : type;
        if (Nullable.GetUnderlyingType(type) is { } underlying)
            return FindInexact(underlying, isCanonical, seen);
        if (RoundTrip.IsOfLibrary(type))
            return type == typeof(Uri) ? type : null;
        if (HasHandwrittenEquals(type))
            return type;
        return RoundTrip
            .StateOf(type)
            .Select(field => FindInexact(field.FieldType, isCanonical, seen))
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
