using System.Globalization;
using System.IO.Hashing;
using Rum.Cli;
using Rum.FastPath.Linux;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Network;

namespace Rum.Kvs;

/// <summary>
/// Scans a server's keys into an RDB file, as they were at the start. The server sets a key's value aside before it
/// first changes, so that value arrives no later than a dump of the changed one. The first of a key counts.
/// </summary>
internal sealed class RdbExport(RespClient server)
{
    private const int KeysAtOnce = 500;

    private readonly TransferProgress _progress = new("exported");

    // A scan may also return a key twice, which Redis refuses in a file.
    private readonly HashSet<UInt128> _seen = [];

    /// <summary>The file appears when it is complete.</summary>
    public void Run(string path)
    {
        try
        {
            using DurableFile file = DurableFile.Begin(path);
            RdbFile.Write(file.Stream, Begin().SelectMany(Scan));
            file.Commit();
        }
        catch (InvalidDataException e)
        {
            throw new CommandFailedException(ExitCode.Failed, $"cannot export a key: {e.Message}");
        }
        Console.WriteLine($"Exported {_progress.Keys} keys to {path}.");
    }

    private static long Number(byte[] text) => long.Parse(text, CultureInfo.InvariantCulture);

    // Returns the databases.
    private List<long> Begin()
    {
        server.Queue(2).Add("RUM.EXPORT"u8).Add("BEGIN"u8);
        try
        {
            return server.Read().ConvertAll(Number);
        }
        catch (InvalidOperationException e) when (e.Message.StartsWith("ERR unknown", StringComparison.Ordinal))
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                "the server cannot export one point in time. Upgrade it, or pause its writers and export with the "
                    + "rum-kvs of its own version"
            );
        }
    }

    private IEnumerable<RdbEntry> Scan(long database)
    {
        server.Queue(2).Add("SELECT"u8).Add(database);
        server.Read();
        byte[] cursor = [(byte)'0'];
        do
        {
            server.Queue(4).Add("SCAN"u8).Add(cursor).Add("COUNT"u8).Add(KeysAtOnce);
            List<byte[]> step = server.Read();
            cursor = step[0];
            // Also without keys: the scan misses those that were deleted.
            IEnumerable<byte[]> unseen = step.Skip(1).Where(key => !_seen.Contains(HashOf(database, key)));
            foreach (byte[][] keys in unseen.Chunk(KeysAtOnce).DefaultIfEmpty([]))
            foreach (RdbEntry entry in Dump(database, keys))
                yield return entry;
        } while (cursor is not [(byte)'0']);
    }

    private IEnumerable<RdbEntry> Dump(long database, byte[][] keys)
    {
        // The server answers in order, so each reply to TAKE covers the dump before it.
        foreach (byte[] key in keys)
        {
            server.Queue(2).Add("DUMP"u8).Add(key).Begin(2).Add("PEXPIRETIME"u8).Add(key);
            server.Queue(2).Add("RUM.EXPORT"u8).Add("TAKE"u8);
        }
        foreach (byte[] key in keys)
        {
            byte[] payload = server.Read() is [byte[] dumped] ? dumped : [];
            long expiresMs = Number(server.Read()[0]);
            foreach (RdbEntry entry in ReadTaken().Concat(FirstOf(database, key, payload, expiresMs)))
                yield return entry;
        }
        if (keys is not [])
            yield break;
        server.Queue(2).Add("RUM.EXPORT"u8).Add("TAKE"u8);
        foreach (RdbEntry entry in ReadTaken())
            yield return entry;
    }

    private IEnumerable<RdbEntry> ReadTaken() =>
        server.Read().Chunk(4).SelectMany(one => FirstOf(Number(one[0]), one[1], one[2], Number(one[3])));

    // Nothing for a key that has come before, did not exist, or has expired.
    private IEnumerable<RdbEntry> FirstOf(long database, byte[] key, byte[] payload, long expiresMs)
    {
        if (!_seen.Add(HashOf(database, key)) || payload is [] || expiresMs < -1)
            yield break;
        _progress.Add(0);
        yield return new(database, key, DumpPayload.Read(payload), Math.Max(RdbEntry.Never, expiresMs));
    }

    private static UInt128 HashOf(long database, byte[] key) => XxHash128.HashToUInt128(key, seed: database);
}
