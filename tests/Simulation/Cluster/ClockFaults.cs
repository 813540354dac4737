using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>
/// Clocks that are set, and virtual machines that stand still with theirs. By chances of its own, so that all else goes
/// as without it.
/// </summary>
internal sealed class ClockFaults(World world, RunStory story, SimulatedCluster cluster, ClusterFaults faults)
{
    // Between going on and knowing how late it is.
    private const int UnawareNsMax = 50_000_000;

    private readonly Random _random = new(world.Seed * 104_729);

    public void Schedule() => world.After(_random.NextInt64(100_000_000, 2_000_000_000), () =>
        {
            if (cluster.IsCalm)
                return;
            SiloMachine machine = cluster.Machines[_random.Next(cluster.Machines.Count)];
            if (_random.Next(2) == 0)
                SetClock(machine);
            else if (faults.MayFail(machine) && !machine.Clock.Stands)
                Suspend(machine, _random.NextInt64(1_000_000, faults.LongNs));
            Schedule();
        });

    private void SetClock(SiloMachine machine)
    {
        story.Count("wall clocks set");
        machine.Clock.WallError =
            _random.Next(2) == 0
                ? TimeSpan.FromSeconds(_random.Next(-20, 20))
                : TimeSpan.FromMinutes(_random.Next(-20_000, 20_000));
        world.Headline(machine.Name, "has its wall clock wrong by {0} s", (long)machine.Clock.WallError.TotalSeconds);
    }

    private void Suspend(SiloMachine machine, long forNs)
    {
        story.Count("machines suspended");
        world.Headline(machine.Name, "is suspended for {0} us, and its clock", forNs / 1000);
        machine.Clock.Stand();
        machine.DoubtfulUntilNs = world.NowNs + forNs + ClusterFaults.DoubtNs;
        bool catchesUp = _random.Next(3) != 0;
        long unawareNs = _random.Next(UnawareNsMax);
        world.After(forNs, () =>
        {
            machine.Clock.Go();
            if (catchesUp)
                world.After(unawareNs, machine.Clock.CatchUp);
        });
    }
}
