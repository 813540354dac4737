using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Rum.Cli;
using Rum.FastPath.Linux;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Network;

namespace Rum.Kvs;

/// <summary>Scans a server's keys into an RDB file. Each key is as it was at some moment of the scan.</summary>
internal sealed partial class RdbExport(RespClient server)
{
    private const int KeysAtOnce = 500;

    private readonly TransferProgress _progress = new("exported");

    /// <summary>The file appears when it is complete.</summary>
    public void Run(string path)
    {
        try
        {
            using DurableFile file = DurableFile.Begin(path);
            RdbFile.Write(file.Stream, Databases().SelectMany(Scan));
            file.Commit();
        }
        catch (InvalidDataException e)
        {
            throw new CommandFailedException(ExitCode.Failed, $"cannot export a key: {e.Message}");
        }
        Console.WriteLine($"Exported {_progress.Keys} keys to {path}.");
    }

    [GeneratedRegex(@"^db(\d+):", RegexOptions.Multiline)]
    private static partial Regex DatabaseLine();

    // The count of a large database is an estimate, so the first is scanned whatever it says.
    private IEnumerable<long> Databases()
    {
        server.Queue(2).Add("INFO"u8).Add("keyspace"u8);
        return DatabaseLine()
            .Matches(Encoding.UTF8.GetString(server.Read()[0]))
            .Select(static line => long.Parse(line.Groups[1].Value, CultureInfo.InvariantCulture))
            .Prepend(0)
            .Distinct();
    }

    private IEnumerable<RdbEntry> Scan(long database)
    {
        server.Queue(2).Add("SELECT"u8).Add(database);
        server.Read();
        // A scan may return a key twice, which Redis refuses in a file.
        HashSet<UInt128> seen = [];
        byte[] cursor = [(byte)'0'];
        do
        {
            server.Queue(4).Add("SCAN"u8).Add(cursor).Add("COUNT"u8).Add(KeysAtOnce);
            List<byte[]> step = server.Read();
            cursor = step[0];
            foreach (
                byte[][] keys in step.Skip(1)
                    .Where(key => seen.Add(BitConverter.ToUInt128(SHA256.HashData(key))))
                    .Chunk(KeysAtOnce)
            )
            foreach (RdbEntry entry in Dump(database, keys))
                yield return entry;
        } while (cursor is not [(byte)'0']);
    }

    private IEnumerable<RdbEntry> Dump(long database, byte[][] keys)
    {
        foreach (byte[] key in keys)
            server.Queue(2).Add("DUMP"u8).Add(key).Begin(2).Add("PEXPIRETIME"u8).Add(key);
        foreach (byte[] key in keys)
        {
            List<byte[]> payload = server.Read();
            long expiresMs = long.Parse(server.Read()[0], CultureInfo.InvariantCulture);
            // Deleted since the scan found it.
            if (payload.Count == 0 || expiresMs < -1)
                continue;
            _progress.Add(0);
            yield return new(database, key, DumpPayload.Read(payload[0]), Math.Max(RdbEntry.Never, expiresMs));
        }
    }
}
