using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// DEL and UNLINK of cold keys: the engine deletes what it can't change in place without a look, and so counts none.
/// They are counted first, in one transaction.
/// </summary>
internal static class DeleteCommands
{
    public static IEnumerable<CommandEntry> All => [Of("del"), Of("unlink")];

    private static CommandEntry Of(string name) =>
        new(name, -2, Delete)
        {
            OnlyCold = true,
            Before = AddCount,
            Deletes = true,
            LastKey = -1,
        };

    // Adds what counts the keys that a command will delete.
    private static void AddCount(CommandFrame command, Changes changes)
    {
        byte[][] keys = [.. command.ToArrays().Skip(1).DistinctBy(Convert.ToBase64String)];
        CommandWriter to = changes.Begin(1 + keys.Length).Add("EXISTS"u8);
        foreach (byte[] key in keys)
            to.Add(key);
    }

    private static void Delete(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;

        // Not in the client's own session, whose watched keys a transaction would forget.
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        var changes = new Changes();
        AddCount(command, changes);
        changes.Add(command);
        Reply result = changes.Execute(engine);
        ReadOnlySpan<byte> elements = result.IsError ? result.Bytes : result.Elements;
        reply.Raw(Reply.Take(ref elements).Bytes);
        session.Server.Engine.Return(engine, session.Database);
    }
}
