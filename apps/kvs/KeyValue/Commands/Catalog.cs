using Garnet.server;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Events;
using Rum.KeyValue.Scripts;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>All commands: the engine's, and those that this server carries out itself.</summary>
internal static class Catalog
{
    /// <summary>Makes the table for a store, or one that only describes the commands.</summary>
    public static CommandTable Build(SiloStore? store = null)
    {
        var expiries = new FieldExpiries(store);
        Dictionary<string, CommandEntry> all = [];
        foreach (RespCommandsInfo info in AddedCommands.OfEngine)
            all[info.Name.ToLowerInvariant()] = new CommandEntry(
                info.Name.ToLowerInvariant(),
                info.Arity,
                NeedsRoom: info.Flags.HasFlag(RespCommandFlags.DenyOom)
            )
            {
                Writes = info.Flags.HasFlag(RespCommandFlags.Write),
                Waits = info.Flags.HasFlag(RespCommandFlags.Blocking),
                NotInScripts = IsNotForScripts(info) || (info.SubCommands ?? []).Any(IsNotForScripts),
            };
        foreach (
            CommandEntry own in (CommandEntry[])
                [
                    .. TransactionCommands.All,
                    .. ConnectionCommands.All,
                    .. FlushDbCommands.All,
                    .. KeyspaceCommands.All,
                    .. ScanCommands.All,
                    .. SortCommand.All,
                    .. ConfigCommand.All,
                    .. AclCommand.All,
                    .. ServerCommands.All,
                    .. BlockingCommands.All,
                    .. ChannelCommands.All,
                    .. GeoCommands.All,
                    .. GeoSearch.All,
                    .. SetAlgebra.All,
                    .. IncrementCommand.All,
                    .. ScoreCommands.All,
                    .. StreamCommands.All,
                    .. DeleteCommands.All,
                    .. GrowCommands.All,
                    .. BitOpCommand.All,
                    .. TrimCommand.All,
                    .. PopCommand.All,
                    .. RandomMembers.All,
                    .. CollectionScans.All,
                    .. StringCommands.All,
                    .. Counters.All,
                    .. CollectionCommands.All(expiries),
                    .. expiries.All,
                    .. HyperLogLogCommands.All,
                    .. BitCommands.All,
                    .. DumpCommands.All,
                    .. Export.All,
                    .. MigrateCommand.All,
                    .. ScriptCommands.All,
                ]
        )
        {
            CommandEntry engines = all.GetValueOrDefault(own.Name, own);
            all[own.Name] = own with
            {
                Writes = engines.Writes || own.NeedsRoom,
                Waits = engines.Waits || own.Waits,
                NotInScripts = engines.NotInScripts || own.Immediate || own.NotInTransaction || own.Waits,
            };
        }
        foreach (Signature signature in Signature.All)
        foreach (string name in signature.Names.Split(' '))
            all[name] = all[name] with { Signature = signature };
        foreach (string name in all.Keys.ToArray())
            all[name] = Subcommands.AddTo(all[name]);
        return new CommandTable(
            all.Values.Select(static one =>
                one with
                {
                    Event = KeyEventTable.Of(one.Name),
                    FedKey = BlockingCommands.FedKeyOf(one.Name),
                }
            )
        );
    }

    private static bool IsNotForScripts(RespCommandsInfo info) =>
        info.Flags.HasFlag(RespCommandFlags.NoScript) && info.Command != RespCommand.SPUBLISH;
}
