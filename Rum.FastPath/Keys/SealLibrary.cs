using System.Runtime.InteropServices;

namespace Rum.FastPath.Keys;

/// <summary>
/// What seals frames, under its C names (Native/seal.h): a part of librum.so, and in librum_seal.so beside
/// programs that run on .NET.
/// </summary>
internal static unsafe partial class SealLibrary
{
    private const string Name = "librum_seal";

    /// <summary>Bytes of a prepared key.</summary>
    public const int KeyBytes = 512;

    /// <summary>Why frames can't be sealed here, null where they can.</summary>
    public static string? WhyNot()
    {
        try
        {
            return rum_seal_works() != 0 ? null : "this CPU lacks the AES and carry-less multiplication instructions";
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            return $"{Name}.so must be in the program's directory, and cannot be loaded: {e.Message}";
        }
    }

    [LibraryImport(Name)]
    public static partial int rum_seal_works();

    [LibraryImport(Name)]
    public static partial void rum_seal_prepare(byte* key, byte* secret);

    [LibraryImport(Name)]
    public static partial uint rum_seal_vector_bits();

    [LibraryImport(Name)]
    public static partial void rum_seal_use_aegis(byte* key, uint lanes);

    [LibraryImport(Name)]
    [SuppressGCTransition]
    public static partial void rum_seal(
        byte* key,
        byte* nonce,
        void* beside,
        nuint beside_bytes,
        void* from,
        void* to,
        nuint bytes,
        byte* tag
    );

    [LibraryImport(Name)]
    [SuppressGCTransition]
    public static partial int rum_seal_open(
        byte* key,
        byte* nonce,
        void* beside,
        nuint beside_bytes,
        void* from,
        void* to,
        nuint bytes,
        byte* tag
    );

    [LibraryImport(Name)]
    public static partial int rum_seal_agree(byte* shared, byte* secret, byte* point);

    [LibraryImport(Name)]
    public static partial void rum_seal_hash(
        ReadOnlySpan<byte> data,
        nint bytes,
        ReadOnlySpan<byte> more,
        nint more_bytes,
        Span<byte> sum
    );

    [LibraryImport(Name)]
    public static partial void rum_seal_hmac(
        ReadOnlySpan<byte> key,
        nint key_bytes,
        ReadOnlySpan<byte> data,
        nint bytes,
        ReadOnlySpan<byte> more,
        nint more_bytes,
        Span<byte> sum
    );
}
