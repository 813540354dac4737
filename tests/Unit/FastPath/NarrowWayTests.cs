using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Frames;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>
/// Ways that drop long frames without a word, as a switch port does that was left at a smaller MTU than the cards have.
/// </summary>
public sealed class NarrowWayTests
{
    private const int Client = 0,
        Silo = 1;

    // IPv6's smallest, without the headers below this protocol.
    private static readonly LinkSettings Narrow = new() { FrameBytesMax = 1280 - 40 - 8 };

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Pages_go_in_short_frames_where_long_ones_get_lost_and_it_is_told_once_for_each_direction(
        bool there,
        bool back
    )
    {
        var told = new List<Incarnation>();
        using var cluster = new Cluster(client: new PageClientOptions { WayIsNarrow = told.Add });
        if (there)
            cluster.Network.SetLink(Client, Silo, Narrow);
        if (back)
            cluster.Network.SetLink(Silo, Client, Narrow);
        SegmentHandle segment = Cluster.Handle(1, 5);
        for (int round = 0; round < 40; round++)
        {
            WriteAndRead(cluster, segment, 2);
            cluster.Network.AdvanceTo(cluster.Network.NowNs + 50_000_000);
        }
        Assert.Equal(Enumerable.Repeat(cluster.Server.Incarnation, (there ? 1 : 0) + (back ? 1 : 0)), told);

        // Known by now: nothing more waits for a time-out.
        long resends = cluster.Client.Counters.Resends;
        WriteAndRead(cluster, segment, 64);
        Assert.Equal(resends, cluster.Client.Counters.Resends);
    }

    [Fact]
    public void Many_pages_at_a_time_to_several_silos_behind_a_narrow_port_soon_go_at_full_speed()
    {
        using var cluster = new Cluster(servers: 3);
        for (int silo = 1; silo <= 3; silo++)
        {
            cluster.Network.SetLink(Client, silo, Narrow);
            cluster.Network.SetLink(silo, Client, Narrow);
        }
        const int Pages = 1024;
        for (int round = 0; round < 2; round++)
        {
            long begun = cluster.Network.NowNs;
            Run(cluster, Pages, read: false);
            Run(cluster, Pages, read: true);
            // The first time it is found out meanwhile.
            Assert.InRange(cluster.Network.NowNs - begun, 0, round == 0 ? 2_000_000_000 : 500_000_000);
        }
        for (int round = 0; round < 64 && cluster.Client.Counters.NarrowWays < 6; round++)
        {
            cluster.Network.AdvanceTo(cluster.Network.NowNs + 50_000_000);
            Run(cluster, 64, read: false);
            Run(cluster, 64, read: true);
        }
        Assert.Equal((6, 0), (cluster.Client.Counters.NarrowWays, cluster.Client.Counters.SilosRelayed));
    }

