using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Server;
using Rum.Silo;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Recovery;
using Rum.Silo.Snapshots.Upkeep;
using Rum.Silo.Storage;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;
using Rum.Simulation.Paxos;

namespace Rum.Simulation.Cluster;

/// <summary>
/// A silo's process: page server, control plane, seat and membership as they are, put together as
/// <see cref="SiloNode"/> does it. Each of its threads runs when its turn has come: the one of the pages, the one of
/// the seat (which waits for its disk), the one that takes control requests, and whoever carries the membership.
/// </summary>
internal sealed class SiloProcess
{
    private const long PollNs = 3_000;

    private readonly ISiloHost _cluster;
    private readonly SiloMachine _machine;
    private readonly EventLoop _loop = new();
    private readonly ControlPlane _control;
    private readonly PageServer _server;
    private readonly Membership _membership = null!;
    private readonly SimulatedRouter _council;
    private readonly TraceLogger _log;
    private readonly SimulatedKeeper? _keeper;
    private readonly RecoveryWorker? _recovery;
    private readonly UpkeepWorker? _upkeep;
    private SeatStore? _store;
    private Task _member = Task.CompletedTask,
        _saving = Task.CompletedTask,
        _upkeeping = Task.CompletedTask,
        _recovering = Task.CompletedTask;
    private long _syncedNs = long.MaxValue,
        _pollNs;

    public SiloProcess(ISiloHost cluster, SiloMachine machine)
    {
        (_cluster, _machine) = (cluster, machine);
        _log = new TraceLogger(cluster.World, machine.Name);
        Life = new Incarnation((ulong)cluster.World.Random.NextInt64(1, long.MaxValue));
        var engines = new SimulatedEngines(cluster.World.Seed);
        Pool = new PagePool(
            new PagePoolOptions
            {
                CapacityBytes = 4 << 20,
                SegmentsMax = 64,
                ExtentsMax = 128,
                ReserveFrames = 256,
                Engines = engines.Count,
                Defect = cluster.Broken.Replica,
            }
        );
        if (machine.Disk is { } disk)
            Seat = TakeSeat(disk);
        _council = new SimulatedRouter(this, machine.Line, machine.Clock);
        _control = new ControlPlane(new PlaneState(null, null, _log), () => machine.Line.Current, _log)
        {
            Map = () => _membership?.Map,
            ReadFile = request => _keeper!.OrphanReaper.ReadFile(request),
        };
        if (Seat != null)
            _control.Seat(Seat);
        IDriver Wrap(IDriver socket)
        {
            IDriver watched = new AnswerWatch(World.Seals(socket, true), cluster.Truth, Life);
            return cluster.Broken.Server?.Invoke(watched) ?? watched;
        }
        _server = new PageServer(
            Life,
            Pool,
            [Wrap(engines.Steer(new LastingDriver(machine.Pages)))],
            _control,
            new PageServerOptions
            {
                Links = engines.Links,
                DriversOf = engines.Others(Wrap),
                PeerOf = PeerOf,
                ShardLearned = () => _membership?.NewsSoon(),
                ViewIsBehind = () => _membership?.News(),
                Defect = cluster.Broken.Replica,
            }
        );
        _control.Start(_server, _council, ownThread: false);
        var self = new Member(
            default,
            machine.Name,
            Life,
            machine.Endpoint,
            "",
            "",
            machine.Host,
            "",
            machine.Rack,
            machine.Capacity,
            false
        );
        var council = new ToldDrops(
            cluster.Broken.Council?.Invoke(_council) ?? _council,
            cluster.Truth.Lifetimes,
            Life
        );
        _membership = new Membership(self, council, _server, _log, machine.Clock)
        {
            PeerOf = PeerOf,
            Joined = silo =>
            {
                Id = silo;
                if (Seat != null)
                    Seat.OwnSilo = silo;
            },
            Turned = _control.CountProgress,
            Viewed = Belong,
            Pause = machine.Recovery is null ? null : new WritePauseFeed(council, _server, _log),
            Seat = () => Seat?.Seat ?? 0,
            SnapshotsChanged = () =>
            {
                _keeper?.OrphanReaper.News();
                _recovery?.News();
                _upkeep?.News();
            },
        };
        if (machine.Snapshots is { } post)
            _keeper = new SimulatedKeeper(
                World,
                machine,
                new SimulatedRouter(this, post.Line, machine.Clock),
                _server,
                _membership,
                _log
            );
        _recovery = machine.Recovery?.CreateWorker(
            this,
            _keeper!.OrphanReaper.Shelf!,
            _server,
            _membership,
            _log,
            machine.Clock
        );
        _upkeep = machine.Recovery?.CreateUpkeep(this, _keeper!.OrphanReaper.Shelf!, _membership, _log, machine.Clock);
        if (Seat != null)
            Seat.News = PassOnNews;
    }

