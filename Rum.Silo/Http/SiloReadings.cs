using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Reporting;
using Rum.Silo.Usage;

namespace Rum.Silo.Http;

/// <summary>
/// All that a silo tells of itself, and of the cluster where it leads the council: the same for Prometheus and for
/// OpenTelemetry. Any thread.
/// </summary>
internal sealed class SiloReadings(Membership membership, ICouncil council, LocalView here, SiloMetrics metrics)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);
    private static readonly Metric s_ready = new(
        "rum.silo.ready",
        "{silo}",
        "1 while the silo is a member and serves, else 0",
        IsCounter: false
    );

    /// <summary>As of now.</summary>
    public Task<IReadOnlyList<(Metric Metric, long Value)>> ReadAsync(CancellationToken cancellation) =>
        ReadAsync(withNames: true, cancellation);

    /// <summary>The same, with or without names of data, hosts, users and labels.</summary>
    internal async Task<IReadOnlyList<(Metric Metric, long Value)>> ReadAsync(
        bool withNames,
        CancellationToken cancellation
    )
    {
        ClusterStatus? status = here.Leads ? await TryDescribeAsync(council, cancellation) : null;
        UsageReport? usage = status is null
            ? null
            : UsageReport.Of(await TryAskAsync(council, new GetUsage(UsageMetrics.RowsMax, withNames), cancellation));
        return
        [
            (s_ready, membership.Ready ? 1 : 0),
            .. metrics.Read(),
            .. usage is null ? [] : UsageMetrics.Of(usage),
            .. withNames ? metrics.ReadMaps() : [],
            .. status is null ? [] : ClusterMetrics.Of(ReportMapper.Report(status)),
        ];
    }

    /// <summary>Null: the council doesn't answer, which the silo's own trouble says already.</summary>
    internal static async Task<ClusterStatus?> TryDescribeAsync(ICouncil council, CancellationToken cancellation) =>
        (await TryAskAsync(council, new Describe(), cancellation) as StatusAnswer)?.Status;

    private static async Task<CouncilAnswer?> TryAskAsync(
        ICouncil council,
        CouncilRequest request,
        CancellationToken cancellation
    )
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(s_patience);
        try
        {
            return await council.AskAsync(request, patience.Token);
        }
        catch (Exception e) when (e is CouncilUnreachableException or OperationCanceledException)
        {
            return null;
        }
    }
}
