using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Memory;
using Rum.FastPath.Server;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>Clone requests between a client and two replicas on the simulated network.</summary>
public sealed unsafe class ReplicatedCloneTests
{
    private const int Pages = 8;

    private static readonly SegmentHandle Source = Cluster.Handle(1, 5),
        Clone = Source with { Segment = new SegmentId(2) };

    [Fact]
    public void Both_replicas_share_the_earlier_writes_and_no_later_one_on_a_bad_network()
    {
        var link = new LinkSettings
        {
            Loss = 0.15,
            Duplication = 0.2,
            Reordering = 0.3,
            ReorderDelayNs = 30_000_000,
        };
        using var images = new NativeRegion(2 * Layout.PageSize);
        new Span<byte>(images.Start, Layout.PageSize).Fill(1);
        new Span<byte>(images.Start + Layout.PageSize, Layout.PageSize).Fill(2);
        for (ulong seed = 1; seed <= 40; seed++)
        {
            using var cluster = new Cluster(2, seed, new SimulatedNetworkOptions { Link = link }, views: false);
            cluster.SetView(View(cluster, 1, ReplicaState.InSync));
            for (int page = 0; page < Pages; page++)
                Assert.True(cluster.Client.TryWrite(Source, page, images.Start, 1));
            Assert.True(cluster.Client.TryClone(Clone, Source.Segment, 0, 2 * Pages, 2));
            for (int page = Pages; page < 2 * Pages; page++)
                Assert.True(cluster.Client.TryWrite(Source, page, images.Start + Layout.PageSize, 3));
            cluster.Until(
                () => cluster.Client.Outstanding == 0 && cluster.Network.NextArrivalNs == long.MaxValue,
                "all requests and their duplicates arrive",
                60_000_000_000,
                static done => Assert.Equal(PageStatus.Ok, done.Status)
            );
            for (int page = 0; page < 2 * Pages; page++)
            {
                foreach (PageServer server in cluster.Servers)
                    Assert.Equal((seed, page, page < Pages ? 1 : 0), (seed, page, ClonedAt(cluster, server, page)));
            }
        }
    }

    [Fact]
    public void A_replica_that_is_catching_up_clones_only_when_it_is_in_sync()
    {
        Cluster? started = null;
        using var cluster = started = new Cluster(
            2,
            server: new PageServerOptions { PeerOf = _ => started!.Drivers[0].Address },
            views: false
        );
        cluster.SetView(cluster.View(1, owner: static _ => 0));
        Assert.Equal(PageStatus.Ok, cluster.Write(Source, 3, 7));
        cluster.SetView(View(cluster, 2, ReplicaState.Learning));
        Assert.True(cluster.Client.TryClone(Clone, Source.Segment, 0, Pages, 2));
        long laterNs = cluster.Network.NowNs + 100_000_000;
        cluster.Until(() => !cluster.Servers[1].IsLearning && cluster.Network.NowNs > laterNs, "it catches up");
        Assert.Equal(1, cluster.Client.Outstanding);
        cluster.SetView(View(cluster, 3, ReplicaState.InSync));
        cluster.Until(() => cluster.Client.Outstanding == 0, "the clone completes");
        Assert.All(cluster.Servers, server => Assert.Equal(7, ClonedAt(cluster, server, 3)));
    }

    [Fact]
    public void A_tenant_cannot_name_the_segment_of_another_as_the_source()
    {
        KeyOwner web = new(1),
            shop = new(2);
        var header = new FrameHeader
        {
            Type = FrameType.Trim,
            Flags = FrameFlags.Clone,
            Segment = web.Mark(2),
            Confirmed = web.Mark(1),
        };
        Assert.True(FrameRights.Permit(web, &header, null));
        header.Confirmed = shop.Mark(1);
        Assert.False(FrameRights.Permit(web, &header, null));
    }

    [Fact]
    public void A_grant_admits_only_reads_of_its_own_tenant_and_segment()
    {
        KeyOwner lab = new(1),
            web = new(2);
        var policy = new SealPolicy(null!, SealRule.Require);
        policy.Allow([new(web, new(lab.Mark(1)))]);
        Assert.Equal([FrameType.Read], Enum.GetValues<FrameType>().Where(type => Permits(web, type, lab.Mark(1))));
        Assert.False(Permits(web, FrameType.Read, lab.Mark(2)) || Permits(new(3), FrameType.Read, lab.Mark(1)));
        policy.Allow([]);
        Assert.False(Permits(web, FrameType.Read, lab.Mark(1)));

        bool Permits(KeyOwner sender, FrameType type, ulong segment)
        {
            var header = new FrameHeader { Type = type, Segment = segment };
            return FrameRights.Permit(sender, &header, null, policy);
        }
    }

    private static ClusterView View(Cluster cluster, uint epoch, ReplicaState second)
    {
        Member[] members = [.. cluster.View(epoch).Members];
        var shard = new ShardView(
            epoch,
            ShardState.Served,
            [
                new Replica(members[0].Id, members[0].Incarnation, ReplicaState.InSync),
                new Replica(members[1].Id, members[1].Incarnation, second),
            ]
        );
        return new ClusterView(
            Guid.Empty,
            3,
            epoch,
            members,
            [.. Enumerable.Repeat(shard, Cluster.RingShards)],
            Cluster.RingShards
        );
    }

    private static int ClonedAt(Cluster cluster, PageServer server, int page)
    {
        Task<int> fill = server.RunAsync(pool =>
        {
            pool.Read(Clone.Segment, page, out byte* image, out _);
            return image == null ? 0 : *image;
        });
        cluster.Until(() => fill.IsCompleted, "the silo reads its pool");
        return fill.Result;
    }
}