    [Fact]
    public void Pages_with_copies_are_read_in_short_frames_too()
    {
        using var cluster = new Cluster(servers: 3);
        Copy(cluster);
        Run(cluster, 128, read: false);
        for (int silo = 1; silo <= 3; silo++)
            cluster.Network.SetLink(silo, Client, Narrow);
        // All read from the lead: it is found out about that one.
        for (int round = 0; round < 64 && cluster.Client.Counters.NarrowWays == 0; round++)
        {
            cluster.Network.AdvanceTo(cluster.Network.NowNs + 1_000_000_000);
            Run(cluster, 128, read: true);
        }
        long moved = cluster.Client.Counters.ReadsMoved,
            resends = cluster.Client.Counters.Resends;
        // Some may still avoid it for having been silent.
        cluster.Network.AdvanceTo(cluster.Network.NowNs + 1_000_000_000);
        Run(cluster, 128, read: true);
        Assert.Equal(
            (1, moved, resends),
            (cluster.Client.Counters.NarrowWays, cluster.Client.Counters.ReadsMoved, cluster.Client.Counters.Resends)
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_silo_that_is_merely_late_is_not_taken_for_a_narrow_way(int copies)
    {
        using var cluster = new Cluster(copies);
        Copy(cluster);
        Run(cluster, 128, read: false);
        for (int i = 0; i < 3; i++)
        {
            // Longer than any time-out before.
            var slow = new LinkSettings { DelayNsMin = 50_000_000 << i, DelayNsMax = 50_000_000 << i };
            for (int silo = 1; silo <= copies; silo++)
                cluster.Network.SetLink(Client, silo, slow);
            Run(cluster, 128, read: false);
            Run(cluster, 128, read: true);
            for (int silo = 1; silo <= copies; silo++)
                cluster.Network.SetLink(Client, silo, LinkSettings.Perfect);
            Run(cluster, 128, read: false);
        }
        Assert.Equal(0, cluster.Client.Counters.NarrowWays);
    }

    [Theory]
    [InlineData(0.05)]
    [InlineData(0.2)]
    public void Random_loss_is_not_reported_as_a_smaller_mtu_and_long_frames_come_back_at_once(double loss)
    {
        using var cluster = new Cluster();
        cluster.Network.SetLink(Client, Silo, new LinkSettings { Loss = loss });
        cluster.Network.SetLink(Silo, Client, new LinkSettings { Loss = loss });
        SegmentHandle segment = Cluster.Handle(1, 5);
        for (int round = 0; round < 60; round++)
            WriteAndRead(cluster, segment, 100);
        Assert.Equal(0, cluster.Client.Counters.NarrowWays);
        AssertLongAfter(cluster, segment, 50_000_000);
    }

    [Fact]
    public void A_way_that_was_mended_carries_long_frames_again()
    {
        using var cluster = new Cluster();
        cluster.Network.SetLink(Client, Silo, Narrow);
        cluster.Network.SetLink(Silo, Client, Narrow);
        SegmentHandle segment = Cluster.Handle(1, 5);
        while (cluster.Client.Counters.NarrowWays < 2 && cluster.Network.NowNs < 100_000_000_000)
        {
            WriteAndRead(cluster, segment, 2);
            cluster.Network.AdvanceTo(cluster.Network.NowNs + 50_000_000);
        }
        Assert.Equal(2, cluster.Client.Counters.NarrowWays);
        AssertLongAfter(cluster, segment, 31_000_000_000);
    }

    private static void AssertLongAfter(Cluster cluster, SegmentHandle segment, long ns)
    {
        cluster.Network.SetLink(Client, Silo, LinkSettings.Perfect);
        cluster.Network.SetLink(Silo, Client, LinkSettings.Perfect);
        cluster.Network.AdvanceTo(cluster.Network.NowNs + ns);
        WriteAndRead(cluster, segment, 1);
        long sent = cluster.ClientDriver.Counters.FramesSent,
            received = cluster.ClientDriver.Counters.FramesReceived;
        WriteAndRead(cluster, segment, 8);
        // A frame there and one back for each of the two.
        Assert.Equal(
            (16, 16),
            (cluster.ClientDriver.Counters.FramesSent - sent, cluster.ClientDriver.Counters.FramesReceived - received)
        );
    }

    [Fact]
    public void A_silo_that_was_silent_for_a_while_is_not_taken_for_a_narrow_way()
    {
        using var cluster = new Cluster();
        SegmentHandle segment = Cluster.Handle(1, 5);
        WriteAndRead(cluster, segment, 1);
        for (int i = 0; i < 3; i++)
        {
            cluster.Network.Block(Client, Silo);
            for (int page = 0; page < 16; page++)
                Assert.True(cluster.Client.TryRead(segment, 0, 1, 1));
            long until = cluster.Network.NowNs + 1_000_000_000;
            while (cluster.Network.NowNs < until)
                cluster.Step();
            cluster.Network.Unblock(Client, Silo);
            cluster.Until(() => cluster.Client.Outstanding == 0, "what was asked meanwhile is answered");
            WriteAndRead(cluster, segment, 1);
        }
        Assert.Equal(0, cluster.Client.Counters.NarrowWays);
    }

    [Fact]
    public void A_silo_learns_from_one_that_long_frames_do_not_come_from()
    {
        using var world = new LearningWorld(clients: 0, link: Narrow);
        world.Learn(100_000_000_000);
    }

    [Theory]
    [InlineData(4096, 4096)]
    [InlineData(1344, 1024)]
    [InlineData(1372, 1366)]
    [InlineData(1024, 1024)]
    [InlineData(256, 256)]
    public void The_parts_of_a_page_are_no_longer_than_need_be(int maxPayload, int part)
    {
        Assert.Equal(part, FrameCodec.PagePart(maxPayload));
        Assert.Equal(
            FrameCodec.FragmentsFor(Layout.PageSize, maxPayload),
            FrameCodec.FragmentsFor(Layout.PageSize, part)
        );
    }

    /// <summary>Each silo has all pages.</summary>
    private static void Copy(Cluster cluster)
    {
        ClusterView view = cluster.View(2);
        Replica[] all =
        [
            .. view.Members.Select(static member => new Replica(member.Id, member.Incarnation, ReplicaState.InSync)),
        ];
        cluster.SetView(
            new ClusterView(
                Guid.Empty,
                3,
                2,
                view.Members,
                [.. view.Shards.Select(shard => new ShardView(2, ShardState.Served, all))],
                Cluster.RingShards
            )
        );
    }

    /// <summary>Writes or reads that many pages of 16 segments, as many at a time as the client takes.</summary>
    private static unsafe void Run(Cluster cluster, int pages, bool read)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        new Span<byte>(image, Layout.PageSize).Fill(7);
        int asked = 0,
            ended = 0;
        while (ended < pages)
        {
            while (asked < pages)
            {
                SegmentHandle segment = Cluster.Handle((ulong)(asked % 16) + 1, 5);
                if (
                    !(
                        read
                            ? cluster.Client.TryRead(segment, asked / 16, 1, 1)
                            : cluster.Client.TryWrite(segment, asked / 16, image, 1)
                    )
                )
                    break;
                asked++;
            }
            cluster.Client.Submit();
            cluster.Step(each: end =>
            {
                Assert.Equal(PageStatus.Ok, end.Status);
                ended++;
            });
        }
    }

    private static void WriteAndRead(Cluster cluster, SegmentHandle segment, int pages)
    {
        for (int page = 0; page < pages; page++)
            Assert.Equal(PageStatus.Ok, cluster.Write(segment, page, (byte)(page + 1)));
        for (int page = 0; page < pages; page++)
            Assert.Equal((PageStatus.Ok, (byte)(page + 1)), cluster.Read(segment, page));
    }
}
