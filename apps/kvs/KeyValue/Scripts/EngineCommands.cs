using System.Text;
using Garnet.server;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Scripts;

/// <summary>What the engine's table says of the commands that scripts call.</summary>
internal static class EngineCommands
{
    /// <summary>Where a command has its first key; 0: it has none.</summary>
    public static int FirstKeyOf(string name) =>
        AddedCommands.WithEngines.GetValueOrDefault(name)?.KeySpecifications
            is [{ BeginSearch: BeginSearchIndex begin } first, ..]
            ? begin.Index + (first.FindKeys is FindKeysKeyNum counted ? counted.FirstKey : 0)
            : 0;

    /// <summary>The right that a command or its subcommand needs; null: the engine lacks the command.</summary>
    public static RespCommand? RightFor(string name, CommandFrame command)
    {
        RespCommandsInfo? info = AddedCommands.WithEngines.GetValueOrDefault(name);
        string full = command.Count > 1 ? $"{name}|{Encoding.UTF8.GetString(command[1])}" : "";
        RespCommandsInfo? subcommand = info?.SubCommands?.FirstOrDefault(one =>
            one.Name.Equals(full, StringComparison.OrdinalIgnoreCase)
        );
        return (subcommand ?? info)?.Command is { } right and not RespCommand.NONE ? right : null;
    }
}
