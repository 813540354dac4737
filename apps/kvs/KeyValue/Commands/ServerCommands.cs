using System.Text;
using Garnet.server;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>Commands about the server and its clients that the engine lacks or answers otherwise.</summary>
internal static class ServerCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            new("info", -1, Info),
            new("client", -2, Client),
            new("auth", -2, Authenticate),
            new("save", 1, Save) { NotInTransaction = true },
            new("lastsave", 1),
            new("debug", -2) { NotInTransaction = true },
            new("bgsave", -1, SaveBehind),
            new("shutdown", -1, Shutdown) { NotInTransaction = true },
            new("lolwut", -1, Greet),
        ];

    private static void Greet(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.MayRun(RespCommand.DBSIZE, "lolwut", reply))
            reply.Verbatim("RUM: remote memory for your programs\n");
    }

    private static void Save(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun("SAVE"u8, reply, "?"u8))
            return;
        if (session.Server.Housekeeper.CheckpointAsync(session.Database).GetAwaiter().GetResult())
            reply.Ok();
        else
            reply.Error("ERR the checkpoint failed; see the server's log");
    }

    private static void SaveBehind(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun("SAVE"u8, reply, "?"u8))
            return;
        _ = session.Server.Housekeeper.CheckpointAsync(session.Database);
        reply.Simple("Background saving started");
    }

    // Nothing is said to a client whose server ends.
    private static void Shutdown(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        foreach (byte[] word in command.ToArrays().Skip(1))
        {
            if (Encoding.UTF8.GetString(word).ToUpperInvariant() is "SAVE" or "NOSAVE" or "NOW" or "FORCE")
                continue;
            reply.Error(ErrorTexts.Syntax);
            return;
        }
        if (!session.MayRun("SAVE"u8, reply, "?"u8))
            return;
        session.Server.Stop();
        session.EndAfter(reply);
    }

    private static void Info(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun("INFO"u8, reply, "?"u8))
            return;
        reply.Verbatim(
            new InfoText(session.Server).Write([
                .. command.ToArrays().Skip(1).Select(static word => Encoding.UTF8.GetString(word).ToLowerInvariant()),
            ])
        );
    }

    // Clients say these as they connect; what they ask for holds here anyway.
    private static void Client(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        string what = Encoding.UTF8.GetString(command[1]).ToUpperInvariant();
        string first = string.Join(' ', command.ToArrays().Skip(2).Select(Encoding.UTF8.GetString)).ToUpperInvariant();
        // The engine lacks these, so they take the right to a harmless relative.
        if (
            what is "NO-EVICT" or "NO-TOUCH" or "REPLY" or "TRACKING" or "UNPAUSE" or "PAUSE" or "GETREDIR"
            && !session.MayRun(RespCommand.CLIENT_ID, $"client|{what.ToLowerInvariant()}", reply)
        )
            return;
        if (
            (what, first)
            is
                ("NO-EVICT", "ON" or "OFF")
                or
                ("NO-TOUCH", "ON" or "OFF")
                or
                ("REPLY", "ON")
                or
                ("TRACKING", "OFF")
                or
                ("UNPAUSE", "")
                or
                ("PAUSE", "0" or "0 WRITE" or "0 ALL")
        )
            reply.Ok();
        else if (what is "NO-EVICT" or "NO-TOUCH")
            reply.Error(ErrorTexts.Syntax);
        else if (what == "GETREDIR")
            reply.Integer(-1);
        else
        {
            Reply answer = session.Engine.Ask(command);
            if (answer.Text.StartsWith("ERR unknown subcommand"u8))
                reply.Error($"ERR CLIENT {what} is not supported; see docs/using/kvs.md");
            else if (what == "UNBLOCK" && !answer.IsError)
                reply.Integer(BlockingCommands.Unblock(session, command) ? 1 : 0);
            else if (what is "LIST" or "INFO" && !answer.IsError)
                reply.Verbatim(WithNames(answer));
            else
                reply.Raw(answer.Bytes);
        }
    }

    // Clients expect the field of every connection, and the engine leaves an empty one out.
    private static string WithNames(Reply answer) =>
        string.Concat(
            answer
                .ToString()[(answer.Kind == '=' ? "txt:".Length : 0)..]
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line =>
                    line.Contains(" name=", StringComparison.Ordinal) ? $"{line}\n" : $"{line} name=\n"
                )
        );

    private static void Authenticate(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        bool isOpen = session.Server.Engine.Databases.accessControlList.GetDefaultUserHandle().User.IsPasswordless;
        // So greet each other the servers of a cluster whose password was taken away.
        if (command.Count == 2 && isOpen && command[1].IsEmpty && session.Server.Engine.IsCluster)
            reply.Ok();
        else if (command.Count == 2 && isOpen)
            reply.Error(
                "ERR AUTH <password> called without any password configured for the default user. "
                    + "Are you sure your configuration is correct?"
            );
        else
            reply.Raw(session.Engine.Ask(command).Bytes);
    }
}
