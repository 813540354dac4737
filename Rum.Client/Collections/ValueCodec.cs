using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace Rum.Collections;

/// <summary>
/// The stored form of keys and values. An unmanaged type is its bytes. Any other starts with a byte that says what
/// follows, and null is nothing.
/// </summary>
internal readonly struct ValueCodec<T>(IRumSerializer? serializer)
{
    private const byte Plain = 1,
        Utf16 = 2;

    /// <summary>0 unless it is unmanaged.</summary>
    internal static int FixedBytes => RuntimeHelpers.IsReferenceOrContainsReferences<T>() ? 0 : Unsafe.SizeOf<T>();

    /// <summary>
    /// What a dictionary records of the type. One's own types may be renamed, so their names are not.
    /// </summary>
    internal static string Name =>
        typeof(T) is { Namespace: nameof(System), IsGenericType: false, IsNested: false } type
        && (FixedBytes > 0 || type == typeof(string) || type == typeof(byte[]))
            ? type.Name
        : FixedBytes > 0 ? $"a struct of {FixedBytes} bytes"
        : "serialized objects";

    private IRumSerializer Serializer => serializer ?? RumJsonSerializer.Default;

    internal static Span<byte> BytesOf(ref T value) =>
        MemoryMarshal.CreateSpan(ref Unsafe.As<T, byte>(ref value), Unsafe.SizeOf<T>());

    internal ReadOnlySpan<byte> Encode(ref T value) =>
        FixedBytes > 0 ? BytesOf(ref value)
        : value is null ? []
        : typeof(T) == typeof(string) ? Encode((string)(object)value)
        : (byte[])[Plain, .. typeof(T) == typeof(byte[]) ? (byte[])(object)value : Serializer.Serialize(value)];

    internal T Decode(scoped ReadOnlySpan<byte> bytes) =>
        FixedBytes > 0 ? Unsafe.ReadUnaligned<T>(in bytes[0])
        : bytes.IsEmpty ? default!
        : typeof(T) == typeof(byte[]) ? (T)(object)bytes[1..].ToArray()
        : typeof(T) != typeof(string) ? Serializer.Deserialize<T>(bytes[1..])
        : (T)
            (object)(
                bytes[0] == Plain
                    ? Encoding.UTF8.GetString(bytes[1..])
                    : new string(MemoryMarshal.Cast<byte, char>(bytes[1..]))
            );

    // UTF-8 has no place for a lone surrogate.
    private static byte[] Encode(string text)
    {
        byte[] bytes = new byte[1 + Encoding.UTF8.GetByteCount(text)];
        bytes[0] = Plain;
        return
            Utf8.FromUtf16(text, bytes.AsSpan(1), out _, out _, replaceInvalidSequences: false) == OperationStatus.Done
            ? bytes
            : [Utf16, .. MemoryMarshal.AsBytes(text.AsSpan())];
    }
}
