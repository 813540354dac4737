using System.Text;
using Garnet.server;
using Garnet.server.ACL;
using Rum.KeyValue.Access;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>The subcommands of ACL that change or show key and channel patterns. The engine runs the others.</summary>
internal static class AclCommand
{
    public static IEnumerable<CommandEntry> All => [new("acl", -2, Run)];

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        byte[][] words = command.ToArrays();
        string name = Encoding.ASCII.GetString(words[1]).ToLowerInvariant();
        RespCommand own = (name, words.Length) switch
        {
            ("setuser", >= 3) => RespCommand.ACL_SETUSER,
            ("deluser", >= 3) => RespCommand.ACL_DELUSER,
            ("getuser", 3) => RespCommand.ACL_GETUSER,
            ("list", 2) => RespCommand.ACL_LIST,
            ("load", 2) => RespCommand.ACL_LOAD,
            ("save", 2) => RespCommand.ACL_SAVE,
            _ => RespCommand.NONE,
        };
        if (own == RespCommand.NONE)
            reply.Raw(session.Engine.Ask(command).Bytes);
        else if (!SessionState.MayRun(session.Engine.Engine, own))
            reply.Error($"NOPERM this user has no permissions to run the 'acl|{name}' command");
        else if (own == RespCommand.ACL_GETUSER)
            Describe(session, command, reply);
        else
            Run(session.Server, own, words[2..], reply);
    }

    private static void Run(ServerContext server, RespCommand command, byte[][] arguments, ReplyWriter reply)
    {
        UserList users = server.Users;
        try
        {
            switch (command)
            {
                case RespCommand.ACL_LIST:
                    User[] all = [.. users.All];
                    reply.Array(all.Length);
                    foreach (User user in all)
                        reply.Bulk(ScopedUser.Describe(user));
                    return;
                case RespCommand.ACL_DELUSER:
                    string[] names = [.. arguments.Select(static one => Encoding.ASCII.GetString(one))];
                    if (names.Contains(UserList.Default))
                        throw new FormatException("The 'default' user cannot be removed");
                    reply.Integer(names.Count(users.Delete));
                    return;
                case RespCommand.ACL_SETUSER:
                    Set(server, arguments);
                    break;
                case var _ when !users.HasFile:
                    throw new FormatException("This server has no ACL file. Start it with --acl FILE");
                case RespCommand.ACL_LOAD:
                    users.Load(server.Password);
                    break;
                default:
                    users.Save();
                    break;
            }
            reply.Ok();
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            reply.Error($"ERR {e.Message}");
        }
    }

    private static void Set(ServerContext server, byte[][] arguments)
    {
        if (arguments[0] is [] || arguments[0].Any(static one => one <= ' '))
            throw new FormatException("Usernames can't contain spaces or null characters");
        // A file may name commands of Redis that are missing here; in a command that is more likely a typing error.
        foreach (byte[] rule in arguments[1..])
        {
            if (
                rule is [(byte)'+' or (byte)'-', not (byte)'@', ..]
                && server.Table.Find(
                    rule.AsSpan(1, (rule.IndexOf((byte)'|') is > 0 and int bar ? bar : rule.Length) - 1)
                )
                    is null
            )
                throw new FormatException(
                    $"Error in ACL SETUSER modifier '{Encoding.ASCII.GetString(rule)}': Unknown command"
                );
        }
        server.Users.Set(Encoding.ASCII.GetString(arguments[0]), arguments[1..]);
    }

    private static void Describe(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        Reply found = session.Engine.Ask(command);
        if (
            found.IsNull
            || found.IsError
            || session.Server.Users.Find(Encoding.ASCII.GetString(command[2])) is not { } user
        )
        {
            reply.Raw(found.Bytes);
            return;
        }
        KeyRules rules = ScopedUser.RulesOf(user);
        reply.Map(found.Count / 2 + 2);
        reply.Raw(found.Elements);
        reply.Bulk("keys");
        reply.Bulk(Encoding.Latin1.GetBytes(rules.Keys));
        reply.Bulk("channels");
        reply.Bulk(Encoding.Latin1.GetBytes(rules.Channels));
    }
}
