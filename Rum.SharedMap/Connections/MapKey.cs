using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>A key file of <c>rum key</c>, read without RUM's native libraries.</summary>
/// <param name="Card">Which key it is: the root key's id, the kind of owner and a tenant's name.</param>
/// <param name="Secret">The key.</param>
internal sealed record MapKey(byte[] Card, byte[] Secret)
{
    private const byte OfSilos = 0,
        OfTenant = 1,
        OfOperators = 2;
    private const int TenantLengthMax = 32;

    /// <summary>The named file, else RUM_KEY_FILE, else what a local silo offers to its user; null for none.</summary>
    /// <exception cref="RumSharedMapException">The file cannot be read, or holds no key.</exception>
    public static MapKey? Find(string? file, IPEndPoint endpoint)
    {
        file = string.IsNullOrEmpty(file) ? Environment.GetEnvironmentVariable("RUM_KEY_FILE") : file;
        if ((string.IsNullOrEmpty(file) ? Offered(endpoint) : file) is not { } path)
            return null;
        try
        {
            // Of several root keys, the first is the one that every silo has.
            return Parse(
                File.ReadLines(path)
                    .Select(static line => line.Trim())
                    .FirstOrDefault(static line => line is not ("" or ['#', ..]), "")
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new RumSharedMapException(
                RumSharedMapError.Forbidden,
                $"Cannot use key file {path}: {e.Message} Generate one with: rum key tenant NAME"
            );
        }
    }

    private static MapKey Parse(string line)
    {
        switch (line.Split(' '))
        {
            case ["tenant", { Length: > 0 and <= TenantLengthMax } name, { Length: 16 } id, { Length: 64 } secret]:
                return new(CardOf(Convert.ToUInt64(id, 16), OfTenant, name), Convert.FromHexString(secret));
            case ["operator", { Length: 16 } id, { Length: 64 } secret]:
                return new(CardOf(Convert.ToUInt64(id, 16), OfOperators, ""), Convert.FromHexString(secret));
            case ["root", { Length: 64 } text]:
                byte[] root = Convert.FromHexString(text);
                ulong rootId = BinaryPrimitives.ReadUInt64LittleEndian(Derive(root, "rum root id"u8));
                return new(CardOf(rootId, OfSilos, ""), Derive(root, "rum silos"u8));
            default:
                throw new FormatException("It holds no key.");
        }
    }

    // HKDF with an empty salt, for one block.
    private static byte[] Derive(byte[] root, ReadOnlySpan<byte> purpose) =>
        HMACSHA256.HashData(HMACSHA256.HashData(new byte[MapHandshake.SecretBytes], root), (byte[])[.. purpose, 1]);

    private static byte[] CardOf(ulong rootId, byte owner, string tenant)
    {
        byte[] card = new byte[MapHandshake.CardBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(card, rootId);
        (card[8], card[9]) = (owner, (byte)Encoding.ASCII.GetBytes(tenant, card.AsSpan(10)));
        return card;
    }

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
