using System.Globalization;
using System.Text;
using Garnet.common;
using Garnet.server;
using Rum.KeyValue.Access;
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
        RandomOf = 16,
        Slots = 16_384;

    public static IEnumerable<CommandEntry> All =>
        [
            new("scan", -2, Scan),
            new("keys", 2, Keys),
            new("randomkey", 1, RandomKey),
            new("cluster", -2, KeysInSlot)
            {
                OnlyIf = static command =>
                    command.Count == 3
                        ? command[1].Is("COUNTKEYSINSLOT")
                        : command.Count == 4 && command[1].Is("GETKEYSINSLOT"),
            },
        ];

    private static void Scan(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        if (!Numbers.TryReadCursor(command[1], out ulong cursor))
        {
            reply.Error("ERR invalid cursor");
            return;
        }
        byte[][] words = command.ToArrays();
        (byte[]? pattern, byte[]? type, long count) = (null, null, CountByDefault);
        for (int i = 2; i < words.Length; i += 2)
        {
            if (i + 1 == words.Length || !(words[i].Is("MATCH") || words[i].Is("TYPE") || words[i].Is("COUNT")))
            {
                reply.Error(ErrorTexts.Syntax);
                return;
            }
            if (words[i].Is("MATCH"))
                pattern = words[i + 1];
            else if (words[i].Is("TYPE"))
                type = words[i + 1];
            else if (Numbers.TryRead(words[i + 1], out count) is var isNumber && (!isNumber || count < 1))
            {
                reply.Error(isNumber ? ErrorTexts.Syntax : ErrorTexts.NoInteger);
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
        Write(Distinct(found), reply);
    }

    // Who moves a slot asks until none is left: the engine's own would miss keys that are written meanwhile.
    private static void KeysInSlot(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply, command[1]))
            return;
        long most = long.MaxValue;
        if (
            !Numbers.TryRead(command[2], out long slot)
            || slot is < 0 or >= Slots
            || (command.Count == 4 && (!Numbers.TryRead(command[3], out most) || most < 0))
        )
        {
            reply.Error("ERR Invalid slot or number of keys");
            return;
        }
        List<byte[]> found = [];
        KeyVisitor gather = Gather(found);
        ScanOf(session)
            .Until(
                () => found.Count >= most,
                (key, _, _) => HashSlotUtils.HashSlot(key) == slot && gather(key, null, 0),
                most
            );
        found = Distinct(found);
        if (command.Count == 3)
            reply.Integer(found.Count);
        else
            Write(found[..(int)Math.Min(found.Count, most)], reply);
    }

    // From a place in the log on: every key has its chance, though not quite the same one.
    private static void RandomKey(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun("SCAN"u8, reply))
            return;
        List<byte[]> found = [];
        (long begin, long end) = session.Server.Engine.Extent(session.Database);
        foreach (long from in (ReadOnlySpan<long>)[Random.Shared.NextInt64(begin, end + 1), 0])
            if (found.Count == 0)
                ScanOf(session).Until(() => found.Count > 0, Gather(found), RandomOf, from);
        if (found.Count == 0)
            reply.Null();
        else
            reply.Bulk(found[Random.Shared.Next(found.Count)]);
    }

    private static KeyScan ScanOf(ClientSession session) => session.Server.Engine.ScanOf(session.Database);

    private static KeyVisitor Gather(List<byte[]> found, byte[]? pattern = null, byte[]? type = null) =>
        (key, collection, _) =>
        {
            bool fits =
                (pattern is null || KeyRules.Matches(pattern, key)) && (type is null || type.Is(TypeOf(collection)));
            if (fits)
                found.Add(key.ToArray());
            return fits;
        };

    private static string TypeOf(IHeapObject? collection) =>
        collection switch
        {
            HashObject => "hash",
            ListObject => "list",
            SetObject => "set",
            SortedSetObject => "zset",
            StreamObject => "stream",
            _ => "string",
        };

    // A key that is written or copied during a scan is found again.
    private static List<byte[]> Distinct(List<byte[]> keys) =>
        [.. keys.DistinctBy(static key => Encoding.Latin1.GetString(key))];

    private static void Write(List<byte[]> keys, ReplyWriter reply)
    {
        reply.Array(keys.Count);
        foreach (byte[] key in keys)
            reply.Bulk(key);
    }
}
