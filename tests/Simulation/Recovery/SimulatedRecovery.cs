using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;
using Rum.Silo.Snapshots.Recovery;
using Rum.Silo.Snapshots.Upkeep;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;

namespace Rum.Simulation.Recovery;

/// <summary>
/// What a machine has for recovery, whichever process runs: its disk, a line to the council and one to each silo.
/// </summary>
internal sealed class SimulatedRecovery(World world, IReadOnlyList<PeerAddress> silos, VolatileDisk disk) : IDisposable
{
    private readonly SimulatedLine _council = new(world, silos);
    private readonly Dictionary<PeerAddress, SimulatedLine> _silos = silos.ToDictionary(
        static silo => silo,
        silo => new SimulatedLine(world, [silo])
    );

    private readonly SimulatedLine _upkeep = new(world, silos);
    private readonly Dictionary<PeerAddress, SimulatedLine> _sources = silos.ToDictionary(
        static silo => silo,
        silo => new SimulatedLine(world, [silo])
    );

    public static UpkeepPace Pace { get; } =
        new()
        {
            Look = TimeSpan.FromSeconds(1),
            Recheck = TimeSpan.FromSeconds(1),
            Absence = TimeSpan.FromSeconds(2),
            FirstScrub = TimeSpan.FromSeconds(1),
            ScrubPause = TimeSpan.FromSeconds(1),
        };

    /// <summary>Carries the requests of an orderly stop.</summary>
    public SimulatedLine StopLine { get; } = new(world, silos);

    public UpkeepDefect Defect { get; init; }

    public VolatileDisk Disk => disk;

    public SimulatedLine[] Lines => field ??= [.. _silos.Values, _council, .. _sources.Values, _upkeep, StopLine];

    public RecoveryWorker CreateWorker(
        SiloProcess process,
        SnapshotShelf shelf,
        PageServer server,
        Membership membership,
        ILogger log,
        TimeProvider time
    ) =>
        new(
            shelf,
            new SimulatedRouter(process, _council, time),
            server,
            membership,
            silo => new LineCouncil(_silos[world.Addresses[silo.Endpoint]]),
            log,
            time
        );

    public UpkeepWorker CreateUpkeep(
        SiloProcess process,
        SnapshotShelf shelf,
        Membership membership,
        ILogger log,
        TimeProvider time
    ) =>
        new(
            shelf,
            new DefectiveUpkeep(new SimulatedRouter(process, _upkeep, time), Defect, () =>
                new(process.Id, process.Life)
            ),
            membership,
            process.Life,
            silo => new LineCouncil(_sources[world.Addresses[silo.Endpoint]]),
            log,
            time
        )
        {
            Pace = Pace,
            HasSchedule = true,
        };

    public void Dispose()
    {
        foreach (SimulatedLine line in Lines)
            line.Dispose();
    }
}

/// <summary>Whoever answers on a line, for code that runs in an <see cref="EventLoop"/>.</summary>
internal sealed class LineCouncil(SimulatedLine line) : ICouncil
{
    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        var came = new TaskCompletionSource<CouncilAnswer?>(TaskCreationOptions.RunContinuationsAsynchronously);
        line.Ask(default, request, TimeSpan.FromSeconds(2), came.SetResult);
        return await came.Task ?? throw new CouncilUnreachableException("no silo answers");
    }
}
