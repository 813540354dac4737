using System.Globalization;
using System.Text;
using Garnet.server;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Tsavorite.core;

namespace Rum.KeyValue.Commands;

/// <summary>
/// The commands that go through keys, by a <see cref="KeyScan"/>. Those of Garnet 2.2.13 also take capitals and small
/// letters of a pattern for the same.
/// </summary>
internal static class ScanCommands
{
    private const int CountByDefault = 10,
        RandomOf = 16;

    public static IEnumerable<CommandEntry> All =>
        [new("scan", -2, Scan), new("keys", 2, Keys), new("randomkey", 1, RandomKey)];

    private static void Scan(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        if (!ulong.TryParse(command[1], NumberStyles.None, CultureInfo.InvariantCulture, out ulong cursor))
        {
            reply.Error("ERR invalid cursor");
            return;
        }
        byte[][] words = command.ToArrays();
        (byte[]? pattern, byte[]? type, long count) = (null, null, CountByDefault);
        // Checks has seen that they are these three, in pairs.
        for (int i = 2; i < words.Length; i += 2)
        {
            if (words[i].Is("MATCH"))
                pattern = words[i + 1];
            else if (words[i].Is("TYPE"))
                type = words[i + 1];
            else if (Numbers.TryRead(words[i + 1], out count) is var isNumber && (!isNumber || count < 1))
            {
                reply.Error(isNumber ? "ERR syntax error" : "ERR value is not an integer or out of range");
                return;
            }
        }
        List<byte[]> found = [];
        long next = ScanOf(session).Step((long)Math.Min(cursor, long.MaxValue), count, Gather(found, pattern, type));
        reply.Array(2);
        reply.Bulk(next.ToString(CultureInfo.InvariantCulture));
        Write(found, reply);
    }

    private static void Keys(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        List<byte[]> found = [];
        // As in Redis.
        using (session.Server.Gate.EnterAlone())
            ScanOf(session).All(Gather(found, command[1].ToArray()));
        // A key that the cleaning copies meanwhile is found again.
        Write([.. found.DistinctBy(static key => Encoding.Latin1.GetString(key))], reply);
    }

    // From a place in the log on: every key has its chance, though not quite the same one.
    private static void RandomKey(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun("SCAN"u8, reply))
            return;
        List<byte[]> found = [];
        (long begin, long end) = session.Server.Engine.Extent(session.Database);
        foreach (long from in (ReadOnlySpan<long>)[Random.Shared.NextInt64(begin, end + 1), 0])
        {
            for (long cursor = from; found.Count == 0; )
            {
                if ((cursor = ScanOf(session).Step(cursor, RandomOf, Gather(found))) == 0)
                    break;
            }
        }
        if (found.Count == 0)
            reply.Null();
        else
            reply.Bulk(found[Random.Shared.Next(found.Count)]);
    }

    private static KeyScan ScanOf(ClientSession session) => session.Server.Engine.ScanOf(session.Database);

    private static KeyVisitor Gather(List<byte[]> found, byte[]? pattern = null, byte[]? type = null) =>
        (key, collection) =>
        {
            bool fits = (pattern is null || Matches(pattern, key)) && (type is null || type.Is(TypeOf(collection)));
            if (fits)
                found.Add(key.ToArray());
            return fits;
        };

    private static unsafe bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> key)
    {
        // Redis has this one fit the empty key, too.
        if (pattern is [(byte)'*'])
            return true;
        fixed (byte* wanted = pattern)
        fixed (byte* name = key)
            return GlobUtils.Match(wanted, pattern.Length, name, key.Length);
    }

    private static string TypeOf(IHeapObject? collection) =>
        collection switch
        {
            HashObject => "hash",
            ListObject => "list",
            SetObject => "set",
            SortedSetObject => "zset",
            _ => "string",
        };

    private static void Write(List<byte[]> keys, ReplyWriter reply)
    {
        reply.Array(keys.Count);
        foreach (byte[] key in keys)
            reply.Bulk(key);
    }
}
