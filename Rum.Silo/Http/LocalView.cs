using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Server;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Silo.Http;

/// <summary>
/// What this silo knows by itself: counters, service times and, where it leads the council, events. Any thread.
/// </summary>
internal sealed class LocalView(
    string name,
    string incarnation,
    SiloMetrics metrics,
    TimeHistogram serviceTimes,
    CouncilRouter council
)
{
    private const long UseWindowNs = 5_000_000_000;
    private const int UsesMax = 100;

    /// <summary>Tells who uses what and whether keys are asked for; without it reports say neither.</summary>
    public PageServer? Server { get; init; }

    /// <summary>Its incarnation, to find it among the members.</summary>
    public string Incarnation => incarnation;

    /// <summary>Its name.</summary>
    public string Name => name;

    /// <summary>Whether it leads the council.</summary>
    public bool Leads => council.LeadsHere;

    /// <summary>Why this silo's seat of the council doesn't vote, empty for nothing.</summary>
    public string SeatTrouble => council.Here?.Trouble ?? "";

    /// <summary>As of now.</summary>
    public LocalReport Report() =>
        new(
            name,
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            council.LeadsHere,
            metrics.Report().Counters,
            ReportMapper.Report(Server?.ServiceTimes ?? serviceTimes),
            council.LeadsHere && council.Here is { } seat ? [.. seat.Journal.Entries.Select(ReportMapper.Report)] : []
        )
        {
            Uses = Server is null ? [] : [.. UsesOf(Server)],
            Version = typeof(LocalView).Assembly.GetName().Version!.ToString(3),
            Security = Server is null ? null : ReportMapper.NameOf(Server.Security),
        };

    private static IEnumerable<UseReport> UsesOf(PageServer server) =>
        server
            .Samples.Rates(MonotonicClock.NowNs, UseWindowNs)
            .Take(UsesMax)
            .Select(static one => new UseReport(one.Session, one.Segment, Math.Round(one.Rate, 1)));
}
