using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Pager.Paging;
using Rum.Silo.Storage;
using Rum.Simulation.Client;
using Rum.Simulation.Paxos;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>
/// A whole cluster from one seed: silos with all that they are made of, the council among them, whole clients, a bad
/// network, bad disks, and what happens to all of them. Everything in one thread and in virtual time. What must not be
/// throws.
/// </summary>
internal sealed partial class ClusterScenario : Surroundings, ISiloHost, IDisposable
{
    public const long Capacity = 4L << 30;

    private const int RingShards = 16;

    private const long EndsWithinNs = 120_000_000_000;

    private readonly RunStory _story = new();
    private readonly SimulatedCluster _cluster;
    private readonly PageChecks _pages;
    private readonly ProgressChecks _progress;
    private readonly SnapshotChecks _snapshots;
    private readonly ClusterFaults _faults;
    private readonly OperatorFaults? _operators;
    private readonly BadLink _badLink;
    private readonly PageLedger _ledger;
    private readonly SimulatedNetwork _network;
    private readonly ClusterTrouble _trouble;
    private readonly HashSet<SessionId> _expired = [];
    private readonly Chronicle _chronicle;
    private readonly Workload _workload;
    private readonly Client.Broken _witnessed;

    public ClusterScenario(
        int seed,
        int operations,
        ClusterTrouble trouble = ClusterTrouble.None,
        BrokenCluster? broken = null
    )
    {
        Broken = broken ?? BrokenCluster.Nothing;
        _trouble = trouble;
        _ledger = new PageLedger { Order = Flushes ? new FlushOrder() : null };
        var random = new Random(~seed);
        LinkSettings link = trouble.HasFlag(ClusterTrouble.BadLink)
            ? BadLink.GoodLink
            : new LinkSettings
            {
                Loss = random.Next(3) * 0.02,
                Duplication = 0.02,
                Reordering = 0.02,
                Corruption = 0.002,
                ReorderDelayNs = random.Next(100_000, 30_000_000),
                DelayNsMin = 5_000,
                DelayNsMax = 100_000,
            };
        _network = new SimulatedNetwork(
            (ulong)seed,
            new SimulatedNetworkOptions
            {
                MaxPayload = random.Next(3) == 0 ? 1344 : Layout.PageSize,
                Link = link,
                UsesLanding = random.Next(2) == 0,
            }
        );
        World = new World(seed, _network);
        _cluster = new SimulatedCluster(World);
        _badLink = new BadLink(World, _story, _cluster);
        if (trouble.HasFlag(ClusterTrouble.Keys))
            _ = new SealWatch(World, Broken.Seal);
        Choose(random);
        LeaseMs = 3_000;
        LeaseGrace = trouble.HasFlag(ClusterTrouble.Clients) && seed % 2 == 0 ? TimeSpan.FromSeconds(6) : TimeSpan.Zero;
        FaultTimeoutNs = trouble.HasFlag(ClusterTrouble.PowerCuts) ? 12_000_000_000 : 0;
        (Pace, OpeningPace) = (Flushes ? 50 : 600, 150);
        int silos = random.Next(8) == 0 ? random.Next(1, 3) : random.Next(3, 6),
            clients = random.Next(1, 4);
        Copies = (byte)Math.Min(silos, random.Next(4) == 0 ? 3 : 2);
        bool changesCopies = trouble.HasFlag(ClusterTrouble.Copies);
        if (changesCopies)
            (silos, Copies) = (Math.Max(silos, 3), 0);
        var seat = new SeatDisk(new Guid(seed, 0, 0, new byte[8]), 1, (ulong)random.NextInt64(1, long.MaxValue), null!);
        byte[] newborn = CouncilStore.Newborn(seat.ClusterId, seat.Generation, seat.Seat, Copies, shards: RingShards);
        // A clock that is too fast ends leases sooner than the client's says.
        _chronicle = new Chronicle(LeaseMs * (1_000_000L - (2_000L * MachineClock.PerMilleMax)));
        Truth = new Truth(newborn, _chronicle)
        {
            Expired = Expired,
            Defect = Broken.Decree,
            Decides = trouble.HasFlag(ClusterTrouble.BadLink)
                ? command => _badLink.CheckNeeded(command, Truth!.Machine.Council)
                : null,
        };
        _pages = new PageChecks(Truth, _cluster, _ledger, trouble.HasFlag(ClusterTrouble.PowerCuts));
        _progress = new ProgressChecks(World, Truth, _ledger, _story, _cluster, _pages);
        _snapshots = new SnapshotChecks(World, Truth, _ledger, _story, _cluster, SnapshotDirectory);
        _faults = new(World, Truth, _story, _cluster, _progress, trouble, changesCopies ? (byte)3 : Copies, LeaseMs)
        {
            Copies = changesCopies ? new CopyOperator(World, Truth, _story, _cluster) : null,
        };
        for (int i = 0; i < silos; i++)
        {
            var clock = new MachineClock(
                World,
                random.NextInt64(1, 1L << 50),
                random.Next(-MachineClock.PerMilleMax, MachineClock.PerMilleMax)
            );
            _cluster.Machines.Add(new SiloMachine(this, $"silo{i}", clock));
        }
        _cluster.Machines[0].Disk = seat with { Disk = new SimulatedDisk(newborn) };
        PeerAddress[] addresses = [.. _cluster.Machines.Select(static machine => machine.Pages.Address)];
        foreach (SiloMachine machine in _cluster.Machines)
            machine.Connect(addresses, SnapshotDirectory);
        // Most come at once; the others later, at once, too.
        int first = random.Next(1, silos + 1);
        for (int i = 0; i < first; i++)
            _cluster.Machines[i].Start();
        World.After(random.NextInt64(1_000_000, 4_000_000_000), () =>
            _cluster.Machines.ForEach(SimulatedCluster.Start)
        );
        _workload = new Workload(World, this);
        _witnessed = new Client.Broken
        {
            Pager = process =>
                (
                    process.Memory,
                    new WitnessedChannel(World, process.Name, process.Pages, _ledger, () =>
                        process.Pages.ViewDecree == Truth.Machine.ViewDecree
                    )
                ),
        };
        for (int i = 0; i < clients; i++)
        {
            var process = new SimulatedProcess(World, this, $"client{i}", _witnessed) { Budget = operations / clients };
            _cluster.Processes.Add(process);
            _workload.Start(process, threads: random.Next(1, 4));
        }
        if (trouble.HasFlag(ClusterTrouble.BadLink))
            _badLink.Spoil();
        else if (trouble.HasFlag(ClusterTrouble.Operators))
            (_operators = new OperatorFaults(World, Truth, _story, _cluster)).Schedule();
        else
            _faults.Schedule();
        _faults.Copies?.Raised = _faults.KillAny;
        _faults.Copies?.Schedule();
        if (trouble.HasFlag(ClusterTrouble.Clocks))
            new ClockFaults(World, _story, _cluster, _faults).Schedule();
        if (Flushes)
            _snapshots.HinderCuts();
    }

