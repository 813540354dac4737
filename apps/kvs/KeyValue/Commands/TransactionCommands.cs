using Garnet.server;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>MULTI and what ends it.</summary>
internal static class TransactionCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            new("multi", 1, Multi, Immediate: true),
            new("exec", 1, Exec, Immediate: true),
            new("discard", 1, Discard, Immediate: true),
            new("watch", -2, Watch, Immediate: true) { LastKey = -1 },
            new("unwatch", 1, static (session, _, reply) => reply.Raw(session.Unwatch().Bytes)),
        ];

    private static void Multi(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.InTransaction)
        {
            reply.Error("ERR MULTI calls can not be nested");
            return;
        }
        // If the engine refused either of them later, it would run the commands one by one, or never end them.
        if (!session.MayRun(RespCommand.MULTI, "multi", reply) || !session.MayRun(RespCommand.EXEC, "exec", reply))
            return;
        session.BeginTransaction();
        reply.Ok();
    }

    private static void Exec(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.InTransaction)
            session.RunTransaction(reply);
        else
            reply.Error("ERR EXEC without MULTI");
    }

    private static void Discard(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.InTransaction)
        {
            reply.Error("ERR DISCARD without MULTI");
            return;
        }
        session.DropTransaction();
        reply.Ok();
    }

    private static void Watch(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.InTransaction)
        {
            reply.Error("ERR WATCH inside MULTI is not allowed");
            return;
        }
        // The engine ends a connection for WATCH without keys; this has the same category of rights.
        if (!session.MayRun("DISCARD"u8, reply))
            return;
        foreach (byte[] key in command.ToArrays().Skip(1))
            session.Watch(key);
        reply.Ok();
    }
}
