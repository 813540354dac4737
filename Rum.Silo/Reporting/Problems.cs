using System.Net;
using Rum.Core.Configuration;
using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>
/// What somebody should do something about, in words: the cause, what it costs, and what helps. From a report alone, so
/// that the command line and the page say the same.
/// </summary>
internal static class Problems
{
    /// <summary>All of a cluster, the worst first; none where it is well.</summary>
    public static IReadOnlyList<string> Of(ClusterReport cluster)
    {
        var found = new List<string>();
        if (OutOfReach(cluster) > 0)
            found.Add(Unreachable(cluster));
        if (cluster.Recovery is { Lost.Count: > 0 } recovery)
            found.AddRange(RecoveryReports.Problems(recovery));
        if (cluster.Shards.Lost > 0 && cluster.Recovery?.Lost.All(static it => it.Snapshot.Length == 0) != false)
            found.Add(
                $"{Shards(cluster.Shards.Lost)} lost: the silos that held them have exited. Accesses "
                    + $"to those pages fail; other pages of their segments remain readable. Restart the programs "
                    + $"whose own memory lost pages, or end only those with: {Advice.CloseDamaged}"
            );
        found.AddRange(cluster.Recovery?.SnapshotProblems ?? []);
        if (cluster.CopiesObstacle is { } obstacle)
            found.Add($"some data has too few copies, and gets them as soon as it can: {obstacle}");
        found.AddRange(OfferReports.Problems(cluster));
        if (Open(cluster) is { Length: > 0 } open)
            found.Add(open);
        if (MixedVersions(cluster) is { Length: > 0 } mixed)
            found.Add(mixed);
        found.AddRange(cluster.Silos.Select(silo => Drain(cluster, silo)).Where(static text => text.Length > 0));
        found.AddRange(
            cluster
                .Silos.Where(static it => it.SlowMs > 0)
                .OrderByDescending(static it => it.SlowMs)
                .Take(3)
                .Select(Slow)
        );
        found.AddRange(cluster.Silos.Select(Dpdk).Where(static text => text.Length > 0));
        return found;
    }

    /// <summary>
    /// Shards in use whose pages can't be had now, but aren't lost: their only copies are on silos that are silent.
    /// </summary>
    public static int OutOfReach(ClusterReport cluster) =>
        cluster.Silos.Where(IsSilent).Sum(static silo => silo.ShardsAlone);

    /// <summary>Why a silo that is being emptied can't be, or empty: it isn't, or its pages are on their way.</summary>
    public static string Drain(ClusterReport cluster, SiloReport silo)
    {
        if (silo is { State: "draining", ShardsInUse: 0 })
            return
                cluster.Recovery?.SnapshotProblems is not [_, ..]
                && cluster.Silos.Any(static one => one is { State: "up", OfferedBytes: > 0 })
                ? ""
                : $"silo {silo.Name} is empty, but its disk is needed until other silos have copied its parts of the "
                    + "snapshots. Fix the snapshot problems in rum status, add a silo, delete those snapshots, or "
                    + $"cancel the drain with: {Advice.UndoDrain(silo.Name, silo.Id)}";
        // While somebody learns it goes on, and what is still to be dropped makes room. But sparse pages are not
        // charged in advance, so a silo can fill up before it has all of them.
        bool Receives(SiloReport one) => one.ShardsLearning > 0 && (silo.SparseBytes == 0 || Free(one) > 0);
        if (
            silo.State != "draining"
            || silo.ShardsInUse == 0
            || cluster.Silos.Any(one => Receives(one) || (one.State == "up" && one.ToDropBytes > 0))
        )
            return "";
        SiloReport[] others = [.. cluster.Silos.Where(static one => one.State == "up" && one.OfferedBytes > 0)];
        long size = silo.ChargedBytes - silo.ToDropBytes + silo.SparseBytes,
            shard = size / silo.ShardsInUse,
            free = others.Sum(Free),
            most = others.Select(Free).DefaultIfEmpty().Max();
        string why =
            others.Length == 0 ? "there is no other silo to move it to"
            : size > free
                ? $"the other silos have {ByteSize.Format(free)} free: {ByteSize.Format(size - free)} more is needed"
            : shard > most
                ? $"a shard moves as a whole ({ByteSize.Format(shard)}), and no other silo has more than "
                    + $"{ByteSize.Format(most)} free: {ByteSize.Format(shard - most)} more is needed"
            : $"the silos that it would move to are full, or it belongs to segments that are pinned to "
                + $"{silo.Name} and stay until they are freed";
        return $"silo {silo.Name} cannot be drained: it still holds {ByteSize.Format(size)} in "
            + $"{(silo.ShardsInUse == 1 ? "1 shard" : $"{silo.ShardsInUse} shards")}, and {why}. Free memory "
            + $"or start another silo to let the drain continue, or cancel it with: "
            + Advice.UndoDrain(silo.Name, silo.Id);
    }

