using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Rum.Core.Serialization;

namespace Rum.Collections;

/// <summary>Hashes of an unmanaged type's fields, which a dictionary stores. All zeros: unknown.</summary>
/// <param name="Types">Of their types, order and packing.</param>
/// <param name="Names">Of the same with their names, which tell two fields of one type apart.</param>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Does not run in a trimmed program.")]
internal readonly record struct StructLayoutId(uint Types, uint Names)
{
    // A trimmed program may not see all fields.
    internal static StructLayoutId Of<T>() =>
        RuntimeHelpers.IsReferenceOrContainsReferences<T>() || !JsonSerializer.IsReflectionEnabledByDefault
            ? default
            : new(Hash(Describe(typeof(T), withNames: false)), Hash(Describe(typeof(T), withNames: true)));

    /// <summary>Throws unless the type reads what was stored with this layout.</summary>
    internal void Require<T>(string dictionary, bool mayBeRenamed)
    {
        StructLayoutId own = Of<T>();
        if (this == default || own == default || own == this || mayBeRenamed && own.Types == Types)
            return;
        throw new InvalidDataException(
            $"{dictionary} was stored with other fields than those of {typeof(T).Name}. "
                + (own.Types == Types ? "If they were only renamed, set RumDictionaryOptions.AllowRenamedTypes. " : "")
                + "To change a struct, open the dictionary with the old one and copy its entries into a new dictionary."
        );
    }

    private static uint Hash(string text) => (uint)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));

    // A stored format. The private fields of a library's types may change with its version, so they do not count.
    private static string Describe(Type type, bool withNames)
    {
        if (type.IsEnum)
            return type.GetEnumUnderlyingType().Name;
        if (RoundTrip.IsOfLibrary(type))
            return $"{type.Name}<{string.Join(',', type.GenericTypeArguments.Select(it => Describe(it, withNames)))}>";
        IEnumerable<string> fields = type.GetFields(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic
            )
            .OrderBy(static field => field.MetadataToken)
            .Select(field =>
                $"{Describe(field.FieldType, withNames)} {(withNames ? RoundTrip.NameOf(field) : "")} "
                + field.GetCustomAttribute<FieldOffsetAttribute>()?.Value
            );
        StructLayoutAttribute layout = type.StructLayoutAttribute!;
        return $"{layout.Value} {layout.Pack} {RuntimeHelpers.SizeOf(type.TypeHandle)}({string.Join(',', fields)})";
    }
}