    public World World { get; }

    public Truth Truth { get; }

    public override SegmentFlags NamedFlags =>
        _trouble.HasFlag(ClusterTrouble.Operators) ? SegmentFlags.Sparse : SegmentFlags.None;

    /// <inheritdoc cref="RunStory.Counts"/>
    public SortedDictionary<string, long> Story => _story.Counts;

    public BrokenCluster Broken { get; }

    /// <summary>How long leaders keep silent sessions beyond their lease.</summary>
    public TimeSpan LeaseGrace { get; }

    public EventTrace Trace => World.Trace;

    public override bool Flushes => _trouble.HasFlag(ClusterTrouble.Snapshots);

    /// <summary>Where silos keep their files; null: none are made.</summary>
    private string? SnapshotDirectory =>
        _trouble.HasFlag(ClusterTrouble.Snapshots)
            ? Path.Combine(
                Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath(),
                $"rum-sim-{Environment.ProcessId}-{World.Seed}"
            )
            : null;

    /// <inheritdoc cref="PageChecks.AnyLost"/>
    public override bool AnyLost(Attachment at) => _pages.AnyLost(at);

    /// <inheritdoc cref="PageChecks.CheckStored"/>
    public override void CheckStored(Attachment at, int index, long notBefore, string who) =>
        _pages.CheckStored(at, index, notBefore, who);

    /// <inheritdoc cref="PageChecks.CheckGivenUp"/>
    public override void CheckGivenUp(SimulatedProcess process, in PageTrouble trouble) =>
        _pages.CheckGivenUp(process, trouble);

    /// <summary>What the seed has chosen, in words.</summary>
    public override string ToString() =>
        $"{_cluster.Machines.Count} silos, {_cluster.Processes.Count} clients with a cache of {CachePages} "
        + $"pages, {(Moves ? "moving" : "copying")}, windows of {WindowPages}, batches of {EvictionBatch}, "
        + $"{Requests} requests, {Copies} copies, frames of {_network.Options.MaxPayload} bytes, "
        + $"{_network.Options.Link.Loss:P0} lost; {_trouble}{_badLink.Description}";

    public override ClientControl Connect(SimulatedProcess process) =>
        new SessionControl(process, this, [.. _cluster.Machines.Select(static machine => machine.Pages.Address)]);

    public override ClientRoutes Routes(ClusterView view, IDriver driver) =>
        new(
            new ShardMap(view),
            [
                .. view.Members.Select(member => new SiloRoute(
                    member.Incarnation,
                    driver,
                    World.Addresses[member.Endpoint]
                )),
            ]
        );

    public override bool IsExpired(SessionId session) => _expired.Contains(session);

    public void Renewed(SessionId session, long sentNs)
    {
        _chronicle.NowNs = World.NowNs;
        _chronicle.Renewed(session.Value, sentNs);
    }

    /// <summary>A process that has ended by itself is started again, as its supervisor would.</summary>
    public void Restart(SiloMachine machine) => World.After(0, () =>
        {
            machine.Kill();
            World.After(World.Random.Next(1_000_000, 100_000_000), () => SimulatedCluster.Start(machine));
        });

    public void Dispose()
    {
        foreach (SimulatedProcess process in _cluster.Processes)
        {
            ((SessionControl)process.Control).Dispose();
            process.Dispose();
        }
        foreach (SiloMachine machine in _cluster.Machines)
            machine.Dispose();
        _network.Dispose();
        if (Directory.Exists(SnapshotDirectory))
            Directory.Delete(SnapshotDirectory, recursive: true);
    }

    private void Expired(SessionId session)
    {
        _expired.Add(session);
        if (_cluster.Processes.Find(p => p.Session == session) is { } process)
            Orphan(process);
    }
}
