using System.Globalization;
using Rum.Cli.Commands;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Output;

/// <summary>What <c>rum status</c> prints.</summary>
internal static class StatusText
{
    /// <summary>
    /// The cluster in lines of a width, with the sessions that are unresponsive; at most <paramref name="silosMax"/>
    /// silos in the table.
    /// </summary>
    public static IEnumerable<string> Lines(
        ClusterReport cluster,
        IReadOnlyCollection<SilentSession> silent,
        int width,
        int silosMax,
        IEnumerable<string>? affected = null,
        string options = ""
    ) =>
        [
            .. Facts.Lines(Of(cluster, ClusterHealth.Of(cluster), silent), width, options),
            .. Facts
                .Lines(Problems.Of(cluster).Select(static problem => ("problem", problem)), width, options)
                .Select(Report.Red),
            .. Facts.Lines((affected ?? []).Select(static text => ("affects", text)), width),
            "",
            .. Table(FirstSilos(cluster.Silos, silosMax)).Lines(width),
        ];

    /// <summary>
    /// Where not all are shown, those that somebody should look at: what is silent, being emptied or filled, or has the
    /// only copy of something; then the council; last what has left.
    /// </summary>
    internal static IEnumerable<SiloReport> FirstSilos(IReadOnlyList<SiloReport> silos, int max)
    {
        return silos.Count <= max ? silos : silos.OrderBy(Rank).ThenBy(static silo => silo.Id).Take(max);

        static int Rank(SiloReport silo) =>
            silo switch
            {
                { State: "silent" } => 0,
                { State: "draining" } => 1,
                { ShardsLearning: > 0 } => 2,
                { ShardsAlone: > 0 } => 3,
                { Council: true } => 4,
                { State: "left" } => 6,
                _ => 5,
            };
    }

    /// <summary>What people read for a silo's state in JSON.</summary>
    internal static string Word(string state) => state == "silent" ? "unresponsive" : state;

    private static IEnumerable<(string, string)> Of(
        ClusterReport cluster,
        ClusterHealth health,
        IReadOnlyCollection<SilentSession> silent
    ) =>
        [
            ("cluster", $"{cluster.ClusterId}, generation {cluster.Generation}, log index {cluster.Decree}"),
            ("health", $"{health.Level}: {health.Summary}"),
            ("silos", Silos(cluster)),
            (
                "capacity",
                $"{ByteSize.Format(cluster.ChargedBytes)} of {ByteSize.Format(cluster.CapacityBytes)} "
                    + $"allocated{SiloUse.Words(cluster)}{Sparse(cluster)}"
            ),
            .. OfferReports.Lines(cluster).Select(static line => ("offer", line)),
            ("shards", Shards(cluster)),
            (
                "copies",
                $"{cluster.Copies}{(cluster.AcrossRacks ? " in different racks" : "")} by default; {Copies(cluster)}"
            ),
            (
                "use",
                $"{Plural.Of(cluster.Segments, "segment")}, {Plural.Of(cluster.Sessions, "session")}"
                    + (
                        silent.Count == 0
                            ? ""
                            : $"; {silent.Count} unresponsive, whose "
                                + $"{ByteSize.Format(silent.Sum(static one => one.Bytes))} are kept because "
                                + "they may only be paused"
                    )
            ),
            ("council", Council(cluster)),
            .. Plane(cluster),
            ("survives", cluster.Survivable),
            .. health.Failures.Concat(health.Warnings).Select(static warning => ("warning", warning)),
            .. Security(cluster),
            .. Problems.OpenToLocalUsers(cluster).Select(static warning => ("warning", warning)),
            .. Keys(cluster),
            .. cluster.Tenants.Select(static tenant => ("tenant", Tenant(tenant))),
            ("snapshot", Snapshots(cluster)),
            .. RecoveryReports.Notes(cluster, DateTimeOffset.UtcNow),
        ];

