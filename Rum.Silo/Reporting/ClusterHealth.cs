using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>The verdict of <c>rum status</c> and of the dashboards, as /rum/api/health prints it.</summary>
/// <param name="Level">healthy, warning, degraded, unavailable or damaged.</param>
/// <param name="Summary">What is wrong, in one line.</param>
/// <param name="Problems">Those of <see cref="Reporting.Problems"/>.</param>
/// <param name="Failures">What has failed without making data inaccessible, each with the next step.</param>
/// <param name="Warnings">Those of <see cref="ClusterReport.Warnings"/>.</param>
/// <param name="Silos">Every silo, those that need attention first.</param>
internal sealed record ClusterHealth(
    string Level,
    string Summary,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Failures,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<SiloHealth> Silos
)
{
    private const long VoterAwayMs = 3000;

    /// <summary>Which data went back to a snapshot in the last day.</summary>
    public IReadOnlyList<string> Returns { get; init; } = [];

    /// <summary>When the last of that data did, in Unix milliseconds. A viewer acknowledges this time.</summary>
    public long ReturnedTimeMs { get; init; }

    public static ClusterHealth Of(ClusterReport cluster)
    {
        IReadOnlyList<string> problems = Reporting.Problems.Of(cluster);
        string[] failures = [.. FailuresOf(cluster)];
        SiloHealth[] silos = SiloHealth.Of(cluster);
        (string level, string effect) = cluster switch
        {
            { Shards.Lost: > 0 } or { Recovery.Lost.Count: > 0 } => ("damaged", "data is lost"),
            _ when Reporting.Problems.OutOfReach(cluster) > 0 => ("unavailable", "some data cannot be reached"),
            { Shards.Incomplete: > 0 } => ("degraded", "all data is readable, but copies are missing"),
            _ when failures.Length > 0 => ("degraded", "all data is readable"),
            _ when problems.Count > 0 || PlaneReports.Warnings(cluster).Any() => ("warning", "all data is readable"),
            _ => ("healthy", "all data has all its copies"),
        };
        IEnumerable<string> states =
            from silo in silos
            where silo.Condition != "left"
            group silo by silo.Condition into same
            select $"{(same.Count() == 1 ? $"{same.First().Name} is" : $"{same.Count()} silos are")} {same.Key}";
        return new(level, string.Join("; ", states.Prepend(effect)), problems, failures, cluster.Warnings, silos)
        {
            Returns = [.. RecoveryReports.WentBack(cluster.Recovery, DateTimeOffset.UtcNow - TimeSpan.FromDays(1))],
            ReturnedTimeMs = cluster.Recovery?.Recovered.Max(static it => it.RecoveredTimeMs) ?? 0,
        };
    }

    private static IEnumerable<string> FailuresOf(ClusterReport cluster)
    {
        SiloReport[] silent = [.. cluster.Silos.Where(static it => it is { State: "silent", ShardsAlone: 0 })];
        if (silent.Length > 0)
            yield return $"no heartbeat arrives from {PlaneReports.Names(silent)}. Check the machine and its network, "
                + "and restart the silo.";
        if (cluster.Shards is { Incomplete: > 0 and int count } shards)
            yield return $"{(count == 1 ? "1 shard lacks" : $"{count} shards lack")} a copy. "
                + (
                    shards.Learning > 0 ? "Repair is under way; stop no other silo until it is done."
                    : cluster.Silos.FirstOrDefault(static it => it.LimitedBy == OfferReports.ByOperator) is { } limited
                        ? "To restore the copies, start a silo, free memory, or lift a limit with: "
                            + Advice.LiftLimit(limited.Name, limited.Id)
                    : "To restore the copies, start a silo or free memory."
                );
        HashSet<int> away =
        [
            .. from seat in cluster.Council
            where seat.Role != "candidate" && (seat.Trouble.Length > 0 || seat.AnsweredMs >= VoterAwayMs)
            select seat.Silo,
        ];
        SiloReport[] voters = [.. cluster.Silos.Where(it => it.State != "silent" && away.Contains(it.Id))];
        if (voters.Length > 0)
            yield return $"the council lacks the vote of {PlaneReports.Names(voters)}. "
                + "Start the silo, or check its disk.";
    }
}
