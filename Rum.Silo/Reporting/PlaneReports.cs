using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>The control plane that silos run unless their own settings name one.</summary>
/// <param name="Name">static or orleans.</param>
/// <param name="Clustering">Where Orleans' membership table is stored: council, dev, redis or adonet.</param>
/// <param name="Recorded">False in a cluster of an earlier release, until an operator chooses a plane.</param>
internal sealed record PlaneReport(string Name, string Clustering, bool Recorded);

/// <summary>The control plane that a silo runs.</summary>
/// <param name="Name">static or orleans.</param>
/// <param name="Clustering">As in <see cref="PlaneReport"/>, or application for an embedded silo.</param>
/// <param name="OrleansSilos">Active silos in its Orleans cluster; 0 while its Orleans host is not running.</param>
/// <param name="Trouble">Why its commands bypass the grains and go directly to the council; otherwise empty.</param>
internal sealed record SiloPlaneReport(string Name, string Clustering, int OrleansSilos, string Trouble);

/// <summary>Makes those reports, and describes them.</summary>
internal static class PlaneReports
{
    private const int NamesMax = 3;

    public static PlaneReport Of(ClusterDetails details)
    {
        PlaneChoice choice = details.Plane ?? PlaneChoice.Released;
        return new PlaneReport(choice.PlaneName, choice.ProviderName, details.Plane is not null);
    }

    public static SiloPlaneReport? Of(PlaneFacts? facts) =>
        facts is null
            ? null
            : new(facts.Running.PlaneName, facts.Running.ProviderName, facts.ActiveSilos, facts.Trouble);

    /// <summary>What the silos run, in one line; empty if none says.</summary>
    public static string Describe(ClusterReport cluster)
    {
        IGrouping<string, SiloReport>[] kinds = [.. Running(cluster).GroupBy(static silo => NameOf(silo.Plane!))];
        return string.Join("; ", kinds.Select(kind => kinds.Length == 1 ? kind.Key : $"{Names(kind)}: {kind.Key}"));
    }

    /// <summary>Which silos bypass the grains, and why.</summary>
    public static IEnumerable<string> Warnings(ClusterReport cluster) =>
        Running(cluster)
            .Where(static silo => silo.Plane!.Trouble.Length > 0)
            .GroupBy(static silo => silo.Plane!.Trouble)
            .Take(NamesMax)
            .Select(static same =>
                $"commands at {Names(same)} bypass the grains and go directly to the council: {same.Key}"
            );

    /// <summary>The silos that are responsive and report their plane.</summary>
    public static IEnumerable<SiloReport> Running(ClusterReport cluster) =>
        cluster.Silos.Where(static silo => silo is { State: "up" or "draining", Plane: not null });

    public static string Names(IEnumerable<SiloReport> silos) =>
        string.Join(", ", silos.Take(NamesMax).Select(static silo => silo.Name))
        + (silos.Count() > NamesMax ? $" and {silos.Count() - NamesMax} more" : "");

    private static string NameOf(SiloPlaneReport plane) =>
        plane.Name == "static"
            ? "static"
            : "Orleans, with its membership table "
                + plane.Clustering switch
                {
                    "council" => "on the council",
                    "dev" => "in the first silo's memory",
                    "redis" => "in Redis",
                    "adonet" => "in PostgreSQL",
                    _ => "configured by the application",
                };
}
