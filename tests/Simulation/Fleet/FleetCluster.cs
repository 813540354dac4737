using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.Silo.Reporting;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;
using Rum.Simulation.Paxos;
using Rum.Simulation.Recovery;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Fleet;

/// <summary>Real silos of 4 MiB in racks, with two copies, and a script that runs in virtual time.</summary>
internal sealed class FleetCluster : ISiloHost, IDisposable
{
    public const int SiloPages = 1024;

    private readonly SimulatedCluster _cluster;
    private readonly MachineClock _clock;

    /// <summary>Each word of the places is a silo's rack and host, such as a1. Rack w has witnesses.</summary>
    public FleetCluster(int seed, string places, bool acrossRacks = true, bool snapshots = false)
    {
        var options = new SimulatedNetworkOptions { MaxPayload = Core.Layout.PageSize, Link = BadLink.GoodLink };
        World = new World(seed, new SimulatedNetwork((ulong)seed, options));
        (_cluster, _clock) = (new SimulatedCluster(World), new MachineClock(World, 1, 0));
        var id = new Guid(seed, 0, 0, new byte[8]);
        byte[] newborn = CouncilStore.Newborn(id, 1, 1, 2, acrossRacks, FleetProgram.Extents);
        Truth = new Truth(newborn, new Chronicle(0));
        foreach (string place in places.Split(' '))
            Machines.Add(
                new SiloMachine(
                    this,
                    $"silo{Machines.Count}",
                    new MachineClock(World, World.Random.NextInt64(1, 1L << 50), 0)
                )
                {
                    Rack = place[..1],
                    Host = place,
                    Capacity = place[0] == 'w' ? 0 : SiloPages * Core.Layout.PageSize,
                }
            );
        Machines[0].Disk = new SeatDisk(id, 1, 1, new SimulatedDisk(newborn));
        PeerAddress[] addresses = [.. Machines.Select(static it => it.Pages.Address)];
        foreach (SiloMachine machine in Machines)
        {
            machine.Connect(addresses, snapshots ? "snapshots" : null);
            if (snapshots)
                machine.Recovery = new SimulatedRecovery(World, addresses, new VolatileDisk(World.Random, default));
        }
        Program = new FleetProgram(World, _clock, addresses);
    }

    public World World { get; }

    public Truth Truth { get; }

    public BrokenCluster Broken { get; init; } = BrokenCluster.Nothing;

    public FleetProgram Program { get; }

    public List<SiloMachine> Machines => _cluster.Machines;

    public int LeaseMs => CouncilMachine.LeaseMsMax;

    public TimeSpan LeaseGrace => TimeSpan.Zero;

    /// <summary>Starts the silos, of which the first three become voters, writes pages and runs the script.</summary>
    public void Run(int pages, Func<Task> script)
    {
        var loop = new EventLoop();
        Task running = Task.CompletedTask;
        Machines[..3].ForEach(SimulatedCluster.Start);
        loop.Run(() => running = RunAsync());
        while (!running.IsCompleted)
        {
            World.RunDue();
            _cluster.Poll();
            Program.Poll();
            loop.Run();
            _cluster.Advance(Program.NextNs);
        }
        running.GetAwaiter().GetResult();

        async Task RunAsync()
        {
            await UntilAsync("a council of three", static it => it.Silos.Count(static silo => silo.Council) == 3);
            await StartAllAsync();
            await Program.OpenAsync();
            await Program.GrowAsync(pages);
            await script();
        }
    }

    public async Task<ClusterReport> StatusAsync() =>
        ReportMapper.Report((await Program.AskAsync<StatusAnswer>(new Describe())).Status);

    public Task WaitAsync(int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), _clock);

    public async Task UntilAsync(string what, Func<ClusterReport, bool> holds)
    {
        long end = World.NowNs + 90_000_000_000;
        for (ClusterReport status; !holds(status = await StatusAsync()); await WaitAsync(250))
        {
            if (World.NowNs > end)
                throw World.Wrong(
                    $"the status never shows {what}: {status.Shards}, {status.Survivable}; "
                        + string.Join(
                            ", ",
                            status.Silos.Select(static it =>
                                (it.Name, it.State, it.SparseBytes, it.OfferedBytes, it.ShardsLearning)
                            )
                        )
                );
        }
    }

    public Task StartAllAsync()
    {
        World.After(0, () => Machines.ForEach(SimulatedCluster.Start));
        return UntilAsync("all silos", status =>
            Machines.TrueForAll(machine =>
                status.Silos.Any(it =>
                    it.State == "up"
                    && it.Id == machine.Process?.Id.Value
                    && it.Incarnation == $"{machine.Process?.Life}"
                )
            )
        );
    }

    public Task HealAsync() =>
        UntilAsync("all copies", static it =>
            it.Shards is { Incomplete: 0, Learning: 0 } && it.Silos.All(static silo => silo.State != "silent")
        );

    /// <summary>The silo stands still while pages are written, discarded and cut off, also by a new writer.</summary>
    public async Task PauseAsync(SiloMachine machine)
    {
        machine.PausedUntilNs = World.NowNs + 6_000_000_000;
        await Program.OverwriteAsync();
        await Program.TruncateAsync();
        await Program.OpenAsync();
        await Program.OverwriteAsync();
        await WaitAsync((int)Math.Max(1, ((machine.PausedUntilNs - World.NowNs) / 1_000_000) + 1));
    }

    /// <summary>Delays all that a silo receives from the others.</summary>
    public void Delay(SiloMachine machine, int ms)
    {
        LinkSettings link =
            ms == 0 ? BadLink.GoodLink : new() { DelayNsMin = ms * 1_000_000L, DelayNsMax = ms * 1_000_000L };
        foreach (int from in Machines.Except([machine]).SelectMany(static it => it.Endpoints))
        foreach (int to in machine.Endpoints)
            World.Network.SetLink(from, to, link);
    }

    public override string ToString() =>
        string.Join(
            ", ",
            Machines.Select(static it =>
                $"{it.Name} ({it.Process?.Id}) has {it.Process?.Pool.SparsePagesTaken} pages of "
                + $"{it.Process?.Pool.SparsePagesMax}"
            )
        )
        + "; shards: "
        + string.Join(
            " | ",
            Truth
                .Machine.View.Shards.Skip(FleetProgram.Extents)
                .Select(static shard =>
                    string.Join(' ', shard.Replicas.Select(static it => $"{it.Silo.Value}:{it.State}"))
                )
        );

    public void Restart(SiloMachine machine) => World.After(0, machine.Kill);

    public void Dispose()
    {
        Program.Dispose();
        Machines.ForEach(static it => it.Dispose());
        World.Network.Dispose();
    }
}
