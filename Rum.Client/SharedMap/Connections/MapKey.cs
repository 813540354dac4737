using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using Rum.Core.Keys;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>A key file of <c>rum key</c>, read without RUM's native libraries.</summary>
/// <param name="Card">Which key it is: the root key's id, the kind of owner and a tenant's name.</param>
/// <param name="Secret">The key.</param>
internal sealed record MapKey(byte[] Card, byte[] Secret)
{
    /// <summary>The named file, else RUM_KEY_FILE, else what a local silo offers to its user; null for none.</summary>
    /// <exception cref="RumSharedMapException">The file cannot be read, or holds no key.</exception>
    public static MapKey? Find(string? file, IPEndPoint endpoint)
    {
        file = string.IsNullOrEmpty(file) ? Environment.GetEnvironmentVariable("RUM_KEY_FILE") : file;
        if ((string.IsNullOrEmpty(file) ? Offered(endpoint) : file) is not { } path)
            return null;
        try
        {
            using FileStream stream = File.OpenRead(path);
            byte[] text = new byte[KeyFileReader.FileBytesMax];
            int length = stream.ReadAtLeast(text, text.Length, throwOnEndOfStream: false);
            return length < text.Length ? Parse(text.AsSpan(0, length)) : throw new FormatException("it is too long");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new RumSharedMapException(
                RumSharedMapError.Forbidden,
                $"Cannot use key file {path}: {e.Message.TrimEnd('.')}. Generate one with: rum key tenant NAME"
            );
        }
    }

    private static MapKey Parse(Span<byte> text)
    {
        var key = new MapKey(new byte[KeyCard.Bytes], new byte[KeyFileReader.SecretBytes]);
        // The first key counts. Of several root keys, that is the one that every silo has.
        var reader = new KeyFileReader(text);
        if (!reader.Read(key.Card, key.Secret))
            throw new FormatException("it holds no key");
        if (reader.Roots == 0)
            return key;
        ulong id = BinaryPrimitives.ReadUInt64LittleEndian(Derive(key.Secret, KeyCard.RootIdInfo));
        KeyCard.Write(key.Card, id, KeyCard.OfSilos, default);
        return key with { Secret = Derive(key.Secret, KeyCard.InfoOf(KeyCard.OfSilos)) };
    }

    private static byte[] Derive(byte[] root, ReadOnlySpan<byte> info) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, root, root.Length, info: info.ToArray());

    private static string? Offered(IPEndPoint endpoint)
    {
        const string Status = "/proc/self/status";
        if (!OperatingSystem.IsLinux() || !IPAddress.IsLoopback(endpoint.Address) || !File.Exists(Status))
            return null;
        // Uid: real effective saved filesystem
        string user = File.ReadLines(Status).First(static line => line.StartsWith("Uid:", StringComparison.Ordinal));
        string folder = $"/tmp/rum-{user.Split('\t')[2]}";
        string path = $"{folder}/{new IPEndPoint(endpoint.Address, Math.Max(0, endpoint.Port - MapLimits.PortOffset))}";
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        return File.Exists($"{path}.key") && File.GetUnixFileMode(folder) == Private ? $"{path}.key" : null;
    }
}
