using System.Text;
using Rum.KeyValue.Blocking;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Network;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Commands that wait for a key's elements (<see cref="Waiters"/>). Within MULTI and scripts they take what there is.
/// </summary>
internal static class BlockingCommands
{
    private const int AnyWord = -1;

    public static IEnumerable<CommandEntry> All =>
        [
            Of("blpop", -3, static words => (new(ValueKind.List, words[1..^1], "LEFT"), words[^1])),
            Of("brpop", -3, static words => (new(ValueKind.List, words[1..^1], "RIGHT"), words[^1])),
            Of("bzpopmin", -3, static words => (new(ValueKind.SortedSet, words[1..^1], "MIN"), words[^1])),
            Of("bzpopmax", -3, static words => (new(ValueKind.SortedSet, words[1..^1], "MAX"), words[^1])),
            Of("blmpop", -5, static words => (Many(ValueKind.List, words), words[1])),
            Of("bzmpop", -5, static words => (Many(ValueKind.SortedSet, words), words[1])),
            Of("blmove", 6, static words => (Move(words, Upper(words[3]), words[4]), words[5]), needsRoom: true),
            Of("brpoplpush", 4, static words => (Move(words, "RIGHT", [.. "LEFT"u8]), words[3]), needsRoom: true),
        ];

    /// <summary>Where a command names a list or sorted set that it may create; -1: anywhere; 0: nowhere.</summary>
    public static int FedKeyOf(string name) =>
        name switch
        {
            "lpush" or "rpush" or "zadd" or "zincrby" or "geoadd" or "move" or "restore" => 1,
            "zrangestore" or "zunionstore" or "zinterstore" or "zdiffstore" or "geosearchstore" => 1,
            "lmove" or "blmove" or "rpoplpush" or "brpoplpush" or "rename" or "renamenx" or "copy" => 2,
            "sort" or "georadius" or "georadiusbymember" => AnyWord,
            _ => 0,
        };

    /// <summary>CLIENT UNBLOCK, which the engine has accepted. False: that client does not wait.</summary>
    public static bool Unblock(ClientSession session, CommandFrame command)
    {
        if (session.Server.Gate.IsAlone)
            throw new CommandException("ERR CLIENT UNBLOCK is not allowed in a transaction");
        bool fails = command.Count > 3 && command[3].Is("ERROR");
        return Numbers.TryRead(command[2], out long client)
            && session.Server.Waiters.Unblock(client, fails ? "UNBLOCKED client unblocked via CLIENT UNBLOCK" : null);
    }

    // The arguments have been checked.
    private static CommandEntry Of(
        string name,
        int arity,
        Func<byte[][], (Pop Pop, byte[] Timeout)> read,
        bool needsRoom = false
    ) =>
        new(
            name,
            arity,
            (session, command, reply) =>
            {
                (Pop pop, byte[] timeout) = read(command.ToArrays());
                Scores.TryRead(timeout, out double seconds);
                if (!TryTake(session, pop, command[0], reply))
                    Wait(session, pop, (long)Math.Ceiling(seconds * 1000), reply);
            },
            NeedsRoom: needsRoom
        );

    private static string Upper(byte[] word) => Encoding.Latin1.GetString(word).ToUpperInvariant();

    private static Pop Move(byte[][] words, string from, byte[] to) =>
        new(ValueKind.List, [words[1]], from) { Destination = (words[2], Upper(to)) };

    // BLMPOP timeout numkeys key... end [COUNT count]
    private static Pop Many(ValueKind kind, byte[][] words)
    {
        Numbers.TryRead(words[2], out long keys);
        int end = 3 + (int)keys;
        long count = words.Length > end + 1 && Numbers.TryRead(words[^1], out long given) ? given : 1;
        return new(kind, words[3..end], Upper(words[end])) { Count = count };
    }

    private static bool TryTake(ClientSession session, Pop pop, ReadOnlySpan<byte> name, ReplyWriter reply)
    {
        // Those who came before have the first turn.
        foreach (byte[] key in pop.Keys)
            session.Server.Waiters.Signal(key);
        session.ServeWaiters();
        using Loan loan = session.Borrow();
        if (!session.MayRun(name, reply) || !loan.HasKeys(pop.Keys, reply))
            return true;
        foreach (byte[] key in pop.Keys)
        {
            if (pop.TryTake(loan.Engine, key, reply, hasWaited: false))
                return true;
        }
        return false;
    }

    private static void Wait(ClientSession session, Pop pop, long timeoutMs, ReplyWriter reply)
    {
        if (session.Server.Gate.IsAlone && pop.Destination is not null)
            reply.Null();
        else if (session.Server.Gate.IsAlone)
            reply.NullArray();
        else if (ServingThread.IsLast)
            reply.Error("ERR cannot block: the server has reached its limit of threads (ulimit -u, pids.max)");
        else
            session.Block(pop, timeoutMs, reply);
    }
}
