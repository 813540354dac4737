using Rum.KeyValue.Dumps;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>Takes whole values out of the engine and puts them in, through a session in RESP2.</summary>
internal static class KeyValues
{
    // Strings a command; the engine takes far more.
    private const int StringsMax = 1000;

    /// <summary>A key's value, or null, and when it expires, or <see cref="RdbEntry.Never"/>.</summary>
    public static StoredValue? Read(EngineSession from, ReadOnlySpan<byte> key, out long expiresMs)
    {
        while (true)
        {
            expiresMs = Math.Max(RdbEntry.Never, from.Ask(from.Question(2).Add("PEXPIRETIME"u8).Add(key)).Integer);
            ValueKind? kind = from.AskType(key).ToString() switch
            {
                "none" => null,
                "string" => ValueKind.String,
                "list" => ValueKind.List,
                "set" => ValueKind.Set,
                "hash" => ValueKind.Hash,
                "zset" => ValueKind.SortedSet,
                "stream" => ValueKind.Stream,
                string other => throw new InvalidOperationException($"cannot copy values of the type {other}"),
            };
            if (kind is null)
                return null;
            Reply all = AskAll(from, kind.Value, key);
            // Another client has changed its type.
            if (all.Text.StartsWith("WRONGTYPE"u8) && all.IsError)
                continue;
            List<byte[]> strings = all.IsError ? throw new InvalidOperationException(all.ToString()) : StringsOf(all);
            return strings.Count > 0 ? new(kind.Value, strings) : null;
        }
    }

    /// <summary>Asks for the strings of <see cref="StoredValue"/>.</summary>
    public static Reply AskAll(EngineSession from, ValueKind kind, ReadOnlySpan<byte> key) =>
        from.Ask(
            kind switch
            {
                ValueKind.String => from.Question(2).Add("GET"u8).Add(key),
                ValueKind.List => from.Question(4).Add("LRANGE"u8).Add(key).Add(0).Add(-1),
                ValueKind.Set => from.Question(2).Add("SMEMBERS"u8).Add(key),
                ValueKind.Hash => from.Question(2).Add("HGETALL"u8).Add(key),
                ValueKind.Stream => from.Question(3).Add(StreamFunctions.Read).Add(key).Add("DUMP"u8),
                _ => from.Question(5).Add("ZRANGE"u8).Add(key).Add(0).Add(-1).Add("WITHSCORES"u8),
            }
        );

    /// <summary>Copies of a string, or of an array's strings.</summary>
    public static List<byte[]> StringsOf(Reply reply)
    {
        List<byte[]> strings = [];
        ReadOnlySpan<byte> rest =
            reply.IsNull ? []
            : reply.Kind == '*' ? reply.Elements
            : reply.Bytes;
        while (!rest.IsEmpty)
            strings.Add(Reply.Take(ref rest).Text.ToArray());
        return strings;
    }

    /// <summary>Replaces a key by a sorted set, or deletes it where there are no members.</summary>
    public static void StoreScores(EngineSession to, byte[] key, IEnumerable<(byte[] Member, double Score)> members)
    {
        List<byte[]> strings =
        [
            .. members.SelectMany(static one => (byte[][])[one.Member, Scores.Text(one.Score == 0 ? 0 : one.Score)]),
        ];
        CommandWriter all = to.Question(1).Add("MULTI"u8).Begin(2).Add("DEL"u8).Add(key);
        Describe(new StoredValue(ValueKind.SortedSet, strings), RdbEntry.Never, key, all);
        to.Execute(all.Begin(1).Add("EXEC"u8));
    }

    /// <summary>Adds the commands that make a value under a key that does not exist.</summary>
    public static void Describe(StoredValue value, long expiresMs, ReadOnlySpan<byte> key, CommandWriter to)
    {
        if (value.Kind == ValueKind.Stream)
            to.Begin(4).Add(StreamFunctions.Write).Add(key).Add("RESTORE"u8).Add(value.Strings[0]);
        else
            DescribeStrings(value, key, to);
        if (expiresMs != RdbEntry.Never)
            to.Begin(3).Add("PEXPIREAT"u8).Add(key).Add(expiresMs);
    }

    /// <summary>Carries out a transaction that describes a value. False: a watched key has changed.</summary>
    public static bool TryStore(EngineSession to, StoredValue value, CommandWriter transaction) =>
        value.Kind == ValueKind.Stream ? to.TryExecuteAlone(transaction) : to.TryExecute(transaction);

    private static void DescribeStrings(StoredValue value, ReadOnlySpan<byte> key, CommandWriter to)
    {
        ReadOnlySpan<byte> command = value.Kind switch
        {
            ValueKind.String => "SET"u8,
            ValueKind.List => "RPUSH"u8,
            ValueKind.Set => "SADD"u8,
            ValueKind.Hash => "HSET"u8,
            _ => "ZADD"u8,
        };
        // ZADD takes the score before the member.
        int swap = value.Kind == ValueKind.SortedSet ? 1 : 0;
        for (int i = 0; i < value.Strings.Count; i++)
        {
            if (i % StringsMax == 0)
                to.Begin(2 + Math.Min(StringsMax, value.Strings.Count - i)).Add(command).Add(key);
            to.Add(value.Strings[i ^ swap]);
        }
    }
}
