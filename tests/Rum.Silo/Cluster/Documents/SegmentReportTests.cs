using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Documents;

public sealed class SegmentReportTests
{
    [Fact]
    public void EachCopyIsChargedAsInTheStatus()
    {
        var info = new SegmentInfo(
            new SegmentId(1),
            7,
            100,
            SegmentFlags.None,
            Copies: 2,
            default,
            default,
            0,
            Charged: 100
        );
        Assert.Equal(200, ReportMapper.Report(info, new ClusterView(Guid.Empty, 1, 1, [], [], 16)).ChargedBytes);
    }
}
