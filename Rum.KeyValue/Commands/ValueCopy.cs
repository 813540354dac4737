using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Copies a key with its value and its time to live, within a database as one transaction. To another one the copy is
/// made first, and then the original deleted: a crash between leaves both.
/// </summary>
internal static class ValueCopy
{
    // Strings a command; the engine takes far more.
    private const int ElementsMax = 1000;

    /// <summary>False: there is no such key, or there is one in its place already.</summary>
    public static bool Run(
        GarnetEngine engine,
        int fromDatabase,
        byte[] fromKey,
        int toDatabase,
        byte[] toKey,
        bool replace,
        bool delete
    )
    {
        EngineSession from = engine.Borrow(fromDatabase);
        EngineSession to = fromDatabase == toDatabase ? from : engine.Borrow(toDatabase);
        try
        {
            while (true)
            {
                engine.Watch(from, fromDatabase, fromKey);
                engine.Watch(to, toDatabase, toKey);
                bool isFree = to.Ask(to.Question(2).Add("EXISTS"u8).Add(toKey)).Integer == 0;
                var commands = new CommandWriter();
                commands.Begin(1).Add("MULTI"u8);
                if (!isFree)
                    commands.Begin(2).Add("DEL"u8).Add(toKey);
                if ((!isFree && !replace) || !TryDescribe(from, fromKey, commands, toKey))
                {
                    from.Ask(from.Question(1).Add("UNWATCH"u8));
                    to.Ask(to.Question(1).Add("UNWATCH"u8));
                    return false;
                }
                if (delete && to == from)
                    commands.Begin(2).Add("DEL"u8).Add(fromKey);
                commands.Begin(1).Add("EXEC"u8);
                if (!to.TryExecute(commands))
                    continue;
                if (!delete || to == from)
                    return true;
                commands.Clear();
                commands.Begin(1).Add("MULTI"u8).Begin(2).Add("DEL"u8).Add(fromKey).Begin(1).Add("EXEC"u8);
                if (from.TryExecute(commands))
                    return true;

                // The original has changed meanwhile: the copy is old.
                to.Ask(to.Question(2).Add("DEL"u8).Add(toKey));
            }
        }
        finally
        {
            engine.Return(from, fromDatabase);
            if (to != from)
                engine.Return(to, toDatabase);
        }
    }

    // Adds the commands that make the value anew.
    private static bool TryDescribe(EngineSession from, byte[] key, CommandWriter to, byte[] newKey)
    {
        string type = from.Ask(from.Question(2).Add("TYPE"u8).Add(key)).ToString();
        switch (type)
        {
            case "string":
                Reply value = from.Ask(from.Question(2).Add("GET"u8).Add(key));
                if (value.IsNull)
                    return false;
                to.Begin(3).Add("SET"u8).Add(newKey).Add(value.Text);
                break;
            case "list":
                Describe(from.Ask(from.Question(4).Add("LRANGE"u8).Add(key).Add(0).Add(-1)), "RPUSH"u8, to, newKey);
                break;
            case "set":
                Describe(from.Ask(from.Question(2).Add("SMEMBERS"u8).Add(key)), "SADD"u8, to, newKey);
                break;
            case "hash":
                Describe(from.Ask(from.Question(2).Add("HGETALL"u8).Add(key)), "HSET"u8, to, newKey);
                break;
            case "zset":
                Describe(
                    from.Ask(from.Question(5).Add("ZRANGE"u8).Add(key).Add(0).Add(-1).Add("WITHSCORES"u8)),
                    "ZADD"u8,
                    to,
                    newKey,
                    swap: true
                );
                break;
            case "none":
                return false;
            default:
                throw new InvalidOperationException($"cannot copy values of the type {type}");
        }
        long expires = from.Ask(from.Question(2).Add("PEXPIRETIME"u8).Add(key)).Integer;
        if (expires >= 0)
            to.Begin(3).Add("PEXPIREAT"u8).Add(newKey).Add(expires);
        return true;
    }

    // ZRANGE gives member and score, ZADD wants score and member.
    private static void Describe(
        Reply elements,
        ReadOnlySpan<byte> command,
        CommandWriter to,
        byte[] newKey,
        bool swap = false
    )
    {
        ReadOnlySpan<byte> rest = elements.Elements;
        for (int left = elements.Count; left > 0; )
        {
            int now = Math.Min(left, ElementsMax);
            to.Begin(2 + now).Add(command).Add(newKey);
            for (int i = 0; i < now; i++)
            {
                Reply element = Reply.Take(ref rest);
                if (!swap)
                {
                    to.Add(element.Text);
                    continue;
                }
                to.Add(Reply.Take(ref rest).Text).Add(element.Text);
                i++;
            }
            left -= now;
        }
    }
}
