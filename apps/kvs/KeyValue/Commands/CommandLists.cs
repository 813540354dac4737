using System.Text;
using Garnet.server;
using Rum.KeyValue.Access;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>COMMAND LIST, COMMAND GETKEYS and ACL CAT.</summary>
internal static class CommandLists
{
    public static void List(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        bool filters = command.Count == 5 && command[2].Is("FILTERBY");
        if (command.Count == 2)
            Write(Matching(session.Server.Table, "*"), reply);
        else if (filters && command[3].Is("PATTERN"))
            Write(Matching(session.Server.Table, command[4].Shown()), reply);
        else if (filters && command[3].Is("ACLCAT"))
            Write(InCategory(command[4].Shown()), reply);
        else if (filters && command[3].Is("MODULE"))
            reply.Array(0);
        else
            reply.Error(ErrorTexts.Syntax);
    }

    /// <summary>The engine would take a number for the command that has it in its own table.</summary>
    public static void KeysOf(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.Server.Table.Find(command[2]) is null)
            reply.Error("ERR Invalid command specified");
        else
            reply.Raw(session.Engine.Ask(command).Bytes);
    }

    public static void OfCategory(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.IsAllowed(command, reply))
            return;
        if (command.Count == 2)
            reply.Raw(session.Engine.Ask(command).Bytes);
        else if (CategoryOf(command[2].Shown()) == RespAclCategories.None)
            reply.Error($"ERR Unknown category '{command[2].Shown(128)}'");
        else
            Write(InCategory(command[2].Shown()), reply);
    }

    private static RespAclCategories CategoryOf(string name) =>
        Enum.GetValues<RespAclCategories>()
            .FirstOrDefault(one => one.ToString().Equals(name, StringComparison.OrdinalIgnoreCase));

    private static string[] InCategory(string name)
    {
        RespAclCategories category = CategoryOf(name);
        return
        [
            .. from command in AddedCommands.OfEngine.Concat(AddedCommands.All)
            from one in (RespCommandsInfo[])[command, .. command.SubCommands ?? []]
            where (one.AclCategories & category) != 0
            select one.Name.ToLowerInvariant(),
        ];
    }

    private static string[] Matching(CommandTable table, string pattern)
    {
        byte[] glob = Encoding.UTF8.GetBytes(pattern.ToLowerInvariant());
        return
        [
            .. from command in table.Entries
            from one in (CommandEntry[])[command, .. command.Subcommands?.Values ?? []]
            where KeyRules.Matches(glob, Encoding.ASCII.GetBytes(one.Name))
            select one.Name,
        ];
    }

    private static void Write(string[] names, ReplyWriter reply)
    {
        reply.Array(names.Length);
        Array.ForEach(names, reply.Bulk);
    }
}
