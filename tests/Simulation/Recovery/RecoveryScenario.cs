using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.Silo.Storage;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;
using Rum.Simulation.Paxos;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Recovery;

/// <summary>
/// Real silos that take a snapshot each second and keep two, on disks that lose power, with programs that check their
/// segments and an operator who runs <c>rum snapshot recover</c> when asked to. One seed, one thread, virtual time.
/// </summary>
internal sealed class RecoveryScenario : ISiloHost, IDisposable
{
    private const long FaultsNs = 14_000_000_000;
    private const long HealsWithinNs = 60_000_000_000;

    private readonly RunStory _story = new();
    private readonly SimulatedNetwork _network;
    private readonly SimulatedCluster _cluster;
    private readonly RecoveryChecks _checks;
    private readonly PowerFaults? _faults;
    private readonly DiskFaults? _disks;

    /// <summary>With <paramref name="disks"/>, it runs <see cref="DiskFaults"/> instead of the power faults.</summary>
    public RecoveryScenario(int seed, MissingSync missing = MissingSync.None, UpkeepDefect? disks = null)
    {
        var random = new Random(~seed);
        var link = new LinkSettings
        {
            Loss = random.Next(3) * 0.005,
            Duplication = 0.01,
            Reordering = 0.01,
            ReorderDelayNs = random.Next(100_000, 10_000_000),
            DelayNsMin = 5_000,
            DelayNsMax = 100_000,
        };
        _network = new SimulatedNetwork(
            (ulong)seed,
            new SimulatedNetworkOptions { MaxPayload = Layout.PageSize, Link = link }
        );
        World = new World(seed, _network);
        _cluster = new SimulatedCluster(World);
        int silos = random.Next(6) == 0 ? 1 : random.Next(3, disks is null ? 5 : 6),
            copies = Math.Min(silos, random.Next(1, 4));
        var seat = new SeatDisk(new Guid(seed, 0, 0, new byte[8]), 1, (ulong)random.NextInt64(1, long.MaxValue), null!);
        byte[] newborn = CouncilStore.Newborn(seat.ClusterId, seat.Generation, seat.Seat, 1, shards: 8);
        Truth = new Truth(newborn, new Chronicle(0))
        {
            Decided = command =>
            {
                _checks!.Follow(command);
                _disks?.Follow(command);
            },
        };
        _checks = new RecoveryChecks(Truth.Machine, _story) { DisksFail = disks is not null };
        for (int i = 0; i < silos; i++)
            _cluster.Machines.Add(
                new SiloMachine(this, $"silo{i}", new MachineClock(World, random.NextInt64(1, 1L << 50), 0))
            );
        _cluster.Machines[0].Disk = seat with { Disk = new SimulatedDisk(newborn) };
        PeerAddress[] addresses = [.. _cluster.Machines.Select(static machine => machine.Pages.Address)];
        foreach (SiloMachine machine in _cluster.Machines)
        {
            machine.Connect(addresses, "snapshots");
            machine.Recovery = new SimulatedRecovery(World, addresses, new VolatileDisk(World.Random, missing))
            {
                Defect = disks ?? default,
            };
            machine.Start();
        }
        for (uint key = 1; key <= 3; key++)
            _cluster.Programs.Add(
                new SegmentProgram(World, _checks, addresses, key, (byte)(random.Next(4) == 0 ? 1 : copies))
            );
        if (disks is null)
        {
            _faults = new PowerFaults(World, Truth, _story, _cluster);
            World.After(1_500_000_000, _faults.Schedule);
            World.After(FaultsNs, _cluster.BeginCalm);
        }
        else
        {
            _disks = new DiskFaults(World, Truth.Machine, _story, _cluster, _checks);
            _disks.Begin();
        }
        Operate();
    }

    public World World { get; }

    public Truth Truth { get; }

    public BrokenCluster Broken => BrokenCluster.Nothing;

    public int LeaseMs => 3_000;

    public TimeSpan LeaseGrace => TimeSpan.Zero;

    public SortedDictionary<string, long> Story => _story.Counts;

    /// <summary>
    /// Runs until every program has verified its segment after the last fault. Returns a hash of the run.
    /// </summary>
    public ulong Run()
    {
        for (long settledNs = 0; !_cluster.Programs.TrueForAll(it => settledNs > 0 && it.VerifiedNs > settledNs); )
        {
            World.RunDue();
            _cluster.Poll();
            _cluster.Advance();
            bool settled = _faults is null
                ? _cluster.IsCalm
                : _faults.IsOver && _cluster.Machines.TrueForAll(static it => it.Process is { Id.Value: > 0 });
            settledNs =
                !settled ? 0
                : settledNs > 0 ? settledNs
                : World.NowNs;
            if (_cluster.IsCalm && World.NowNs > _cluster.CalmSinceNs + HealsWithinNs)
                throw World.Wrong($"the segments do not come back: {string.Join("; ", _checks.Status.Lost)}");
        }
        foreach ((string command, long times) in Truth.Commands)
            _story.Count(command, times);
        return World.Trace.Hash ^ _network.TraceHash;
    }

    /// <summary>
    /// Runs without faults. For some time, clients create and delete named segments without a pause.
    /// </summary>
    public void Churn(long fromNs, long untilNs)
    {
        _cluster.BeginCalm();
        PeerAddress[] silos = [.. _cluster.Machines.Select(static it => it.Pages.Address)];
        World.After(fromNs, () =>
        {
            for (uint key = 4; key < 10; key++)
                _cluster.Programs.Add(new SegmentProgram(World, _checks, silos, key, 1) { Churns = true });
        });
        while (World.NowNs < untilNs)
        {
            World.RunDue();
            _cluster.Poll();
            _cluster.Advance();
        }
    }

    public void Restart(SiloMachine machine) => World.After(0, () =>
        {
            machine.Kill();
            if (_disks is null)
                World.After(10_000_000, () => SimulatedCluster.Start(machine));
        });

    public void Dispose()
    {
        _cluster.Programs.ForEach(static program => program.Dispose());
        _cluster.Machines.ForEach(static machine => machine.Dispose());
        _network.Dispose();
    }

    private void Operate() => World.After(World.Random.NextInt64(500_000_000, 4_000_000_000), () =>
        {
            foreach (LostSegment lost in _checks.Status.Lost.Where(static it => it.State == LossState.WaitsForOperator))
                _cluster.Ask(new RollBack(lost.Id, lost.Snapshot.Id));
            Operate();
        });
}
