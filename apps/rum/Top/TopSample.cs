using Rum.Cli.Commands;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Http;
using Rum.Silo.Reporting;
using Rum.Silo.Usage;

namespace Rum.Cli.Top;

/// <summary>
/// A cluster at one moment: what the council knows, what each silo says of itself, and the sessions and segments that
/// are used most.
/// </summary>
/// <param name="Cluster">As in <c>rum status</c>.</param>
/// <param name="Silos">What those say that can be asked, by id.</param>
/// <param name="Segments">The segments with the most traffic.</param>
internal sealed record TopSample(
    ClusterReport Cluster,
    IReadOnlyDictionary<int, LocalReport> Silos,
    IReadOnlyList<SegmentReport> Segments
)
{
    private const int SegmentsMax = 20,
        UsageRows = 100;

    /// <summary>Who holds the memory.</summary>
    public UsageReport? Usage { get; init; }

    /// <summary>Pages a second over all silos, by what <paramref name="key"/> takes of a use.</summary>
    public Dictionary<ulong, double> Rates(Func<UseReport, ulong> key) =>
        Silos
            .Values.SelectMany(static silo => silo.Uses)
            .GroupBy(key)
            .ToDictionary(static group => group.Key, static group => group.Sum(static use => use.PagesPerSecond));

    /// <summary>The cluster now.</summary>
    public static async Task<TopSample> TakeAsync(
        CommandCouncil council,
        SiloPages pages,
        CancellationToken cancellation
    )
    {
        ClusterReport cluster = ReportMapper.Report((await council.AskAsync<StatusAnswer>(new Describe())).Status);
        cluster = await new NameLookup(council.AskAnyAsync).AddToAsync(cluster);
        (int Id, LocalReport? Local)[] said = await Task.WhenAll(
            cluster.Silos.Select(async silo =>
                (
                    silo.Id,
                    (await pages.GetAsync(silo, "/rum/api/local", ReportJson.Default.LocalReport, cancellation)).Page
                )
            )
        );
        var silos = said.Where(static one => one.Local is not null)
            .ToDictionary(static one => one.Id, static one => one.Local!);
        UsageReport usage = await council.UsageAsync(new GetUsage(UsageRows, WithNames: true));
        var sample = new TopSample(cluster, silos, []) { Usage = usage };
        ClusterView view = (await council.AskAsync<ViewAnswer>(new GetView(0))).View!;
        var segments = new List<SegmentReport>();
        foreach (
            (ulong id, _) in sample
                .Rates(static use => use.Segment)
                .OrderByDescending(static one => one.Value)
                .Take(SegmentsMax)
        )
        {
            try
            {
                segments.Add(
                    ReportMapper
                        .Report(
                            (
                                await council.AskAsync<SegmentAnswer>(
                                    new ShowSegment(UInt128.Zero, new SegmentId(id)) { WithTags = true }
                                )
                            ).Details!,
                            view
                        )
                        .Segment
                );
            }
            catch (CommandFailedException e) when (e.ExitCode == ExitCode.Failed)
            {
                // Freed meanwhile.
            }
        }
        return sample with { Segments = segments };
    }
}
