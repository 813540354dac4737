using Rum.FastPath.Client;
using Rum.Pager.Jobs;
using Rum.Pager.Paging;

namespace Rum.Pager.Session;

/// <summary>The session of a job's pager, with its telemetry.</summary>
internal sealed class JobCluster(ClientSettings settings, Func<long[]?, PagerStatistics> paging)
    : IJobCluster,
        IDisposable
{
    private volatile SiloConnection? _silos;

    public ICouncilSession? Council => _silos?.Session;

    public IPageChannel? Channel => _silos?.Channel;

    public FaultSamples? FaultSamples => _silos?.FaultSamples;

    public bool IsRevoked => _silos is { Session.IsRevoked: true };

    public ICouncilSession Connect() => Connect(settings.StartTimeout);

    internal ICouncilSession Connect(TimeSpan timeout)
    {
        if (_silos is null)
        {
            SiloConnection silos = SiloConnection.Open(null, settings with { StartTimeout = timeout });
            silos.Session.Run(new StatusMeter(silos, paging, static () => null).Measure);
            silos.StartTelemetry(StatisticsOf(silos));
            _silos = silos;
        }
        return _silos.Session;
    }

    public IPageChannel OpenChannel() => _silos!.OpenChannel();

    public string DescribeStatistics() => AddCounters(new(json: false));

    public string DescribeAsJson(JobSummary summary, bool hasEnded)
    {
        var text = new StatisticsText(json: true);
        text.Begin("job");
        text.Add("state", hasEnded ? "ended" : "running");
        text.Add("peak_bytes", summary.PeakBytes);
        text.Add("peak_remote_bytes", summary.PeakRemoteBytes);
        text.Add("peak_unpageable_bytes", summary.PeakUnpageableBytes);
        text.Add("elapsed_seconds", summary.ElapsedNs / 1e9);
        text.Add("waited_seconds", summary.WaitedNs / 1e9);
        text.Add("half_wait_limit_bytes", summary.HalvingLimitBytes ?? summary.FittingLimitBytes);
        text.Add("no_paging_limit_bytes", summary.FittingLimitBytes);
        text.End();
        return AddCounters(text);
    }

    public string Describe(PageTrouble trouble) =>
        $"page {trouble.Page} of {trouble.Segment.Segment} ({_silos!.Describe(trouble.Segment, trouble.Page)})";

    public bool ShouldReport(PageTrouble trouble) => _silos!.ShouldReport(trouble);

    public void Dispose()
    {
        _silos?.StopTelemetry();
        _silos?.Dispose();
    }

    private string AddCounters(StatisticsText text)
    {
        if (_silos is { } silos)
            StatisticsOf(silos).Describe(text, allTransports: text.IsJson);
        else
            SessionStatistics.DescribePager(text, paging(null));
        return text.ToString();
    }

    private SessionStatistics StatisticsOf(SiloConnection silos) => new(silos, () => paging(null), null, null);
}
