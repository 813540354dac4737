namespace Rum.FastPath.Keys;

/// <summary>libsodium's SHA-256. That of .NET would load OpenSSL into every program that uses librum.so.</summary>
internal static class Sha256
{
    /// <summary>Bytes of a sum.</summary>
    public const int Size = 32;

    public static void Hash(ReadOnlySpan<byte> data, ReadOnlySpan<byte> more, Span<byte> to) =>
        SealLibrary.rum_seal_hash(data, data.Length, more, more.Length, to[..Size]);

    public static void Hmac(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data, ReadOnlySpan<byte> more, Span<byte> to) =>
        SealLibrary.rum_seal_hmac(key, key.Length, data, data.Length, more, more.Length, to[..Size]);

    /// <summary>One block of HKDF (RFC 5869) with an empty salt. libsodium has HKDF only from 1.0.19 on.</summary>
    public static void Derive(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> what, Span<byte> to)
    {
        Span<byte> extracted = stackalloc byte[Size];
        Hmac(default, secret, default, extracted);
        Hmac(extracted, what, [1], to);
        extracted.Clear();
    }
}