    /// <summary>A warning for the operator who drains a silo; empty if no copy is at stake.</summary>
    internal static string CopiesAfterDrain(ClusterReport cluster, int silo)
    {
        int left = cluster.Silos.Count(it => it is { State: "up", OfferedBytes: > 0 } && it.Id != silo);
        if (left > 0 && left < cluster.Copies)
            return $"without this silo, pages have only {left} of their {cluster.Copies} copies, because no more silos "
                + "offer memory. Start another silo to restore the copies.";
        return cluster.Shards.Incomplete == 0
            ? ""
            : $"{Shards(cluster.Shards.Incomplete)} missing a copy. Check rum status before you stop another silo.";
    }

    /// <summary>A warning about silos on loopback without keys. A machine with one user may intend that.</summary>
    internal static IEnumerable<string> OpenToLocalUsers(ClusterReport cluster)
    {
        SiloReport[] open =
        [
            .. cluster.Silos.Where(static silo =>
                silo.Security == "none"
                && IPEndPoint.TryParse(silo.Endpoint, out IPEndPoint? address)
                && IPAddress.IsLoopback(address.Address)
            ),
        ];
        if (open.Length > 0)
            yield return $"no key is required at {PlaneReports.Names(open)}, so any local user can read, change and "
                + "free all memory, and manage the cluster. Give the silos a key (rum key --help).";
    }

    /// <summary>What unauthenticated peers may do at silos that serve them on a network.</summary>
    private static string Open(ClusterReport cluster)
    {
        SiloReport[] open =
        [
            .. cluster.Silos.Where(static silo =>
                silo.Security is "none" or "accept"
                && IPEndPoint.TryParse(silo.Endpoint, out IPEndPoint? way)
                && !IPAddress.IsLoopback(way.Address)
            ),
        ];
        if (open.Length == 0)
            return "";
        string who =
            open.Length == cluster.Silos.Count(static silo => silo.State != "left")
                ? "the silos"
                : string.Join(", ", open.Take(3).Select(static silo => silo.Name))
                    + (open.Length > 3 ? $" and {open.Length - 3} more" : "");
        string next = open.Any(static silo => silo.Security == "none")
            ? "Give silos and programs keys (rum key --help)"
            : $"When all programs have keys: {Advice.RequireKeys}";
        return $"no security: {who} accept clients without a key, which can read, change and free all memory. "
            + $"{next}, or restrict access to that network.";
    }

    private static string Slow(SiloReport silo) =>
        $"silo {silo.Name} is slow: it answers {silo.SlowMs} ms late, and writes to its shards wait for it. "
        + $"Check its network link and CPU load. To let writes go on without it: {Advice.DrainNow(silo.Name, silo.Id)}";

    private static string Dpdk(SiloReport silo)
    {
        const string Effect = "Pages go over UDP, or wait in programs with RUM_DPDK_FALLBACK=off.";
        if (silo.State is "left" or "silent")
            return "";
        if (silo.DpdkLinksDown > 0)
            return $"the DPDK link of silo {silo.Name} is down. Unless it has another port, its pages go over UDP "
                + "or wait. Check its cable and switch port.";
        if (silo.DpdkFallbacks == 0)
            return "";
        return $"{silo.DpdkFallbacks} program{(silo.DpdkFallbacks == 1 ? "" : "s")} cannot reach silo {silo.Name} over "
            + $"DPDK. {Effect} "
            + (silo.Mac.Length == 0 ? "Start the silo with --transport dpdk." : "Each program's stderr has the cause.");
    }

    private static string MixedVersions(ClusterReport cluster)
    {
        string[] versions =
        [
            .. cluster
                .Silos.Where(static silo => silo.State != "left" && silo.Version is not null)
                .GroupBy(static silo => silo.Version, static silo => silo.Name)
                .OrderBy(static silos => silos.Key, StringComparer.Ordinal)
                .Select(static silos =>
                    $"{silos.Key} on {string.Join(", ", silos.Take(3))}"
                    + (silos.Count() > 3 ? $" and {silos.Count() - 3} more" : "")
                ),
        ];
        return versions.Length < 2
            ? ""
            : $"the silos run different versions ({string.Join("; ", versions)}). "
                + "Upgrade the remaining silos one at a time; new features stay off until then.";
    }

    private static string Unreachable(ClusterReport cluster)
    {
        SiloReport[] silent = [.. cluster.Silos.Where(static silo => IsSilent(silo) && silo.ShardsAlone > 0)];
        string who =
            string.Join(", ", silent.Take(3).Select(static silo => $"{silo.Name} (for {silo.SilentSeconds:0} s)"))
            + (silent.Length > 3 ? $" and {silent.Length - 3} more" : "");
        return $"{Shards(OutOfReach(cluster))} unreachable: the only copies are on "
            + $"{(silent.Length == 1 ? "an unresponsive silo" : "unresponsive silos")}, {who}. Programs wait "
            + $"for those pages. Fix the network or restart the silo; if its process has exited, its pages "
            + "are lost, and programs get an error once it is back. "
            + SnapshotText.GiveUp(silent[0].Name, silent[0].Id);
    }

    private static bool IsSilent(SiloReport silo) => silo.State == "silent";

    private static string Shards(int count) => count == 1 ? "1 shard in use is" : $"{count} shards in use are";

    private static long Free(SiloReport silo) => Math.Max(0, silo.OfferedBytes - silo.ChargedBytes - silo.SparseBytes);
}
