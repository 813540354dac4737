using Rum.Core.Council;
using Rum.Simulation.Client;
using Rum.Simulation.Recovery;

namespace Rum.Simulation.Cluster;

/// <summary>The machines, programs and operators of a run, and whose turn it is.</summary>
internal sealed class SimulatedCluster(World world)
{
    private readonly List<SimulatedLine> _operators = [];

    public List<SiloMachine> Machines { get; } = [];

    public List<SimulatedProcess> Processes { get; } = [];

    public List<SegmentProgram> Programs { get; } = [];

    /// <summary>Since when nothing goes wrong any more; 0: it still does.</summary>
    public long CalmSinceNs { get; private set; }

    public bool IsCalm => CalmSinceNs != 0;

    public void BeginCalm() => CalmSinceNs = world.NowNs;

    /// <summary>Everybody does what is due.</summary>
    public void Poll()
    {
        foreach (SiloMachine machine in Machines)
            if (machine.NextNs <= world.NowNs)
                machine.Poll();
        for (int i = _operators.Count - 1; i >= 0; i--)
            if (_operators[i].NextNs <= world.NowNs)
                _operators[i].Poll();
        foreach (SimulatedProcess process in Processes)
            if (process.NextNs <= world.NowNs)
                process.Tick();
        foreach (SegmentProgram program in Programs)
            if (program.NextNs <= world.NowNs)
                program.Poll();
    }

    /// <summary>Time goes on to the next thing that is due.</summary>
    public void Advance(long latestNs = long.MaxValue)
    {
        long next = Math.Min(latestNs, Math.Min(world.Network.NextArrivalNs, world.NextNs));
        foreach (SiloMachine machine in Machines)
            next = Math.Min(next, machine.NextNs);
        foreach (SimulatedLine line in _operators)
            next = Math.Min(next, line.NextNs);
        foreach (SimulatedProcess process in Processes)
            next = Math.Min(next, process.NextNs);
        foreach (SegmentProgram program in Programs)
            next = Math.Min(next, program.NextNs);
        world.Network.AdvanceTo(Math.Clamp(next, world.NowNs + 100, world.NowNs + 1_000_000_000));
    }

    /// <summary>An operator's command, which asks until it is answered.</summary>
    public void Ask(Command command) => Ask(new CommandRequest(default, command), static _ => { });

    /// <summary>An operator's request; the answer is null if none came in time.</summary>
    public void Ask(CouncilRequest request, Action<CouncilAnswer?> done)
    {
        var line = new SimulatedLine(world, [.. Machines.Select(static machine => machine.Pages.Address)]);
        _operators.Add(line);
        line.Ask(default, request, TimeSpan.FromSeconds(10), answer =>
        {
            _operators.Remove(line);
            done(answer);
        });
    }

    public SiloMachine? HolderOf(Replica replica) =>
        Machines.Find(machine => machine.Process?.Life == replica.Incarnation);

    public static void Start(SiloMachine machine)
    {
        if (machine.Process == null)
            machine.Start();
    }

    public static bool IsDead(SimulatedProcess process) => process.PausedUntilNs == long.MaxValue;
}
