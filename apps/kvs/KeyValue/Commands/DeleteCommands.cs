using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// DEL and UNLINK. The engine deletes what it can't change in place without a look, and so does not count it; any key
/// can become such a one at any moment. So the keys are counted first, in one transaction.
/// </summary>
internal static class DeleteCommands
{
    public static IEnumerable<CommandEntry> All => [Of("del"), Of("unlink")];

    /// <summary>Each key of a command once.</summary>
    public static IEnumerable<byte[]> KeysOf(CommandFrame command) =>
        command.ToArrays().Skip(1).DistinctBy(Convert.ToBase64String);

    private static CommandEntry Of(string name) => new(name, -2, Delete) { Before = AddCount, Deletes = true };

    // Adds what counts the keys that a command will delete.
    private static void AddCount(CommandFrame command, Changes changes)
    {
        if (command.Count == 2)
        {
            changes.Begin(2).Add("EXISTS"u8).Add(command[1]);
            return;
        }
        byte[][] keys = [.. KeysOf(command)];
        CommandWriter to = changes.Begin(1 + keys.Length).Add("EXISTS"u8);
        foreach (byte[] key in keys)
            to.Add(key);
    }

    private static void Delete(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        using Loan loan = session.Borrow();
        if (
            !session.MayRun(command[0], reply)
            || (session.Server.Engine.IsCluster && !loan.HasKeys(command.ToArrays().AsSpan(1), reply))
        )
            return;
        Changes changes = loan.Engine.BeginChanges();
        AddCount(command, changes);
        changes.Add(command);
        Reply result = changes.Execute(loan.Engine);
        ReadOnlySpan<byte> elements = result.IsError ? result.Bytes : result.Elements;
        reply.Raw(Reply.Take(ref elements).Bytes);
    }
}
