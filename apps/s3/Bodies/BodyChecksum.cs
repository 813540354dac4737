using System.IO.Hashing;
using System.Security.Cryptography;
using Rum.S3.Http;

namespace Rum.S3.Bodies;

/// <summary>One of the checksums that S3 knows beside MD5, as it is computed.</summary>
internal abstract class BodyChecksum : IDisposable
{
    private const string Prefix = "x-amz-checksum-";

    /// <summary>Their names.</summary>
    public static IReadOnlyList<string> Names { get; } = ["CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256"];

    /// <summary>The header of one.</summary>
    public static string Header(string name) => Prefix + name.ToLowerInvariant();

    /// <summary>The name of a header's checksum; null: it is no such header.</summary>
    public static string? Of(string header) =>
        header.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
            ? Names.FirstOrDefault(name =>
                header.AsSpan(Prefix.Length).Equals(name, StringComparison.OrdinalIgnoreCase)
            )
            : null;

    /// <summary>The algorithm that a header's value names; null: there is no such header.</summary>
    public static string? AlgorithmIn(S3Request request, string header) =>
        request.Header(header)?.ToUpperInvariant() is not { } name ? null
        : Names.Contains(name) ? name
        : throw S3Error.NotImplemented($"The checksum algorithm {name}");

    /// <summary>Whether a header is a checksum, and that of no bytes.</summary>
    public static bool IsOfEmptyBody(string header, string value)
    {
        using BodyChecksum? checksum = Of(header) is { } name ? Create(name) : null;
        return checksum?.End() == value;
    }

    /// <summary>The type of a stored checksum. A composite one ends with its number of parts.</summary>
    public static string TypeOf(string checksum) => checksum.Contains('-') ? "COMPOSITE" : "FULL_OBJECT";

    /// <summary>Begins one.</summary>
    public static BodyChecksum Create(string name) =>
        name switch
        {
            "CRC32" => new Cyclic(new Crc32()),
            "CRC32C" => new Cyclic(new Crc32(Crc32ParameterSet.Crc32C)),
            "CRC64NVME" => new Cyclic(new Crc64(Crc64ParameterSet.Nvme)),
            "SHA1" => new Cryptographic(HashAlgorithmName.SHA1),
            _ => new Cryptographic(HashAlgorithmName.SHA256),
        };

    /// <summary>Takes bytes.</summary>
    public abstract void Append(ReadOnlySpan<byte> bytes);

    /// <summary>The result as headers have it.</summary>
    public abstract string End();

    /// <inheritdoc/>
    public virtual void Dispose() { }

    // Headers have the highest byte first, the library the lowest.
    private sealed class Cyclic(NonCryptographicHashAlgorithm hash) : BodyChecksum
    {
        public override void Append(ReadOnlySpan<byte> bytes) => hash.Append(bytes);

        public override string End() =>
            Convert.ToBase64String(
                hash is Crc32 crc32
                    ? Bytes(crc32.GetCurrentHashAsUInt32())
                    : Bytes(((Crc64)hash).GetCurrentHashAsUInt64())
            );

        private static byte[] Bytes(uint value) =>
            [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

        private static byte[] Bytes(ulong value) => [.. Bytes((uint)(value >> 32)), .. Bytes((uint)value)];
    }

    private sealed class Cryptographic(HashAlgorithmName name) : BodyChecksum
    {
        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(name);

        public override void Append(ReadOnlySpan<byte> bytes) => _hash.AppendData(bytes);

        public override string End() => Convert.ToBase64String(_hash.GetHashAndReset());

        public override void Dispose() => _hash.Dispose();
    }
}
