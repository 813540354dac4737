using System.Globalization;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.FastPath.Drivers.Dpdk;
using Rum.Silo.Http;
using Rum.Silo.Reporting;

namespace Rum.Cli.Doctor;

/// <summary>
/// Looks at a cluster from this machine: who answers, what is wrong there, whose clock or version is another.
/// </summary>
internal static class ClusterCheck
{
    private static readonly TimeSpan s_clocksApart = TimeSpan.FromSeconds(1);

    /// <summary>All points, and where the silos are.</summary>
    public static async Task<(IReadOnlyList<CheckResult> Results, ClusterReport? Cluster)> RunAsync(
        CommandCouncil council,
        bool named,
        CancellationToken cancellation
    )
    {
        ClusterReport cluster;
        try
        {
            cluster = ReportMapper.Report((await council.AskAsync<StatusAnswer>(new Describe())).Status);
        }
        catch (CommandFailedException e)
        {
            return (
                [
                    new CheckResult(
                        "silos",
                        named || e.ExitCode != ExitCode.NoSilo ? CheckState.Bad : CheckState.Note,
                        e.Message.ReplaceLineEndings(". ")
                    ),
                ],
                null
            );
        }
        var results = new List<CheckResult>
        {
            Silos(cluster.Silos),
            new("survives", CheckState.Good, cluster.Survivable),
        };
        results.AddRange(
            Problems.Of(cluster).Select(static problem => new CheckResult("cluster", CheckState.Bad, problem))
        );
        foreach (string warning in Problems.OpenToLocalUsers(SiloUse.AddTo(cluster)))
            results.Add(new CheckResult("security", CheckState.Note, warning));
        results.AddRange(OffloadCheck.Run(cluster.Silos));
        results.AddRange(Compare(await AskAsync(cluster, cancellation), cluster.Silos));
        return (results, cluster);
    }

    /// <summary>How many there are of each state, and what to do about those that are silent.</summary>
    internal static CheckResult Silos(IReadOnlyList<SiloReport> silos)
    {
        string states = StatusText.States(silos);
        string[] silent =
        [
            .. silos
                .Where(static silo => silo.State == "silent")
                .Select(static silo => $"{silo.Name} (for {silo.SilentSeconds:0} s)"),
        ];
        return silent.Length == 0
            ? new CheckResult("silos", CheckState.Good, states)
            : new CheckResult(
                "silos",
                CheckState.Bad,
                $"{states}: {string.Join(", ", silent.Take(8))}{(silent.Length > 8 ? ", ..." : "")}",
                "if the process has exited, start it on its machine; with the package: sudo systemctl start rum",
                "if it is running, check its log and the firewall rules for its UDP port"
            );
    }

    /// <summary>What silos say of themselves beside what is so here.</summary>
    /// <param name="said">Each silo's words, and this machine's time when they came.</param>
    /// <param name="silos">The cluster's members.</param>
    internal static IEnumerable<CheckResult> Compare(
        IReadOnlyList<(LocalReport Silo, long HereMs)> said,
        IReadOnlyList<SiloReport> silos
    )
    {
        if (said.Count == 0)
            yield break;
        string[] apart =
        [
            .. said.Where(static one => Math.Abs(one.Silo.AtMs - one.HereMs) > s_clocksApart.TotalMilliseconds)
                .Select(static one =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{one.Silo.Silo} by {(one.Silo.AtMs - one.HereMs) / 1000.0:+0.0;-0.0} s"
                    )
                ),
        ];
        yield return apart.Length == 0
            ? new CheckResult("clocks", CheckState.Good, "the silos that answered agree with this machine's clock")
            : new CheckResult(
                "clocks",
                CheckState.Note,
                $"differ from this machine's: {string.Join(", ", apart)}; this affects the times of logs and "
                    + "snapshots, and expiry in rum-kvs and rum-s3. Leases do not depend on clocks, and shared maps "
                    + "use the time of the majority of silos",
                "on each machine: sudo timedatectl set-ntp true"
            );
        string[] others =
        [
            .. said.Where(static one => one.Silo.Version != Version)
                .Select(static one =>
                    $"{one.Silo.Silo} has {(one.Silo.Version.Length == 0 ? "an older one" : one.Silo.Version)}"
                ),
        ];
        if (others.Length > 0)
            yield return new CheckResult(
                "versions",
                CheckState.Note,
                $"this machine has {Version}, {string.Join(", ", others)}",
                [
                    .. silos
                        .Where(silo => said.Any(one => one.Silo.Silo == silo.Name && one.Silo.Version != Version))
                        .Take(1)
                        .Select(static silo =>
                            $"upgrade one silo at a time, starting on the machine of {silo.Name}: "
                            + $"{Advice.AwaitStop(silo.Name, silo.Id)} && sudo systemctl restart rum"
                        ),
                ]
            );
    }

    /// <summary>Of this program.</summary>
    internal static string Version { get; } = typeof(ClusterCheck).Assembly.GetName().Version!.ToString(3);

    private static async Task<IReadOnlyList<(LocalReport, long)>> AskAsync(
        ClusterReport cluster,
        CancellationToken cancellation
    )
    {
        using var pages = new SiloPages(
            Environment.GetEnvironmentVariable("RUM_SILO_HTTP_TOKEN") ?? "",
            TimeSpan.FromSeconds(3)
        );
        (LocalReport? Silo, long HereMs)[] said = await Task.WhenAll(
            cluster.Silos.Select(async silo =>
            {
                (LocalReport? local, _) = await pages.GetAsync(
                    silo,
                    "/rum/api/local",
                    ReportJson.Default.LocalReport,
                    cancellation
                );
                return (local, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
            })
        );
        return [.. said.Where(static one => one.Silo is not null).Select(static one => (one.Silo!, one.HereMs))];
    }
}
