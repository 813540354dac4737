using Garnet.server;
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
            new("commitaof", -1, Commit) { Waits = true },
            new("select", 2, Select),
            new("asking", 1, OnlyInCluster),
            new("readonly", 1, OnlyInCluster),
            new("readwrite", 1, OnlyInCluster),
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

    private static void OnlyInCluster(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.Server.Engine.IsCluster)
            reply.Raw(session.Engine.Ask(command).Bytes);
        else if (session.IsAllowed(command, reply))
            reply.Error(ErrorTexts.NoCluster);
    }

    private static void Hello(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (ErrorOfHello(session, command.ToArrays()) is { } error)
        {
            reply.Error(error);
            return;
        }
        CommandWriter question = session.Engine.Question(Math.Min(command.Count, 2)).Add(command[0]);
        Reply answer = session.Engine.Ask(command.Count > 1 ? question.Add(command[1]) : question);
        if (!answer.IsError && command.Count > 1)
            session.IsResp3 = command[1].SequenceEqual("3"u8);
        reply.Raw(answer.Bytes);
    }

    // Carries the options out in their order, up to the first that fails.
    private static string? ErrorOfHello(ClientSession session, ReadOnlySpan<byte[]> words)
    {
        EngineSession engine = session.Engine;
        if (words.Length == 1)
            return null;
        if (!Numbers.TryRead(words[1], out long version))
            return "ERR Protocol version is not an integer or out of range";
        if (version is not (2 or 3))
            return "NOPROTO unsupported protocol version";
        for (words = words[2..]; !words.IsEmpty; )
        {
            bool logsIn = words[0].Is("AUTH") && words.Length > 2;
            if (!logsIn && !(words[0].Is("SETNAME") && words.Length > 1))
                return $"ERR Syntax error in HELLO option '{words[0].Shown()}'";
            if (logsIn && words[1].Length == 0)
                return ErrorTexts.WrongPassword;
            CommandWriter question = logsIn
                ? engine.Question(3).Add(words[0]).Add(words[1]).Add(words[2])
                : engine.Question(4).Add("HELLO"u8).Add(session.IsResp3 ? 3 : 2).Add(words[0]).Add(words[1]);
            if (engine.Ask(question) is { IsError: true } refusal)
                return refusal.ToString();
            words = words[(logsIn ? 3 : 2)..];
        }
        return null;
    }

    // There are no replicas to count, but what waits for them wants its writes to be safe: they are in the silos when
    // this returns.
    private static void Wait(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(RespCommand.PING, "wait", reply))
            return;
        if (!Numbers.TryRead(command[1], out _))
            reply.Error(ErrorTexts.NoInteger);
        else if (!Numbers.TryRead(command[2], out long timeout))
            reply.Error("ERR timeout is not an integer or out of range");
        else if (timeout < 0)
            reply.Error("ERR timeout is negative");
        else
        {
            session.CommitBeforeReply();
            reply.Integer(0);
        }
    }

    // The engine's own would wait within its call, where it can keep the commit from beginning.
    private static void Commit(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.IsAllowed(command, reply))
            return;
        session.CommitBeforeReply();
        reply.Simple("AOF file committed");
    }

    // The engine takes no SELECT within a transaction, and must not create a database by itself.
    private static void Select(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!KeyspaceCommands.TryDatabase(session, command[1], reply, out int database))
            return;
        session.Server.Engine.Ensure(database);
        Reply selected = session.Engine.Ask(command);
        if (selected.IsOk)
            session.Database = database;
        reply.Raw(selected.Bytes);
    }
}
