using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Server;
using Rum.FastPath.Server.Pool;

namespace Rum.Unit.FastPath;

/// <summary>
/// A silo that learns a shard is in sync only when it has all that the lead has: what it leaves out reads as zeros
/// afterwards.
/// </summary>
public sealed class LearnerTests : IDisposable
{
    private const long Extent = Layout.PagesPerExtent;
    private static readonly SegmentHandle Segment = Cluster.Handle(1, 5);

    private readonly Cluster _cluster;

    public LearnerTests()
    {
        _cluster = new Cluster(
            servers: 2,
            server: new PageServerOptions { PeerOf = member => _cluster!.Drivers[member.Id.Value - 1].Address },
            views: false
        );
        _cluster.SetView(View(1));
    }

    public void Dispose() => _cluster.Dispose();

    private PageServer Learner => _cluster.Servers[1];

    /// <summary>
    /// All shards are on the first silo; of some the second one learns, in the epoch that the shard has in the list.
    /// </summary>
    private ClusterView View(ulong decree, params (int Shard, uint Epoch)[] learned)
    {
        ClusterView view = _cluster.View(decree, owner: static _ => 0);
        ShardView[] shards = [.. view.Shards];
        foreach ((int shard, uint epoch) in learned)
            shards[shard] = new ShardView(
                epoch,
                ShardState.Served,
                [shards[shard].Replicas[0], new Replica(new SiloId(2), Learner.Incarnation, ReplicaState.Learning)]
            );
        return view with { Shards = shards };
    }

    private bool HasLearned(int shard) => Learner.Learned.Any(learned => learned.Shard.Value == shard);

    /// <summary>What the second silo answers when it is the only one.</summary>
    private (PageStatus Status, byte Fill) ReadThere(ulong decree, long page)
    {
        _cluster.SetView(_cluster.View(decree, epoch: 99, owner: static _ => 1));
        return _cluster.Read(Segment, page);
    }

    [Fact]
    public void What_was_written_after_a_drop_is_learned_by_who_was_no_replica_then()
    {
        _cluster.Write(Segment, 0, 1);
        _cluster.SetView(View(2, (1, 2)));
        // Both extents are cut off; the second silo hears of it as a replica of the first one's shard.
        foreach (PageServer server in _cluster.Servers)
            _ = server.DropPagesAsync(Segment.Segment, 0, 2 * Extent);
        _cluster.Step();
        // The segment has grown again.
        Assert.Equal(PageStatus.Ok, _cluster.Write(Segment, Extent, 9));
        _cluster.SetView(View(3, (1, 2), (2, 2)));
        _cluster.Until(() => HasLearned(2), "the second shard is learned");
        Assert.Equal((PageStatus.Ok, (byte)9), ReadThere(4, Extent));
    }

    [Fact]
    public void A_lead_that_has_not_dropped_yet_brings_nothing_back()
    {
        for (int page = 0; page < 100; page++)
            _cluster.Write(Segment, page, 7);
        _cluster.SetView(View(2, (1, 2)));
        _cluster.Until(() => Learner.PagesLearned > 0, "pages come");
        _ = Learner.DropPagesAsync(Segment.Segment, 0, Extent);
        _cluster.Step();
        // Another epoch, with the same lead: the learner begins anew, and was a replica all the time.
        _cluster.SetView(View(3, (1, 3)));
        _cluster.Until(() => HasLearned(1), "the shard is learned");
        Assert.Equal((PageStatus.Zero, (byte)0), ReadThere(4, 50));
    }

    [Fact]
    public void Small_segments_are_learned_in_proportion_to_their_pages()
    {
        const int segments = 100;
        for (ulong id = 1; id <= segments; id++)
            Assert.Equal(
                PageStatus.Ok,
                _cluster.Write(new SegmentHandle(new SegmentId(id), 5, new ShardId(1), SegmentFlags.None), 0, 7)
            );
        long before = _cluster.Server.PageFrames;
        _cluster.SetView(View(2, (1, 2)));
        _cluster.Until(() => HasLearned(1), "the shard is learned");
        Assert.Equal(segments, Learner.PagesLearned);
        Assert.InRange(_cluster.Server.PageFrames - before, segments, segments * 4);
    }

