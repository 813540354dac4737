using Rum.Core.Council;

namespace Rum.Cli.Disks;

/// <summary>Whether a machine may swap to a cluster, and with how many copies.</summary>
internal sealed record SwapPlan(int Copies, string? Warning)
{
    /// <summary>Throws <see cref="CommandFailedException"/> if a silo has this boot id.</summary>
    public static SwapPlan For(ClusterStatus cluster, string bootId, long bytes, int? requestedCopies)
    {
        // A silo without pages counts too: the server needs the council for its lease and for every failover.
        MemberStatus[] silos = [.. cluster.Members.Where(static it => it.Member.State != MemberState.Left)];
        if (silos.FirstOrDefault(it => it.Member.HostId == bootId) is { } local)
            throw new CommandFailedException(
                ExitCode.Failed,
                $"the silo {local.Member.Name} runs on this machine and could be swapped to itself, which would hang "
                    + "the machine. Drain and stop that silo, or swap to a cluster on other machines"
            );
        MemberStatus[] offering = [.. silos.Where(static it => it.Member is { State: MemberState.Up, Capacity: > 0 })];
        int copies = requestedCopies ?? Math.Max(2, cluster.Copies);
        while (requestedCopies is null && copies > 1 && !CanHold(cluster, offering, bytes, copies))
            copies--;
        if (copies > 1)
            return new(copies, null);
        string why = requestedCopies is null ? ", because the cluster lacks the silos or the capacity for two" : "";
        return new(
            1,
            $"swap has only one copy{why}. If a silo stops, the programs whose pages it held crash. "
                + (requestedCopies is null ? "Add a silo, or lower --size" : "Use --copies 2")
        );
    }

    // A silo, or a rack where copies are kept apart, holds at most one copy of each page.
    private static bool CanHold(ClusterStatus cluster, MemberStatus[] silos, long bytes, int copies) =>
        silos
            .GroupBy(it => cluster.AcrossRacks ? it.Member.Label : it.Member.Name)
            .Sum(place => Math.Min(bytes, place.Sum(static it => Math.Max(0, it.Offered - it.Charged + it.ToDrop))))
        >= bytes * copies;
}