    /// <summary>This life.</summary>
    public Incarnation Life { get; }

    public SiloId Id { get; private set; }

    public PagePool Pool { get; }

    /// <summary>Its part in the council; null before it has a disk.</summary>
    public CouncilLeader? Seat { get; private set; }

    /// <summary>Of the view by which it answers.</summary>
    public ulong ViewDecree => _server.ViewDecree;

    public long PagesFetched => _server.PagesLearned;

    public World World => _cluster.World;

    public long NextNs
    {
        get
        {
            if (!_loop.Idle || !_server.PrepareWait())
                return Math.Max(World.NowNs, _pollNs);
            if (_pollNs != 0)
                return Math.Max(World.NowNs, _pollNs);
            MachineClock clock = _machine.Clock;
            long wait = _server.WaitNs(clock.NowNs),
                next = wait == long.MaxValue ? wait : clock.ToWorld(clock.NowNs + wait);
            if (_syncedNs != long.MaxValue)
                next = Math.Min(next, _syncedNs);
            else if (Seat != null)
                next = Math.Min(next, clock.ToWorld(Seat.DriveNs));
            foreach (SimulatedLine line in _machine.RecoveryLines)
                next = Math.Min(next, line.NextNs);
            return Math.Min(Math.Min(next, _machine.Line.NextNs), _keeper?.NextNs ?? long.MaxValue);
        }
    }

    /// <summary>Nothing of it grows without a limit.</summary>
    public void CheckQueues()
    {
        CheckQueues("the page server", _server.Queues);
        if (Seat != null)
            CheckQueues("the seat", Seat.Queues);
    }

    private void CheckQueues(string whose, IReadOnlyList<QueueLength> queues)
    {
        foreach (QueueLength queue in queues)
            if (queue.Length > queue.Max)
                throw new SimulationException(
                    $"{whose} of {_machine.Name} has {queue.Length} {queue.Queue}, of at most {queue.Max}"
                );
    }

    public override string ToString() =>
        $"{_machine.Name}: polled again in {_pollNs - World.NowNs} ns, "
        + $"{(_loop.Idle ? "" : "control ready, ")}{(_server.PrepareWait() ? "" : "frames wait, ")}seat due "
        + $"in {(Seat?.DriveNs ?? 0) - _machine.Clock.NowNs} ns, synced in {_syncedNs - World.NowNs} ns, "
        + $"{(Seat is { LeadsHere: true } ? "leads" : "follows")}";

    public void Begin()
    {
        World.Headline(_machine.Name, "starts a life");
        _loop.Run(() => _member = _membership.RunAsync(CancellationToken.None));
        if (_keeper != null)
            _loop.Run(() => _saving = _keeper.OrphanReaper.RunAsync(CancellationToken.None));
        if (_recovery != null)
            _loop.Run(() => _recovering = _recovery.RunAsync(CancellationToken.None));
        if (_upkeep != null)
            _loop.Run(() => _upkeeping = _upkeep.RunAsync(CancellationToken.None));
    }

    /// <summary>Takes the last snapshot and leaves, as on SIGTERM. The caller then kills the process.</summary>
    public Task Stop()
    {
        var council = new SimulatedRouter(this, _machine.Recovery!.StopLine, _machine.Clock);
        // A line carries one request at a time, so a second keeper requests the snapshot.
        SnapshotKeeper keeper = new SimulatedKeeper(World, _machine, council, _server, _membership, _log).OrphanReaper;
        Task stopped = Task.CompletedTask;
        _loop.Run(() => stopped = StopAsync());
        return stopped;

        async Task StopAsync()
        {
            _membership.NoteStopping();
            if (_machine.Recovery.Defect != Recovery.UpkeepDefect.NoLastSnapshot)
                await new LastSnapshot(
                    council,
                    keeper,
                    _membership,
                    new SiloLife(Id, Life),
                    _machine.Clock
                ).MakeAsync();
            await council.AskAsync(new CommandRequest(default, new Leave(Id, Life)), default);
        }
    }

