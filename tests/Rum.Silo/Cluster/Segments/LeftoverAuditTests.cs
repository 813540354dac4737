using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>
/// What a silo asks about all that it holds never keeps it from its other errands for long, however much that is.
/// </summary>
public sealed class LeftoverAuditTests
{
    private const ulong Segments = 3000,
        Freed = 2000,
        Shrunk = 2500;

    [Fact]
    public async Task It_goes_through_many_segments_in_short_steps()
    {
        var pool = new PagePool(new PagePoolOptions { CapacityBytes = 32 << 20 });
        var server = new PageServer(new Incarnation(9), pool, [UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0))]);
        using var thread = new PageServerThread(server, defect => Assert.Fail(defect.ToString()));
        await server.RunAsync(Fill);
        var council = new SlowCouncil();
        var audit = new LeftoverAudit(council, server, NullLogger.Instance, council);
        int steps = 0;
        do
        {
            int before = council.Asked;
            await audit.StepAsync(CancellationToken.None);
            Assert.InRange(council.Asked - before, 1, 4);
            steps++;
        } while (audit.UnderWay);
        Assert.InRange(steps, 6, 8);
        Assert.Equal((int)Segments - 2, server.PoolStatistics.PagesStored);
        await audit.StepAsync(CancellationToken.None);
        Assert.False(audit.UnderWay, "it began again before its time");
    }

    private static unsafe bool Fill(PagePool pool)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        for (ulong segment = 1; segment <= Segments; segment++)
        {
            pool.Fence(new SegmentId(segment), 1, sparse: false, out _);
            Assert.Equal(PageStatus.Ok, pool.Write(new SegmentId(segment), 0, new PageVersion(1, 1), image, out _));
        }
        return true;
    }

    /// <summary>Each answer takes 6 ms of its own time.</summary>
    private sealed class SlowCouncil : TimeProvider, ICouncil
    {
        private long _nowMs = 1;

        public int Asked { get; private set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => _nowMs;

        public Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
        {
            Asked++;
            _nowMs += 6;
            Drop[] drops = request switch
            {
                Audit audit =>
                [
                    .. audit
                        .Segments.Where(static id => id.Value == Freed)
                        .Select(static id => new Drop(0, id, 0, 0, Freed: true, 0)),
                ],
                // One page is within its segment's end everywhere but in one.
                AuditExtents audit =>
                [
                    .. audit.Extents.Select(static at => new Drop(
                        0,
                        at.Segment,
                        at.Segment.Value == Shrunk ? 0 : 1,
                        Layout.PagesPerExtent - (at.Segment.Value == Shrunk ? 0 : 1),
                        Freed: false,
                        0
                    )),
                ],
                _ => throw new InvalidOperationException(request.ToString()),
            };
            return Task.FromResult<CouncilAnswer>(new DropsAnswer(RumError.None, "", 0, 0, drops, More: false));
        }
    }
}
