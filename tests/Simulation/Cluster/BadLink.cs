using Rum.Core.Council;
using Rum.Simulation.Client;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>
/// One pair of machines between which frames are lost while all else is well. Whoever doesn't hear another well must
/// not have him removed for it.
/// </summary>
internal sealed class BadLink(World world, RunStory story, SimulatedCluster cluster)
{
    public static readonly LinkSettings GoodLink = new() { DelayNsMin = 5_000, DelayNsMax = 100_000 };

    /// <summary>In words; empty: there is none.</summary>
    public string Description { get; private set; } = "";

    public bool Exists => Description.Length > 0;

    public void Spoil()
    {
        var random = new Random(world.Seed * 7919);
        int silo = random.Next(cluster.Machines.Count),
            other = random.Next(cluster.Machines.Count + cluster.Processes.Count - 1);
        if (other >= silo)
            other++;
        bool client = other >= cluster.Machines.Count;
        IReadOnlyList<int> one = cluster.Machines[silo].Endpoints;
        IReadOnlyList<int> two = client
            ? [.. ((SessionControl)cluster.Processes[other - cluster.Machines.Count].Control).Endpoints]
            : cluster.Machines[other].Endpoints;
        int directions = random.Next(1, 4),
            there = (directions & 1) * random.Next(5, 31),
            back = (directions >> 1) * random.Next(5, 31);
        Lose(one, two, there);
        Lose(two, one, back);
        Description =
            $", {there}% lost from {cluster.Machines[silo].Name} to "
            + $"{(client ? cluster.Processes[other - cluster.Machines.Count].Name : cluster.Machines[other].Name)}"
            + $", {back}% back";
        story.Count(client ? "bad links to clients" : "bad links between silos");
    }

    /// <summary>Nobody dies or stands still: whatever is decided against somebody is wrong.</summary>
    public void CheckNeeded(Command command, IReadOnlyList<ulong> council)
    {
        if (
            command is Suspect or SuspectTogether or Leave or Expire
            || (command is ChangeCouncil change && council.Except(change.Seats).Any())
        )
            throw World.Wrong($"{command} is decided, though all are well and only a link is bad{Description}");
    }

    private void Lose(IReadOnlyList<int> from, IReadOnlyList<int> to, int percent)
    {
        foreach (int a in from)
        foreach (int b in to)
            world.Network.SetLink(a, b, GoodLink with { Loss = percent / 100.0 });
    }
}
