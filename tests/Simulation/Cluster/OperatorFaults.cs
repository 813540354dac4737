using Rum.Core;
using Rum.Core.Council;
using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>
/// Operators who all want to stop a silo at the same time, and who stop it as soon as the council permits that,
/// whatever it holds. The other checks then show that no page is lost. Tenants change meanwhile.
/// </summary>
internal sealed class OperatorFaults(World world, Truth truth, RunStory story, SimulatedCluster cluster)
{
    private static readonly string[] Tenants = ["tenant862", "tenant1394", "web"];

    public void Schedule() => world.After(world.Random.NextInt64(50_000_000, 800_000_000), () =>
        {
            if (cluster.IsCalm)
                return;
            foreach (SiloMachine machine in cluster.Machines.Where(_ => world.Random.Next(2) == 0))
                AskToStop(machine);
            cluster.Ask(TenantCommand());
            Schedule();
        });

    /// <summary>No silo stores more sparse pages than the council has reserved for them.</summary>
    public void CheckReservations()
    {
        foreach (SiloMachine machine in cluster.Machines)
        {
            if (machine.Process is not { } silo)
                continue;
            var beat = new SiloHeartbeat(silo.Id, silo.Life, 0) { Facts = SiloFacts.OfThisBuild };
            long stored = silo.Pool.Statistics.SparsePagesStored << Layout.PageShift;
            if (truth.Machine.Query(beat) is SiloHeartbeatAnswer { News.Reservation: { } it } && stored > it.Bytes)
                throw World.Wrong($"{machine.Name} stores {stored} sparse bytes, and {it.Bytes} are reserved");
        }
    }

    private void AskToStop(SiloMachine machine)
    {
        if (machine.Process is not { Id.Value: > 0 } process)
            return;
        cluster.Ask(new CommandRequest(default, new PermitStop(process.Id, process.Life)), answer =>
        {
            if (answer is not CommandAnswer { Result: var result })
                return;
            story.Count(result.Error == RumError.None ? "stops permitted" : "stops refused");
            if (result.Error == RumError.None)
                world.After(world.Random.NextInt64(1_000_000, 600_000_000), () => Stop(machine, process));
        });
    }

    private void Stop(SiloMachine machine, SiloProcess process)
    {
        if (machine.Process != process || cluster.IsCalm)
            return;
        machine.Kill();
        IReadOnlyList<ulong> council = truth.Machine.Council;
        if (
            cluster.Machines.Count(it => it is { Process: not null, Disk: { } disk } && council.Contains(disk.Seat))
            <= council.Count / 2
        )
            throw World.Wrong($"the council has lost its quorum with {machine.Name}, which had a permit");
        world.After(world.Random.NextInt64(1_000_000, 2_000_000_000), () => SimulatedCluster.Start(machine));
    }

    private Command TenantCommand()
    {
        string name = Tenants[world.Random.Next(Tenants.Length)];
        return world.Random.Next(4) switch
        {
            0 => new AdmitTenant(name),
            1 => new RevokeTenantKeys(name, (uint)world.Random.Next(9)),
            2 => new BindTenant(name, new KeyOwner((uint)world.Random.Next(1, 4))),
            _ => new ImportTenants(truth.Machine.ExportTenants()),
        };
    }
}
