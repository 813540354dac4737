using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum.Collections;

/// <summary>
/// Says for each byte of an unmanaged key what it is part of, so that keys which .NET calls equal can be given the same
/// bytes. A dictionary stores its plan, because a trimmed program may not see a struct's fields.
/// </summary>
internal static class KeyPlan
{
    private const int BytesMax = 2048;
    private const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private enum Part : byte
    {
        Plain,
        Padding,
        Half,
        Single,
        Double,
        Decimal,
        DateTime,
    }

    /// <summary>Whether a plan can tell the parts of a type apart.</summary>
    internal static bool Sees<T>() =>
        !RuntimeHelpers.IsReferenceOrContainsReferences<T>()
        && Unsafe.SizeOf<T>() <= BytesMax
        && !HidesBytes(typeof(T));

    /// <summary>Empty if every byte counts as it is.</summary>
    internal static byte[] Of<T>()
    {
        if (!Sees<T>())
            return [];
        byte[] plan = new byte[Unsafe.SizeOf<T>()];
        for (int i = 0; i < plan.Length; i++)
        {
            T probe = default!;
            Unsafe.Add(ref Unsafe.As<T, byte>(ref probe), i) = 1;
            // A byte that no visible field has may still count.
            plan[i] = (byte)(PartThatIsSet(probe) ?? (IsDefault(probe) ? Part.Padding : Part.Plain));
        }
        return plan.AsSpan().ContainsAnyExcept((byte)Part.Plain) ? plan : [];
    }

    /// <summary>Gives a key the bytes that all equal keys get.</summary>
    internal static void Apply(ReadOnlySpan<byte> plan, Span<byte> key)
    {
        for (int at = 0; at < plan.Length; )
        {
            Span<byte> rest = key[at..];
            at += (Part)plan[at] switch
            {
                Part.Padding => Replace<byte>(rest, static _ => 0),
                Part.Half => Replace<Half>(rest, static it => Half.IsNaN(it) ? Half.NaN
                    : it == Half.Zero ? Half.Zero
                    : it),
                Part.Single => Replace<float>(rest, static it => float.IsNaN(it) ? float.NaN
                    : it == 0 ? 0
                    : it),
                Part.Double => Replace<double>(rest, static it => double.IsNaN(it) ? double.NaN
                    : it == 0 ? 0
                    : it),
                Part.Decimal => Replace<decimal>(rest, WithoutTrailingZeros),
                Part.DateTime => Replace<DateTime>(rest, static it => new DateTime(it.Ticks)),
                _ => 1,
            };
        }
    }

    private static int Replace<T>(Span<byte> bytes, Func<T, T> canonical)
        where T : unmanaged
    {
        MemoryMarshal.Write(bytes, canonical(MemoryMarshal.Read<T>(bytes)));
        return Unsafe.SizeOf<T>();
    }

    internal static decimal WithoutTrailingZeros(decimal number)
    {
        while (number.Scale > 0 && decimal.Round(number, number.Scale - 1) is var shorter && shorter == number)
            number = shorter;
        return number == 0 ? default : number;
    }

    private static bool IsDefault<T>(T probe)
    {
        try
        {
            return EqualityComparer<T>.Default.Equals(probe, default);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false;
        }
    }

    // Null: no field shows the one byte that is set.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Fields that were trimmed count as bytes.")]
    private static Part? PartThatIsSet(object? value) =>
        value switch
        {
            Half number => number == Half.Zero ? null : Part.Half,
            float number => number == 0 ? null : Part.Single,
            double number => number == 0 ? null : Part.Double,
            decimal number => decimal.GetBits(number) is [0, 0, 0, 0] ? null : Part.Decimal,
            DateTime time => time.Ticks == 0 ? null : Part.DateTime,
            DateTimeOffset time => time.UtcTicks == 0 ? null : Part.Plain,
            not null when value.GetType() is { IsPrimitive: true } or { IsEnum: true } => IsZero(value)
                ? null
                : Part.Plain,
            _ => value!
                .GetType()
                .GetFields(Fields)
                .Select(field => PartThatIsSet(field.GetValue(value)))
                .FirstOrDefault(static part => part is not null),
        };

    private static bool IsZero(object value) =>
        value switch
        {
            nint number => number == 0,
            nuint number => number == 0,
            char letter => letter == 0,
            _ => Convert.ToDecimal(value, null) == 0,
        };

    // Whether some of its fields overlap, or cannot be read one by one.
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Fields that were trimmed count as bytes.")]
    private static bool HidesBytes(Type type) =>
        !type.IsPrimitive
        && (
            !type.IsValueType
            || type.IsExplicitLayout
            || Nullable.GetUnderlyingType(type) is not null
            || type.IsDefined(typeof(InlineArrayAttribute), false)
            || type.IsDefined(typeof(UnsafeValueTypeAttribute), false)
            || type.GetFields(Fields).Any(static field => HidesBytes(field.FieldType))
        );
}