    public void Poll()
    {
        // What it has done took its time, and may have left more to do.
        _pollNs = _server.Poll(_machine.Clock.NowNs) > 0 ? World.NowNs + PollNs : 0;
        _control.TakeWaiting();
        DriveSeat();
        _machine.Line.Poll();
        _keeper?.Poll();
        foreach (SimulatedLine line in _machine.RecoveryLines)
            line.Poll();
        _loop.Run();
        if (_recovering.IsFaulted)
            throw new SimulationException($"the recovery task of {_machine.Name} has failed: {_recovering.Exception}");
        if (_upkeeping.IsFaulted)
            throw new SimulationException($"the upkeep task of {_machine.Name} has failed: {_upkeeping.Exception}");
        if (_saving.IsFaulted)
            throw new SimulationException($"{_machine.Name} makes no snapshots any more: {_saving.Exception}");
        if (!_member.IsCompleted)
            return;
        // One that was drained ends without an error.
        if (_member.IsFaulted && _member.Exception.InnerException is not SiloStartException)
            throw new SimulationException($"{_machine.Name} has ended by itself: {_member.Exception}");
        World.Headline(
            _machine.Name,
            "ends: " + (_member.Exception?.InnerException?.Message ?? "drained").Replace("{", "").Replace("}", "")
        );
        _cluster.Restart(_machine);
    }

    public void Kill()
    {
        _store?.Crash();
        _server.Dispose();
        _machine.Pages.Release();
    }

    private void DriveSeat()
    {
        if (Seat is not { } seat)
            return;
        if (_syncedNs != long.MaxValue)
        {
            if (World.NowNs < _syncedNs)
                return;
            _syncedNs = long.MaxValue;
            _store!.Sync();
        }
        else if (seat.DriveNs > _machine.Clock.NowNs)
        {
            return;
        }
        if (seat.Drive())
            _syncedNs = World.NowNs + World.Random.Next(50_000, 500_000) + _machine.SlowNs;
        else
            _store!.Sync();
    }

    private CouncilLeader TakeSeat(SeatDisk disk)
    {
        Random random = World.Random;
        return new CouncilLeader(
            Open(disk),
            _cluster.LeaseMs,
            () => _machine.Clock.NowNs,
            _log,
            Fail,
            new SimulatedLink(World, _machine.Endpoint, _machine.Letters),
            _cluster.Broken.Silence,
            new SeatDrive((ulong)random.NextInt64(), random.Next)
            {
                Applied = _cluster.Truth.Applied,
                Defect = _cluster.Broken.Seat,
            }
        )
        {
            LeaseGrace = _cluster.LeaseGrace,
        };
    }

    private SeatStore Open(SeatDisk disk) =>
        _store = new SeatStore(disk, World.Random)
        {
            IsFull = () => World.NowNs < _machine.FullUntilNs,
            Opens = () => Open(disk),
        };

    /// <summary>
    /// A defect of the seat ends the process. The only one that there may be: its directory isn't what it was.
    /// </summary>
    private void Fail(Exception defect)
    {
        if (!_machine.RolledBack || defect is not CouncilStoreException)
            throw new SimulationException($"the seat of {_machine.Name} fails: {defect.Message}\n{defect.StackTrace}");
        _machine.Disk = null;
        _machine.RolledBack = false;
        _cluster.Restart(_machine);
    }

    private void PassOnNews(CouncilNews news)
    {
        if (news == CouncilNews.View)
            _membership.News();
        else
            _membership.NewsSoon();
    }

    /// <summary>Who has joined with an empty directory makes a seat in it.</summary>
    private void Belong(ClusterView view)
    {
        if (Seat != null)
            return;
        _machine.Disk = new SeatDisk(
            view.ClusterId,
            view.Generation,
            (ulong)World.Random.NextInt64(1, long.MaxValue),
            new SimulatedDisk(null)
        );
        Seat = TakeSeat(_machine.Disk);
        Seat.OwnSilo = Id;
        Seat.News = PassOnNews;
        _control.Seat(Seat);
    }

    private PeerAddress? PeerOf(Member member) =>
        World.Addresses.TryGetValue(member.Endpoint, out PeerAddress address) ? address : null;
}
