using System.CommandLine;
using System.Net;
using Rum.Cli.Commands;
using Rum.SharedMap.Wire;

namespace Rum.Cli.Maps;

/// <summary>The map that a command works on, and what the command was given.</summary>
internal sealed record MapTarget(RumSharedMap Map, string Name, ParseResult Parsed, bool Json, CancellationToken Stop)
{
    /// <summary>Adds the map's name as the first argument, the options that locate it, and the action.</summary>
    public static Command Bind(Command command, Func<MapTarget, Task> action)
    {
        var name = new Argument<string>("map") { Description = "The map's name, within the tenant of RUM_KEY_FILE" };
        var endpoints = new Option<string?>("--endpoints")
        {
            Description = "Where the silos serve maps (default: their ports + 60)",
            HelpName = "host:port,...",
        };
        command.Arguments.Insert(0, name);
        command.Options.Add(endpoints);
        ClusterOptions cluster = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                try
                {
                    using var map = new RumSharedMap(
                        new()
                        {
                            Name = parsed.GetRequiredValue(name),
                            Endpoints = parsed.GetValue(endpoints)
                                ?? string.Join(',', cluster.Addresses(parsed).Current.Select(EndpointOf)),
                            ConnectTimeout = TimeSpan.FromSeconds(10),
                        }
                    );
                    await action(
                        new(map, parsed.GetRequiredValue(name), parsed, parsed.GetValue(cluster.Json), stop.Token)
                    );
                }
                catch (ArgumentException e)
                {
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        e.Message.Replace($" (Parameter '{e.ParamName}')", "")
                    );
                }
                catch (RumSharedMapException e)
                {
                    throw new CommandFailedException(
                        e.Error == RumSharedMapError.Unavailable ? ExitCode.NoSilo : ExitCode.Failed,
                        e.Message
                    );
                }
                catch (OperationCanceledException)
                {
                    throw new CommandFailedException(
                        ExitCode.Interrupted,
                        $"stopped; the {command.Name} is incomplete"
                    );
                }
            }
        );
        return command;
    }

    /// <summary>Keeps a misspelled name, or another tenant's key, from looking like an empty map.</summary>
    public async Task RequireAsync()
    {
        if (await Map.GetSizeAsync(Stop) == 0)
            throw new CommandFailedException(
                ExitCode.Failed,
                $"there is no map {Name}. rum map list shows all maps; a tenant's map needs its key in RUM_KEY_FILE"
            );
    }

    private static IPEndPoint EndpointOf(IPEndPoint silo) => new(silo.Address, silo.Port + MapLimits.PortOffset);
}
