using System.Text;
using Garnet.server;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Scripts;

/// <summary>EVAL, its relatives and SCRIPT.</summary>
internal static class ScriptCommands
{
    private static readonly string[] s_help =
    [
        "SCRIPT <subcommand> [<arg> ...]. Subcommands are:",
        "EXISTS <sha1> [<sha1> ...]",
        "    Report for each script whether it is cached.",
        "FLUSH [ASYNC|SYNC]",
        "    Forget all scripts.",
        "KILL",
        "    Stop the running script, unless it has written.",
        "LOAD <script>",
        "    Cache a script without running it.",
        "HELP",
        "    Print this help.",
    ];

    public static IEnumerable<CommandEntry> All =>
        [
            Eval("eval", RespCommand.EVAL, readsOnly: false),
            Eval("eval_ro", RespCommand.EVAL, readsOnly: true),
            Eval("evalsha", RespCommand.EVALSHA, readsOnly: false),
            Eval("evalsha_ro", RespCommand.EVALSHA, readsOnly: true),
            new("script", -2, Manage) { NotInScripts = true },
        ];

    private static CommandEntry Eval(string name, RespCommand right, bool readsOnly) =>
        new(name, -ScriptInput.WordsBefore, (client, command, reply) =>
        {
            if (client.MayRun(right, name, reply))
                Eval(client, command, right == RespCommand.EVALSHA, readsOnly, reply);
            // A cluster's ASKING holds for one command, and the engine has not seen this one.
            SessionState.SetAsking(client.Engine.Engine, 0);
        }) { NotInScripts = true };

    private static void Eval(ClientSession client, CommandFrame command, bool bySha, bool readsOnly, ReplyWriter reply)
    {
        const string unknown = "NOSCRIPT No matching script. Please use EVAL.";
        ScriptHost host = client.Server.Scripts;
        if (bySha && command[1].Length != Script.ShaDigits)
            reply.Error(unknown);
        else if (!Numbers.TryRead(command[2], out long keys))
            reply.Error(ErrorTexts.NoInteger);
        else if (keys > command.Count - ScriptInput.WordsBefore)
            reply.Error("ERR Number of keys can't be greater than number of args");
        else if (keys < 0)
            reply.Error("ERR Number of keys can't be negative");
        else if ((bySha ? host.Find(command[1]) : host.Prepare(command[1], reply)) is { } script)
            host.Run(client, script, new ScriptInput(command, (int)keys), readsOnly, reply);
        else if (bySha)
            reply.Error(unknown);
    }

    // KILL must not enter the engine, which the script holds.
    private static void Manage(ClientSession client, CommandFrame command, ReplyWriter reply)
    {
        string what = Encoding.UTF8.GetString(command[1][..Math.Min(command[1].Length, 128)]),
            name = $"script|{what.ToLowerInvariant()}";
        (RespCommand right, bool isComplete, OwnCommand? run) = name switch
        {
            "script|load" => (RespCommand.SCRIPT_LOAD, command.Count == 3, Load),
            "script|exists" => (RespCommand.SCRIPT_EXISTS, command.Count >= 3, Exists),
            "script|flush" => (RespCommand.SCRIPT_FLUSH, true, Flush),
            "script|kill" => (RespCommand.SCRIPT_FLUSH, command.Count == 2, Kill),
            "script|debug" => (RespCommand.SCRIPT_LOAD, command.Count == 3, Debug),
            "script|help" => (RespCommand.SCRIPT_EXISTS, command.Count == 2, Help),
            _ => (RespCommand.NONE, false, (OwnCommand?)null),
        };
        if (run is null)
            reply.Error($"ERR unknown subcommand '{what}'. Try SCRIPT HELP.");
        else if (!isComplete)
            reply.Error($"ERR wrong number of arguments for '{name}' command");
        else if (client.MayRun(right, name, reply))
            run(client, command, reply);
    }

    private static void Load(ClientSession client, CommandFrame command, ReplyWriter reply) =>
        client.Server.Scripts.Load(command[2], reply);

    private static void Exists(ClientSession client, CommandFrame command, ReplyWriter reply)
    {
        reply.Array(command.Count - 2);
        foreach (byte[] sha in command.ToArrays().AsSpan(2))
            reply.Integer(client.Server.Scripts.Find(sha) is null ? 0 : 1);
    }

    private static void Flush(ClientSession client, CommandFrame command, ReplyWriter reply)
    {
        if (command.Count > 3 || (command.Count == 3 && !command[2].Is("sync") && !command[2].Is("async")))
        {
            reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
            return;
        }
        client.Server.Scripts.Flush();
        reply.Ok();
    }

    private static void Kill(ClientSession client, CommandFrame command, ReplyWriter reply)
    {
        if (client.Server.Scripts.Kill() is { } error)
            reply.Error(error);
        else
            reply.Ok();
    }

    private static void Debug(ClientSession client, CommandFrame command, ReplyWriter reply)
    {
        if (command[2].Is("no"))
            reply.Ok();
        else if (command[2].Is("yes") || command[2].Is("sync"))
            reply.Error("ERR SCRIPT DEBUG is not supported; debug the script with redis-server");
        else
            reply.Error("ERR Use SCRIPT DEBUG YES/SYNC/NO");
    }

    private static void Help(ClientSession client, CommandFrame command, ReplyWriter reply)
    {
        reply.Array(s_help.Length);
        foreach (string line in s_help)
            reply.Simple(line);
    }
}
