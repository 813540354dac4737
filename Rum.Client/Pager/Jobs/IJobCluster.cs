using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>A job's connection to the cluster, which may be made only when the job needs it. Any thread.</summary>
internal interface IJobCluster
{
    /// <summary>Null until it is connected.</summary>
    ICouncilSession? Council { get; }

    /// <summary>Null until it is connected.</summary>
    IPageChannel? Channel { get; }

    FaultSamples? FaultSamples { get; }

    /// <summary>Whether the silos have ended the session.</summary>
    bool IsRevoked { get; }

    /// <summary>Connects unless it is connected. One thread at a time. Throws <see cref="CallException"/>.</summary>
    ICouncilSession Connect();

    /// <summary>Once it is connected: another channel. Throws <see cref="CallException"/>.</summary>
    IPageChannel OpenChannel();

    /// <summary>The counters for --stats.</summary>
    string DescribeStatistics();

    /// <summary>The text for --report.</summary>
    string DescribeAsJson(JobSummary summary, bool hasEnded);

    /// <summary>Names a page with its shard and its silos.</summary>
    string Describe(PageTrouble trouble);

    /// <summary>Whether a page that is waited for is worth another message.</summary>
    bool ShouldReport(PageTrouble trouble);
}
