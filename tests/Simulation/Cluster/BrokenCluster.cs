using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.FastPath.Drivers;
using Rum.FastPath.Keys;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Simulation.Cluster;

/// <summary>What is wrong on purpose, to see that the checkers notice.</summary>
internal sealed record BrokenCluster
{
    public static readonly BrokenCluster Nothing = new();

    /// <summary>A seed that shows it.</summary>
    public int Shows { get; init; } = 1;

    /// <summary>An operator's command that provokes it. It is repeated while a live session is in its way.</summary>
    public Command? Provocation { get; init; }

    /// <summary>A rule that page servers don't keep.</summary>
    public ReplicaDefect Replica { get; init; }

    /// <summary>A rule that seals don't keep, where there are any.</summary>
    public SealDefect Seal { get; init; }

    /// <summary>A rule that seats of the council don't keep.</summary>
    public SeatDefect Seat { get; init; }

    /// <summary>From when on leaders take silos for dead; null: as they do.</summary>
    public SilenceOptions? Silence { get; init; }

    /// <summary>Around the drivers of page servers.</summary>
    public Func<IDriver, IDriver>? Server { get; init; }

    /// <summary>What becomes of a command, as who knows all sees it.</summary>
    public Func<Command, Command>? Decree { get; init; }

    /// <summary>Stands between a silo's membership and the council.</summary>
    public Func<ICouncil, ICouncil>? Council { get; init; }
}
