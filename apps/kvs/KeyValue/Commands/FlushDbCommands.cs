using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>FLUSHALL and FLUSHDB, after which nothing comes back, whenever the server is killed.</summary>
internal static class FlushDbCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            new("flushall", -1, static (session, command, reply) =>
                Flush(
                    session,
                    command,
                    reply,
                    [.. session.Server.Engine.Databases.GetDatabasesSnapshot().Select(one => one.Id)]
                )
            ),
            new("flushdb", -1, static (session, command, reply) => Flush(session, command, reply, session.Database)),
        ];

    private static void Flush(
        ClientSession session,
        CommandFrame command,
        ReplyWriter reply,
        params ReadOnlySpan<int> databases
    )
    {
        if (command.Count > 2 || (command.Count == 2 && !command[1].Is("SYNC") && !command[1].Is("ASYNC")))
        {
            reply.Error(ErrorTexts.Syntax);
            return;
        }
        if (!session.MayRun(command[0], reply, "?"u8))
            return;
        // A write or a copy that is under way would bring its key back, or be logged on the wrong side.
        ServerContext server = session.Server;
        using (server.Gate.EnterAlone())
        {
            foreach (int database in databases)
            {
                server.Housekeeper.WithoutCleaning(database, () => server.Engine.Flush(database));
                server.Events.Forget(database);
            }
        }
        reply.Ok();
    }
}
