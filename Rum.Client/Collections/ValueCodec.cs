using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Rum.Core.Serialization;

namespace Rum.Collections;

/// <summary>
/// The stored form of keys and values. An unmanaged type is its bytes. Any other starts with a byte that says what
/// follows, and null is nothing.
/// </summary>
internal readonly struct ValueCodec<T>(IRumSerializer? serializer)
{
    private const byte Plain = 1,
        Utf16 = 2;

    private const string Objects = "objects of ";

    // Two names must fit the header's page beside a key plan.
    private const int NameLengthMax = 300;

    /// <summary>0 unless it is unmanaged.</summary>
    internal static int FixedBytes => RuntimeHelpers.IsReferenceOrContainsReferences<T>() ? 0 : Unsafe.SizeOf<T>();

    internal static bool IsSerialized => FixedBytes == 0 && typeof(T) != typeof(string) && typeof(T) != typeof(byte[]);

    /// <summary>What a dictionary records of the type. Of a program's structs, only the size.</summary>
    internal static string Name =>
        IsSerialized ? Objects + string.Concat(NameOf(typeof(T)).Take(NameLengthMax))
        : typeof(T) is { Namespace: nameof(System), IsGenericType: false, IsNested: false } type ? type.Name
        : $"a struct of {FixedBytes} bytes";

    private IRumSerializer Serializer => serializer ?? RumJsonSerializer.Default;

    /// <summary>Whether the type may read what was stored under a <see cref="Name"/>.</summary>
    internal static bool Opens(string stored, bool mayBeRenamed) =>
        stored == Name || (mayBeRenamed && IsSerialized && stored.StartsWith(Objects, StringComparison.Ordinal));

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

    /// <summary>Whether two values would come back alike.</summary>
    internal bool HaveSameState(T one, T other)
    {
        if (IsSerialized && Serializer is RumJsonSerializer json)
            return json.StateOf(one).AsSpan().SequenceEqual(json.StateOf(other));
        ReadOnlySpan<byte> bytes = Encode(ref one);
        // Where a serializer's output varies, as with a nonce, the fields decide.
        return bytes.SequenceEqual(Encode(ref other))
            || IsSerialized
                && JsonSerializer.IsReflectionEnabledByDefault
                && !bytes.SequenceEqual(Encode(ref one))
                && RoundTrip.FindLoss(other, one) is null;
    }

    // Without namespaces, so that a type may move.
    private static string NameOf(Type type) =>
        type.IsArray ? $"{NameOf(type.GetElementType()!)}[]"
        : type.IsGenericType
            ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>"
        : type.Name;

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