    // What can be left out first is said above the table, or is of little use without the rest.
    private static TextTable Table(IEnumerable<SiloReport> silos) =>
        new(
            [
                ">id",
                new Column("silo") { Cut = Cut.Last },
                "state",
                ">capacity",
                ">allocated",
                ">full",
                new Column("shards", Right: true) { Spare = 3 },
                new Column("in use", Right: true) { Spare = 1 },
                ">only copy",
                new Column("catching up", Right: true) { Spare = 2 },
                new Column("council") { Spare = 4 },
                new Column("version") { Spare = 4 },
                new Column("http") { Spare = 5 },
            ],
            silos.Select(static s =>
                (IReadOnlyList<string>)
                    [
                        $"{s.Id}",
                        s.Name,
                        s.SilentSeconds > 0 ? $"unresponsive for {s.SilentSeconds:0} s" : Word(s.State),
                        ByteSize.Format(s.OfferedBytes),
                        ByteSize.Format(s.ChargedBytes),
                        s.OfferedBytes == 0 ? "" : $"{100 * (s.ChargedBytes + s.SparseBytes) / s.OfferedBytes}%",
                        $"{s.Shards}",
                        $"{s.ShardsInUse}",
                        $"{s.ShardsAlone}",
                        $"{s.ShardsLearning}",
                        s.Council ? "yes" : "",
                        s.Version ?? "",
                        s.Http,
                    ]
            )
        );

    private static string Silos(ClusterReport cluster)
    {
        int racks = cluster
            .Silos.Where(static silo => silo.State != "left" && silo.Label.Length > 0)
            .Select(static silo => silo.Label)
            .Distinct()
            .Count();
        string states = States(
            cluster.Silos.OrderBy(static silo =>
                silo.State == "up" ? 0
                : silo.State == "left" ? 2
                : 1
            )
        );
        return racks == 0 ? states : $"{states}, in {Plural.Of(racks, "rack")}";
    }

    /// <summary>How many silos are in each state, in the order in which the states first occur.</summary>
    public static string States(IEnumerable<SiloReport> silos) =>
        string.Join(
            ", ",
            silos.GroupBy(static silo => silo.State).Select(static group => $"{group.Count()} {Word(group.Key)}")
        );

    // The ring's shards are there once for each kind of copies that segments have asked for, and those of pinned
    // segments besides.
    private static string Shards(ClusterReport cluster)
    {
        ShardsReport shards = cluster.Shards;
        int away = Problems.OutOfReach(cluster),
            all = shards.Served + shards.Unassigned + shards.Lost,
            kinds = all / Math.Max(1, shards.Ring),
            pinned = all % Math.Max(1, shards.Ring);
        string of =
            all == shards.Ring
                ? ""
                : $"; {shards.Ring}"
                    + $"{(kinds > 1 ? $" for each of {kinds} replication policies" : " of the ring")}"
                    + $"{(pinned > 0 ? $", {pinned} of pinned segments" : "")}";
        return $"{shards.Served - away} served, {(away > 0 ? $"{away} unreachable, " : "")}"
            + $"{shards.Unassigned} unassigned, {shards.Lost} lost{of}";
    }

    private static string Copies(ClusterReport cluster)
    {
        (ShardsReport shards, int away) = (cluster.Shards, Problems.OutOfReach(cluster));
        var missing = new List<string>();
        if (away > 0)
            missing.Add($"{(away == 1 ? "1 shard in use has" : $"{away} shards in use have")} no reachable copy");
        if (shards.Learning + shards.Incomplete > 0)
            missing.Add($"{shards.Incomplete} shards in use are under-replicated, {shards.Learning} are being copied");
        return missing.Count > 0 ? string.Join(", ", missing)
            : shards.Lost > 0 ? "all there, except those of lost shards"
            : "all there";
    }

    private static IEnumerable<(string, string)> Plane(ClusterReport cluster) =>
        PlaneReports.Describe(cluster) is { Length: > 0 } plane ? [("plane", plane)] : [];

