using Rum.KeyValue.Dumps;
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
            reply.Error(command.Count > 3 ? ErrorTexts.Syntax : "ERR value is out of range, must be positive");
            return;
        }

        // Not in the client's own session, whose watched keys a transaction would forget.
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        string? error;
        byte[][][] drawn;
        do
        {
            session.Server.Engine.Watch(engine, session.Database, command[1]);
            error = RandomMembers.Draw(engine, ValueKind.Set, command[1], count, out drawn);
        } while (!TryRemove(engine, command[1], drawn));
        session.Server.Engine.Return(engine, session.Database);

        if (error is not null)
            reply.Error(error);
        else if (command.Count == 3)
            reply.Set(drawn.Length);
        else if (drawn.Length == 0)
            reply.Null();
        foreach (byte[][] member in drawn)
            reply.Bulk(member[0]);
    }

    // False: the set has changed since they were drawn.
    private static bool TryRemove(EngineSession engine, ReadOnlySpan<byte> key, byte[][][] drawn)
    {
        CommandWriter all = engine.Question(1).Add("MULTI"u8);
        if (drawn.Length > 0)
            all.Begin(2 + drawn.Length).Add("SREM"u8).Add(key);
        foreach (byte[][] member in drawn)
            all.Add(member[0]);
        // Also with nothing in it: it ends the watch.
        return engine.TryExecute(all.Begin(1).Add("EXEC"u8));
    }
}
