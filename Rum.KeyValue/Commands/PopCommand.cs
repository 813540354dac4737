using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// SPOP, by removing members that were drawn. Garnet 2.2.13 logs the command as it came, and draws others when a start
/// repeats it.
/// </summary>
internal static class PopCommand
{
    public static IEnumerable<CommandEntry> All => [new("spop", -2, Run) { LastKey = 1 }];

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        long count = 1;
        if (command.Count > 3 || (command.Count == 3 && (!Numbers.TryRead(command[2], out count) || count < 0)))
        {
            reply.Error(command.Count > 3 ? "ERR syntax error" : "ERR value is out of range, must be positive");
            return;
        }

        // Not in the client's own session, whose watched keys a transaction would forget.
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        ReadOnlySpan<byte> bytes;
        do
        {
            session.Server.Engine.Watch(engine, session.Database, command[1]);
            bytes = Draw(engine, command[1], count).ToArray();
        } while (!TryRemove(engine, command[1], bytes));
        session.Server.Engine.Return(engine, session.Database);

        Reply drawn = Reply.Take(ref bytes);
        if (drawn.IsError)
        {
            reply.Raw(drawn.Bytes);
            return;
        }
        if (command.Count == 3)
            reply.Set(drawn.Count);
        else if (drawn.Count == 0)
            reply.Null();
        reply.Raw(drawn.Elements);
    }

    private static ReadOnlySpan<byte> Draw(EngineSession engine, ReadOnlySpan<byte> key, long count)
    {
        // For none the engine wouldn't look at the key's type.
        Reply drawn = engine.Ask(
            engine.Question(3).Add("SRANDMEMBER"u8).Add(key).Add(Math.Clamp(count, 1, int.MaxValue))
        );
        return count > 0 || drawn.IsError ? drawn.Bytes : "*0\r\n"u8;
    }

    // False: the set has changed since they were drawn.
    private static bool TryRemove(EngineSession engine, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes)
    {
        Reply drawn = Reply.Take(ref bytes);
        CommandWriter all = engine.Question(1).Add("MULTI"u8);
        if (!drawn.IsError && drawn.Count > 0)
        {
            all.Begin(2 + drawn.Count).Add("SREM"u8).Add(key);
            for (ReadOnlySpan<byte> members = drawn.Elements; !members.IsEmpty; )
                all.Add(Reply.Take(ref members).Text);
        }
        // Also with nothing in it: it ends the watch.
        return engine.TryExecute(all.Begin(1).Add("EXEC"u8));
    }
}
