using System.Text.Json;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>The council's recovery status as a report, as problems and as metrics.</summary>
internal static class RecoveryReports
{
    private const long NsPerMs = 1_000_000;
    private const int SeriesMax = 20;
    private const int LinesMax = 3;
    private const int RecoveredAtOnce = 5;

    private static readonly TimeSpan ShownFor = TimeSpan.FromDays(7);

    public static RecoveryReport Of(RecoveryStatus status) =>
        new(
            status.Percent < 0 ? null : status.Percent,
            Enum.GetValues<LossState>().ToDictionary(NameOf, state => status.Counts[(int)state]),
            [
                .. status.Lost.Select(static it =>
                    Of(it.Id, it.Key, NameOf(it.State), it.Snapshot) with
                    {
                        Detail = it.Detail,
                    }
                ),
            ],
            status.Recovered is [.., { } last] ? last.Number : 0,
            [
                .. status.Recovered.Select(static it =>
                    Of(it.Id, it.Key, "recovered", it.Snapshot) with
                    {
                        RecoveredTimeMs = it.RecoveredMs,
                    }
                ),
            ],
            status.Fallback.Id == 0 ? null : status.Fallback.TimeMs
        )
        {
            SnapshotProblems = status.SnapshotProblems,
        };

    /// <summary>A line for each state in which there are lost segments: the cause, and the next step.</summary>
    public static IEnumerable<string> Problems(RecoveryReport report)
    {
        foreach (LossState state in Enum.GetValues<LossState>())
        {
            SegmentRecoveryReport[] listed = [.. report.Lost.Where(it => it.State == NameOf(state))];
            if (listed.Length == 0)
                continue;
            string segments = SnapshotText.Segments(
                [.. listed.Select(static it => SnapshotText.NameAndKey(it.Name, it.Key))],
                report.LostCounts[NameOf(state)]
            );
            SegmentRecoveryReport oldest = listed.MinBy(static it => it.SnapshotTimeMs)!;
            string snapshot = $"snapshot {oldest.Snapshot} of {SnapshotText.Utc(oldest.SnapshotTimeMs)}";
            yield return $"{segments} lost pages"
                + state switch
                {
                    LossState.Recovering => $". Recovery from {snapshot} is {report.Percent ?? 0}% done"
                        + (oldest.Detail.Length > 0 ? $"; {oldest.Detail}." : "."),
                    LossState.WaitsForOperator =>
                        $", and {oldest.Detail}. To go back to {snapshot}, run: {Advice.RecoverWaiting}",
                    LossState.WaitsForSilo => $", and recovery waits: {oldest.Detail}",
                    LossState.NoCapacity => $", and recovery lacks capacity: {oldest.Detail.TrimEnd('.')}. "
                        + "Free memory or add a silo.",
                    LossState.Unreadable =>
                        $", and no snapshot can be read: {oldest.Detail}. Repair the disk, and run: "
                            + $"{Advice.Recover(listed.Take(RecoveredAtOnce).Select(static it => it.Id))}. "
                            + Advice.ImportOrDelete,
                    _ => $" and no snapshot on the silos holds them. {Advice.ImportOrDelete}",
                };
        }
    }

    /// <summary>What a power cut would cost now, and which segments went back lately, each with its label.</summary>
    public static IEnumerable<(string Label, string Text)> Notes(ClusterReport cluster, DateTimeOffset now) =>
        [
            (
                "risk",
                PowerCutCost(cluster.Recovery is { } known ? known.PowerCutTimeMs : cluster.LastSnapshot?.TimeMs, now)
            ),
            .. WentBack(cluster.Recovery, now - ShownFor).Select(static line => ("recovery", line)),
        ];

    public static IEnumerable<(Metric Metric, long Value)> Metrics(RecoveryReport report)
    {
        yield return (
            new Metric(
                "rum.cluster.snapshot.timestamp",
                "ns",
                "Unix time to which a power cut would set the named segments back; 0 without a snapshot",
                false
            ),
            (report.PowerCutTimeMs ?? 0) * NsPerMs
        );
        yield return (
            new Metric(
                "rum.cluster.snapshot.problems",
                "{problem}",
                "Problems with snapshots or their disks that rum status reports",
                false
            ),
            report.SnapshotProblems.Count
        );
        foreach ((string state, int count) in report.LostCounts)
            yield return (
                Series("rum.cluster.segments.lost", "{segment}", "Named segments that have lost pages", "state", state),
                count
            );
        yield return (
            new Metric("rum.cluster.segments.recovered", "{segment}", "Segments that went back to a snapshot", true),
            (long)report.RecoveredCount
        );
        foreach (SegmentRecoveryReport it in report.Recovered.Reverse().DistinctBy(static it => it.Key).Take(SeriesMax))
        {
            yield return (
                Series(
                    "rum.cluster.recovery.timestamp",
                    "ns",
                    "Unix time to which each of the last 20 recovered segments went back",
                    "segment",
                    it.Key
                ),
                it.SnapshotTimeMs * NsPerMs
            );
        }
    }

    public static IEnumerable<string> WentBack(RecoveryReport? report, DateTimeOffset since) =>
        (report?.Recovered ?? [])
            .Where(it => it.RecoveredTimeMs > since.ToUnixTimeMilliseconds())
            .Reverse()
            .GroupBy(static it => (it.Snapshot, it.SnapshotTimeMs))
            .Take(LinesMax)
            .Select(static group =>
                SnapshotText.Segments(
                    [.. group.Select(static it => SnapshotText.NameAndKey(it.Name, it.Key)).Distinct()],
                    group.DistinctBy(static it => it.Id).Count()
                )
                + $" went back to snapshot {group.Key.Snapshot} of {SnapshotText.Utc(group.Key.SnapshotTimeMs)} "
                + $"(recovered at {SnapshotText.Utc(group.First().RecoveredTimeMs ?? 0)})"
            );

    private static string PowerCutCost(long? snapshotTimeMs, DateTimeOffset now)
    {
        if (snapshotTimeMs is not { } time)
            return "a power cut would lose all data: there is no complete snapshot (see --snapshot-every)";
        TimeSpan age = TimeSpan.FromMilliseconds(Math.Max(0, now.ToUnixTimeMilliseconds() - time));
        string span =
            age.TotalMinutes < 2 ? $"{(int)age.TotalSeconds} s"
            : age.TotalHours < 2 ? $"{(int)age.TotalMinutes} min"
            : age.TotalDays < 2 ? $"{(int)age.TotalHours} h"
            : $"{(int)age.TotalDays} days";
        return $"a power cut would lose the changes of the last {span} (the snapshot's age), and anonymous memory";
    }

    private static Metric Series(string family, string unit, string help, string label, string value) =>
        new($"{family}.{value}", unit, help, IsCounter: false)
        {
            Family = family,
            Label = label,
            LabelValue = value,
        };

    private static SegmentRecoveryReport Of(SegmentId id, UInt128 key, string state, SnapshotLabel snapshot) =>
        new(id.Value, new SegmentKey(key).ToString(), state, snapshot.Name, snapshot.TimeMs);

    private static string NameOf(LossState state) => JsonNamingPolicy.SnakeCaseLower.ConvertName(state.ToString());
}
