using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Rum.KeyValue.Syntax;

/// <summary>Floating-point numbers as Redis reads and adds them, which is as the C library does.</summary>
internal static unsafe partial class Floats
{
    // Redis reads no longer text as a long double, and every sum fits.
    private const int LongTextMax = 5 * 1024;

    private static readonly SearchValues<byte> s_decimal = SearchValues.Create("0123456789.-"u8);

    /// <summary>Reads the forms that the engine reads in the same way: decimal fractions, and infinities.</summary>
    public static bool TryReadPlain(ReadOnlySpan<byte> text, out double number)
    {
        const int LengthMax = 40;
        if (text.Length <= LengthMax && !text.ContainsAnyExcept(s_decimal))
            return Utf8Parser.TryParse(text, out number, out int read) && read == text.Length;
        number = text is [(byte)'-', ..] ? double.NegativeInfinity : double.PositiveInfinity;
        return (text is [(byte)'+' or (byte)'-', .. var rest] ? rest : text).SequenceEqual("inf"u8);
    }

    /// <summary>Reads a score. False for NaN, leading blanks, and numbers beyond a double's range.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out double number) =>
        TryReadPlain(text, out number)
        || (
            text is [> (byte)' ', ..]
            && !text.Contains((byte)0)
            && TryReadLoosely(text, out number, out bool isInRange)
            && (isInRange || (double.IsFinite(number) && number != 0))
        );

    /// <summary>Reads the end of a range or a weight of SORT, which may also be empty or begin with blanks.</summary>
    public static bool TryReadLoosely(ReadOnlySpan<byte> text, out double number, out bool isInRange)
    {
        isInRange = true;
        if (TryReadPlain(text, out number))
            return true;
        fixed (byte* start = (byte[])[.. text, 0])
        {
            byte* end;
            number = strtod(start, &end);
            isInRange = Marshal.GetLastPInvokeError() == 0;
            return *end == 0 && !double.IsNaN(number);
        }
    }

    /// <summary>
    /// Reads a long double. One beyond a double's range becomes the nearest that is finite and not 0.
    /// </summary>
    public static bool TryReadLong(ReadOnlySpan<byte> text, out double number)
    {
        number = 0;
        return text.Length < LongTextMax
            && (TryReadPlain(text, out number) || rum_decimal_read([.. text, 0], text.Length, out number) != 0);
    }

    /// <summary>Adds two texts that <see cref="TryReadLong"/> accepts. Null: the sum is not finite.</summary>
    public static byte[]? Sum(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        Span<byte> sum = stackalloc byte[LongTextMax];
        int length = rum_decimal_add([.. one, 0], [.. other, 0], sum, sum.Length);
        return length < 0 ? null : sum[..length].ToArray();
    }

    /// <summary>A number in a form that the engine reads exactly.</summary>
    public static string Text(double number) =>
        double.IsFinite(number) ? number.ToString(CultureInfo.InvariantCulture)
        : number < 0 ? "-inf"
        : "inf";

    [LibraryImport("libc", SetLastError = true)]
    private static partial double strtod(byte* text, byte** end);

    [LibraryImport("librum_script")]
    private static partial int rum_decimal_read(ReadOnlySpan<byte> text, int length, out double number);

    [LibraryImport("librum_script")]
    private static partial int rum_decimal_add(
        ReadOnlySpan<byte> one,
        ReadOnlySpan<byte> other,
        Span<byte> sum,
        int size
    );
}
