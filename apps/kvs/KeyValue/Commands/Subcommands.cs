using System.Globalization;
using Garnet.server;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Scripts;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// The commands that have subcommands. Names and arities are checked here, because the engine loses track of a
/// transaction that contains a subcommand it does not know.
/// </summary>
internal static class Subcommands
{
    // Those of Redis 7.0 except HELP, with their arities and any most strings. "!" marks the ones that are refused.
    private static readonly Dictionary<string, string> s_all = new()
    {
        ["acl"] =
            "cat -2 3, deluser -3, !dryrun -4, genpass -2 3, getuser 3, list 2, load 2, !log -2, save 2, "
            + "setuser -3, users 2, whoami 2",
        ["client"] =
            "caching 3, getname 2, getredir 2, id 2, info 2, kill -3, list -2, no-evict 3, no-touch 3, "
            + "pause -3, reply 3, setname 3, tracking -3, trackinginfo 2, unblock -3 4, unpause 2",
        ["cluster"] =
            "addslots -3, addslotsrange -4, bumpepoch 2, !count-failure-reports 3, countkeysinslot 3, "
            + "delslots -3, delslotsrange -4, failover -2, !flushslots 2, forget 3, getkeysinslot 4, info 2, "
            + "keyslot 3, !links 2, meet -4, myid 2, nodes 2, replicas 3, replicate 3, reset -2, "
            + "!saveconfig 2, set-config-epoch 3, setslot -4, shards 2, !slaves 3, slots 2",
        ["command"] = "count 2, docs -2, getkeys -4, getkeysandflags -4, info -2, list -2",
        ["config"] = "get -3, resetstat 2, rewrite 2, set -4",
        ["latency"] = "!doctor 2, !graph 3, !histogram -2, history 3, latest 2, reset -2",
        ["memory"] = "!doctor 2, !malloc-stats 2, !purge 2, !stats 2, usage -3",
        ["module"] = "list 2, !load -3, !loadex -3, !unload 3",
        ["object"] = "encoding 3, freq 3, idletime 3, refcount 3",
        ["pubsub"] = "channels -2 3, numpat 2, numsub -2, shardchannels -2 3, shardnumsub -2",
        ["script"] = "debug 3, exists -3, flush -2, kill 2, load 3",
        ["slowlog"] = "get -2 3, len 2, reset 2",
    };

    // The latency monitor is off, as it is in Redis by default, and there are no modules.
    private static readonly Dictionary<string, OwnCommand> s_own = new()
    {
        ["latency|history"] = static (_, _, reply) => reply.Array(0),
        ["latency|latest"] = static (_, _, reply) => reply.Array(0),
        ["latency|reset"] = static (_, _, reply) => reply.Integer(0),
        ["module|list"] = static (_, _, reply) => reply.Array(0),
        ["object|encoding"] = StreamCommands.TellEncoding,
        ["cluster|migrate"] = ArrivingKeys.Receive,
        ["command|list"] = CommandLists.List,
        ["command|getkeys"] = CommandLists.KeysOf,
        ["command|getkeysandflags"] = CommandLists.KeysOf,
        ["acl|cat"] = CommandLists.OfCategory,
    };

    /// <summary>Gives a command its subcommands, if it has any. The engine's own additions remain available.</summary>
    public static CommandEntry AddTo(CommandEntry container)
    {
        if (!s_all.TryGetValue(container.Name, out string? listed))
            return container;
        Dictionary<string, CommandEntry> all = new(StringComparer.OrdinalIgnoreCase);
        RespCommandsInfo.TryGetRespCommandsInfo(
            out IReadOnlyDictionary<string, RespCommandsInfo> engines,
            externalOnly: false
        );
        foreach (
            RespCommandsInfo info in engines.GetValueOrDefault(container.Name.ToUpperInvariant())?.SubCommands ?? []
        )
            all[info.Name[(container.Name.Length + 1)..]] = new(
                info.Name.ToLowerInvariant(),
                -2,
                s_own.GetValueOrDefault(info.Name.ToLowerInvariant())
            );
        List<string> help = [$"{container.Name.ToUpperInvariant()} <subcommand> [<arg> ...]. Subcommands are:"];
        foreach (string[] one in listed.Split(", ").Select(static one => one.Split(' ')))
        {
            string word = one[0].TrimStart('!'),
                name = $"{container.Name}|{word}";
            int most = one.Length > 2 ? int.Parse(one[2], CultureInfo.InvariantCulture) : int.MaxValue;
            OwnCommand? own = word == one[0] ? s_own.GetValueOrDefault(name) : Refuse;
            all[word] = new(name, int.Parse(one[1], CultureInfo.InvariantCulture), (session, command, reply) =>
                Run(container, command.Count > most ? RefuseCount : own, session, command, reply)
            );
            if (word == one[0])
                help.Add(word.ToUpperInvariant());
        }
        all["help"] = new($"{container.Name}|help", 2, (session, command, reply) =>
            Run(container, (_, _, to) => Write(help, to), session, command, reply)
        );
        CommandEntry? Find(CommandFrame command) =>
            command.Count > 1 ? all.GetValueOrDefault(command[1].Shown()) : null;
        return container with
        {
            Subcommands = all,
            Own = (session, command, reply) => (Find(command)?.Own ?? container.Own!)(session, command, reply),
            OnlyIf = command => Find(command)?.Own is not null || container.NeedsOwn(command, false, false),
        };
    }

    private static void Run(
        CommandEntry container,
        OwnCommand? own,
        ClientSession session,
        CommandFrame command,
        ReplyWriter reply
    )
    {
        if (container.Name == "cluster" && !session.Server.Engine.IsCluster)
            own = static (_, _, to) => to.Error(ErrorTexts.NoCluster);
        if (own is null && container.NeedsOwn(command, false, false))
            container.Own!(session, command, reply);
        else if (own is null)
            reply.Raw(session.Engine.Ask(command).Bytes);
        else if (session.MayRun(RightFor(container, command), container.Name, reply))
            own(session, command, reply);
    }

    // A subcommand that the engine lacks needs the right to its whole command, or to a relative that is @dangerous too.
    private static RespCommand RightFor(CommandEntry container, CommandFrame command) =>
        EngineCommands.RightFor(container.Name, command)!.Value switch
        {
            RespCommand.LATENCY => RespCommand.LATENCY_HISTOGRAM,
            RespCommand right => right,
        };

    private static void RefuseCount(ClientSession session, CommandFrame command, ReplyWriter reply) =>
        reply.Error(
            $"ERR unknown subcommand or wrong number of arguments for '{command[1].Shown()}'. "
                + $"Try {command[0].Shown().ToUpperInvariant()} HELP."
        );

    private static void Refuse(ClientSession session, CommandFrame command, ReplyWriter reply) =>
        reply.Error(
            $"ERR {$"{command[0].Shown()} {command[1].Shown()}".ToUpperInvariant()} is not supported; "
                + "see docs/using/kvs.md"
        );

    private static void Write(List<string> help, ReplyWriter reply)
    {
        reply.Array(help.Count);
        help.ForEach(reply.Simple);
    }
}
