using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Server;
using Rum.Pager.Jobs;
using Rum.Pager.Paging;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Jobs;

/// <summary>A job scans over 100 Gbit/s, with the real page client and server, and with no CPU cost.</summary>
public sealed class FastLinkTests(ITestOutputHelper output)
{
    private const int Pages = 80_000,
        CachePages = 20_000;
    private const long BitsPerNs = 100,
        StepNs = 2_000;

    [Theory]
    [InlineData(20, 0.95)]
    [InlineData(500, 0.8)]
    public void A_scan_keeps_its_share_of_the_link(int roundTripUs, double least)
    {
        var link = new LinkSettings { DelayNsMin = roundTripUs * 500, DelayNsMax = roundTripUs * 500 };
        using var network = new SimulatedNetwork(
            1,
            new()
            {
                MaxPayload = 1344,
                UsesLanding = false,
                InFlightMax = int.MaxValue,
                InboxMax = 8192,
                Link = link,
            }
        );
        (SimulatedDriver atSilo, SimulatedDriver atJob) = (network.CreateEndpoint(), network.CreateEndpoint());
        network.SetQueue(atSilo.Number, atJob.Number, new(BitsPerNs * 1_000_000_000, 16 << 20));
        var pool = new PagePool(new PagePoolOptions { CapacityBytes = 2L * Pages * Layout.PageSize });
        using var silo = new PageServer(new Incarnation(1), pool, [atSilo]);
        using var client = new PageClient(new() { ClockNs = () => network.NowNs }) { Session = new(1) };
        _ = silo.SetViewAsync(ViewOf(silo));
        client.SetRoutes(new ClientRoutes(new(ViewOf(silo)), [new(silo.Incarnation, atJob, atSilo.Address)]));
        using var engine = new JobEngine(new PageHash(1), () => network.NowNs) { Core = { Channel = client } };
        engine.Slots.Add(new(new(1), 1, default, default), 2 * Pages);
        var process = new SimulatedJobProcess(engine, new Random(1), Pages);
        var random = new Random(1);

        Touch(0, Pages, stores: true);
        // Reading the first half also writes the changed pages back.
        Touch(0, Pages / 2, stores: false);
        (long sinceNs, long bytes) = (network.NowNs, 0);
        network.Trace = it => bytes += it.Kind == SimulatedEventKind.Delivered && it.To == atJob.Number ? it.Bytes : 0;
        Touch(Pages / 2, Pages - 4096, stores: false);

        double share = 8.0 * bytes / BitsPerNs / (network.NowNs - sinceNs);
        output.WriteLine($"{roundTripUs} us: {share:F2} of the link");
        Assert.InRange(share, least, 1.001);
        Assert.Equal(0, client.Counters.Resends);

        void Touch(int page, int end, bool stores)
        {
            for (; page < end; network.AdvanceTo(network.NowNs + StepNs))
            {
                Assert.True(network.NowNs < 10_000_000_000, "the scan has stalled");
                while (page < end && process.TryTouch(SimulatedJobProcess.First + page, stores ? (ulong)~page : null))
                    page++;
                process.Move(random);
                engine.Evictor.Finish(network.NowNs);
                process.Report(network.NowNs);
                engine.Room.Set(process.Space.Table.Local, CachePages - process.Space.Table.Local);
                engine.Step(network.NowNs);
                silo.Poll(network.NowNs);
            }
        }
    }

    private static ClusterView ViewOf(PageServer silo)
    {
        var member = new Member(new SiloId(1), "silo", silo.Incarnation, "", "", "", "", "", "", 1 << 30, true);
        var shard = new ShardView(1, ShardState.Served, [new(member.Id, member.Incarnation, ReplicaState.InSync)]);
        return new ClusterView(Guid.Empty, 1, 1, [member], [.. Enumerable.Repeat(shard, 128)], 128);
    }
}
