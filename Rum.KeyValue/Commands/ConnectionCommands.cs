using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>What concerns the connection alone.</summary>
internal static class ConnectionCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            new("quit", -1, Quit, Immediate: true),
            new("reset", 1, Reset, Immediate: true),
            new("hello", -1, Hello),
            new("wait", 3, Wait) { Waits = true },
            new("select", 2, Select),
        ];

    // What follows in the same packet isn't carried out.
    private static void Quit(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        reply.Ok();
        session.EndAfter(reply);
    }

    private static void Reset(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        session.StartOver();
        reply.Simple("RESET");
    }

    private static void Hello(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        Reply answer = session.Engine.Ask(command);
        if (!answer.IsError && command.Count > 1)
            session.IsResp3 = command[1].SequenceEqual("3"u8);
        reply.Raw(answer.Bytes);
    }

    // There are no replicas to count, but what waits for them wants its writes to be safe: they are in the silos when
    // this returns.
    private static void Wait(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!Numbers.TryRead(command[1], out _))
            reply.Error(ErrorTexts.NoInteger);
        else if (!Numbers.TryRead(command[2], out long timeout))
            reply.Error("ERR timeout is not an integer or out of range");
        else if (timeout < 0)
            reply.Error("ERR timeout is negative");
        else
        {
            session.Server.Engine.Commit();
            reply.Integer(0);
        }
    }

    // The engine takes no SELECT within a transaction, and must not create a database by itself.
    private static void Select(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!Numbers.TryRead(command[1], out long database))
        {
            reply.Error(ErrorTexts.NoInteger);
            return;
        }
        if (database >= 0 && database < session.Server.Engine.DatabasesMax)
            session.Server.Engine.Ensure((int)database);
        Reply selected = session.Engine.Ask(command);
        if (selected.IsOk)
            session.Database = (int)database;
        reply.Raw(selected.Bytes);
    }
}