    [Fact]
    public void A_learner_without_room_for_a_segment_is_not_in_sync()
    {
        _cluster.Write(Segment, 3, 8);
        _ = Learner.RunAsync(static pool =>
        {
            for (ulong id = 1000; pool.Fence(new SegmentId(id), 1, false, out _) == PageStatus.Ok; id++) { }
            return true;
        });
        _cluster.SetView(View(2, (1, 2)));
        long end = _cluster.Network.NowNs + 1_000_000_000;
        while (_cluster.Network.NowNs < end)
            _cluster.Step();
        Assert.False(HasLearned(1));
        for (ulong id = 1000; id < 1200; id++)
            _ = Learner.DropSegmentAsync(new SegmentId(id));
        _cluster.Until(() => HasLearned(1), "the shard is learned once there is room");
        Assert.Equal((PageStatus.Ok, (byte)8), ReadThere(3, 3));
    }

    [Fact]
    public void An_extent_that_becomes_lost_meanwhile_does_not_hold_a_learner_up()
    {
        for (int page = 0; page < 200; page++)
            _cluster.Write(Segment, page, 7);
        _cluster.SetView(View(2, (1, 2)));
        _cluster.Until(() => Learner.PagesLearned > 0, "pages come");
        Assert.False(HasLearned(1));
        Assert.True(_cluster.Client.TryLose(Segment, 0, 1));
        _cluster.Until(() => HasLearned(1), "the shard is learned");
        Assert.Equal(PageStatus.Lost, ReadThere(3, 150).Status);
    }

    [Fact]
    public void After_a_pause_only_what_was_written_discarded_or_truncated_is_fetched()
    {
        LearnAndPause();
        _cluster.Write(Segment, 1, 8);
        _cluster.Trim(Segment, 2, 2);
        _ = _cluster.Server.DropPagesAsync(Segment.Segment, 95, Extent);
        Assert.Equal(PageStatus.Ok, _cluster.Write(Cluster.Handle(1, 6), 4, 9));

        _cluster.SetView(View(4, (1, 4)));
        _cluster.Until(() => HasLearned(1), "the shard is learned again");

        Assert.Equal(100 + 9, Learner.PagesLearned);
        byte[] expected = [7, 8, 0, 0, 9, .. Enumerable.Repeat((byte)7, 90), 0, 0, 0, 0, 0];
        _cluster.SetView(_cluster.View(5, epoch: 99, owner: static _ => 1));
        Assert.Equal(expected, expected.Select((_, page) => _cluster.Read(Cluster.Handle(1, 6), page).Fill));
        Assert.False(_cluster.Pools[1].Kept.Any);
    }

    [Fact]
    public void Kept_pages_of_an_extent_that_was_cut_off_never_return()
    {
        LearnAndPause();
        _ = _cluster.Server.DropPagesAsync(Segment.Segment, 0, Extent);
        _cluster.SetView(View(4, (1, 4)));
        _cluster.Until(() => HasLearned(1), "the shard is learned again");

        Assert.Equal(0, _cluster.Pools[1].Statistics.PagesStored);
        Assert.True(Learner.ForgetKept());
        _cluster.Until(() => !_cluster.Pools[1].Kept.Any, "the kept pages are freed");
    }

    [Theory, InlineData(false), InlineData(true)]
    public unsafe void Kept_pages_give_way_to_new_ones(bool sparse)
    {
        using var pool = new PagePool(new PagePoolOptions { CapacityBytes = 8 << 20, ReserveFrames = 16 });
        byte* image = stackalloc byte[Layout.PageSize];
        for (ulong id = 1; id <= 3; id++)
        {
            pool.Fence(new SegmentId(id), 1, sparse, out _);
            for (int page = 0; page < 2000; page++)
                Assert.Equal(PageStatus.Ok, pool.Write(new SegmentId(id), page, new PageVersion(1, 1), image, out _));
            pool.DropShard(default, keeps: true);
            Assert.True(pool.Kept.Has(id, 0));
        }
    }

    private void LearnAndPause()
    {
        for (int page = 0; page < 100; page++)
            _cluster.Write(Segment, page, 7);
        _cluster.SetView(View(2, (1, 2)));
        _cluster.Until(() => HasLearned(1), "the shard is learned");
        ClusterView alone = View(3);
        _cluster.SetView(
            alone with
            {
                Shards = [.. alone.Shards.Select(static (it, i) => i == 1 ? it with { Epoch = 3 } : it)],
            }
        );
        _ = Learner.DropShardAsync(new ShardId(1), keeps: true);
        _cluster.Step();
    }
}
