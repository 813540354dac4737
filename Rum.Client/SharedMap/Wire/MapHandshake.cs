using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Rum.Core.Keys;

namespace Rum.SharedMap.Wire;

/// <summary>
/// What both ends exchange inside TLS before the first request:
/// <code>
/// silo:   magic:8 nonce:32
/// client: magic:8 nonce:32 card:42 mapName:100 proof:32
/// silo:   a reply frame with its own proof, or with the reason for a refusal
/// </code>
/// The card names a key, and is all zeros without one. A proof is an HMAC with that key over the silo's certificate and
/// everything before it, so it is worthless on any other connection, and the certificate needs no authority.
/// </summary>
internal static class MapHandshake
{
    public const int GreetingBytes = 40;
    public const int CardBytes = KeyCard.Bytes;
    public const int SecretBytes = 32;
    public const int CardAt = GreetingBytes;
    public const int NameAt = CardAt + CardBytes;
    public const int ProofAt = NameAt + MapLimits.NameLengthMax;
    public const int HelloBytes = ProofAt + HMACSHA256.HashSizeInBytes;

    public static ReadOnlySpan<byte> Magic => "RUM MAP1"u8;

    /// <summary>The platform must load no authorities, and fetch nothing that a peer names.</summary>
    public static X509ChainPolicy NoChain =>
        new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };

    /// <summary>A message of <paramref name="bytes"/> that begins with the magic and a new nonce.</summary>
    public static byte[] Begin(int bytes)
    {
        byte[] message = new byte[bytes];
        Magic.CopyTo(message);
        RandomNumberGenerator.Fill(message.AsSpan(Magic.Length..GreetingBytes));
        return message;
    }

    public static (byte[] Client, byte[] Silo) Proofs(
        ReadOnlySpan<byte> secret,
        X509Certificate certificate,
        byte[] greeting,
        byte[] hello
    )
    {
        Span<byte> key = stackalloc byte[SecretBytes];
        HMACSHA256.HashData(secret, "rum shared map"u8, key);
        byte[] transcript = [.. certificate.GetCertHash(HashAlgorithmName.SHA256), .. greeting, .. hello[..ProofAt]];
        (byte[], byte[]) proofs = (
            HMACSHA256.HashData(key, [.. "client"u8, .. transcript]),
            HMACSHA256.HashData(key, [.. "silo"u8, .. transcript])
        );
        CryptographicOperations.ZeroMemory(key);
        return proofs;
    }
}