    // Nothing where no silo says so.
    private static IEnumerable<(string, string)> Security(ClusterReport cluster)
    {
        string[] said = [.. cluster.Silos.Select(static silo => silo.Security).OfType<string>().Distinct()];
        if (said.Length == 0)
            yield break;
        yield return (
            "security",
            said.Contains("none") ? "none: clients need no key"
            : said.Contains("accept") ? "none yet: clients without a key are still accepted"
            : "traffic is encrypted; clients without a key are refused"
        );
    }

    private static string Sparse(ClusterReport cluster)
    {
        long sparse = cluster.Running.Sum(static silo => silo.SparseBytes),
            free = Math.Max(0, cluster.CapacityBytes - cluster.ChargedBytes - sparse);
        return sparse == 0
            ? ""
            : $"; files and sparse segments take {ByteSize.Format(sparse)}, which leaves {ByteSize.Format(free)} free";
    }

    // Only while a root key is being rotated.
    private static IEnumerable<(string, string)> Keys(ClusterReport cluster)
    {
        if (cluster.RootKeys < 2)
            yield break;
        yield return (
            "keys",
            $"{cluster.RootKeys} root keys are accepted; "
                + (
                    cluster.OldKeyUsers.Count > 0
                        ? $"still using an old key: {string.Join(", ", cluster.OldKeyUsers)}"
                        : "no old key was used in the last 30 s"
                )
        );
    }

    private static string Tenant(TenantReport tenant)
    {
        var said = new List<string>();
        if (tenant.Limits.Bytes is { } bytes)
            said.Add($"{ByteSize.Format(tenant.Used.Bytes ?? 0)} of {ByteSize.Format(bytes)}");
        if (tenant.Limits.Sessions is { } sessions)
            said.Add($"{tenant.Used.Sessions} of {sessions} sessions");
        if (tenant.Limits.Segments is { } segments)
            said.Add($"{tenant.Used.Segments} of {segments} segments");
        return $"{tenant.Tenant} has {string.Join(", ", said)}";
    }

    private static string Snapshots(ClusterReport cluster)
    {
        string last = cluster.LastSnapshot is { } made
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{made.Name} of {Report.LocalTime(made.TimeMs)} "
                    + $"is complete, {ByteSize.Format(made.StoredBytes)} "
                    + $"on {Plural.Of(made.Parts.Count(it => it.Saved), "silo")}; "
                    + $"it held writes for {made.HeldMs:0.0} ms"
            )
            : "none is complete";
        if (cluster.Snapshot is not { } now)
            return last;
        return $"{last}; {now.Name} "
            + (
                now.State == "cutting"
                    ? "waits for a moment at which all silos hold still"
                    : $"is saved by {now.Parts.Count(static part => part.Saved)} of {now.Parts.Count} silos"
            );
    }

    private static string Council(ClusterReport cluster)
    {
        const long AwayMs = 3000;
        string Name(SeatReport seat) =>
            cluster.Silos.FirstOrDefault(s => s.Id == seat.Silo)?.Name ?? "seat " + seat.Seat;
        SeatReport[] members = [.. cluster.Council.Where(s => s.Role != "candidate")];
        string text = string.Join(
            ", ",
            members.Select(s =>
                Name(s)
                + (
                    s.Role == "leader" ? " (leads)"
                    : s.Trouble.Length > 0 ? $" (not voting: {s.Trouble})"
                    : s.AnsweredMs >= AwayMs ? $" (unresponsive for {s.AnsweredMs / 1000} s)"
                    : ""
                )
            )
        );
        string[] candidates =
        [
            .. cluster
                .Council.Where(s => s.Role == "candidate" && s.Trouble.Length == 0 && s.AnsweredMs < AwayMs)
                .Select(Name),
        ];
        return candidates.Length == 0 ? text : $"{text}; {string.Join(", ", candidates)} could join it";
    }
}
