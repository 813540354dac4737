using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// LTRIM at both ends of a list. For an empty element behind what stays, Garnet 2.2.13 removes the first empty one of
/// the list; so it trims one end after the other.
/// </summary>
internal static class TrimCommand
{
    public static IEnumerable<CommandEntry> All => [new("ltrim", 4, Run) { OnlyIf = TrimsBothEnds, LastKey = 1 }];

    private static bool TrimsBothEnds(CommandFrame command) =>
        command[2] is not [(byte)'0'] && !command[3].SequenceEqual("-1"u8);

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        ReadOnlySpan<byte> key = command[1];
        Numbers.TryRead(command[2], out long start);
        Numbers.TryRead(command[3], out long end);

        // Not in the client's own session, whose watched keys a transaction would forget.
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        while (true)
        {
            session.Server.Engine.Watch(engine, session.Database, key);
            Reply length = engine.Ask(engine.Question(2).Add("LLEN"u8).Add(key));
            if (length.IsError)
            {
                reply.Raw(length.Bytes);
                engine.Ask(engine.Question(1).Add("UNWATCH"u8));
                break;
            }
            long count = length.Integer,
                first = Math.Clamp(start < 0 ? count + start : start, 0, count);
            CommandWriter all = engine.Question(1).Add("MULTI"u8);
            all.Begin(4).Add("LTRIM"u8).Add(key).Add(0).Add(Math.Clamp(end, -count - 1, count));
            all.Begin(4).Add("LTRIM"u8).Add(key).Add(first).Add(-1);
            if (!engine.TryExecute(all.Begin(1).Add("EXEC"u8)))
                continue;
            reply.Ok();
            break;
        }
        session.Server.Engine.Return(engine, session.Database);
    }
}
