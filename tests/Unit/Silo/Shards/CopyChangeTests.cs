using FsCheck;
using FsCheck.Fluent;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Result = Rum.Core.Council.Result;

namespace Rum.Tests.Unit.Core;

/// <summary>The number of copies follows the cluster, and changes while segments exist.</summary>
public sealed class CopyChangeTests
{
    private const long Extent = CopyBench.Extent;

    [Fact]
    public void The_second_silo_gives_a_second_copy_to_all_that_did_not_ask_for_one()
    {
        var bench = new CopyBench(100);
        SegmentResult following = bench.Allocate(10),
            asked = bench.Allocate(10, copies: 1);
        bench.CheckState();
        bench.Join(100);
        Assert.Equal(2, bench.Status.Copies);
        bench.Settle();
        Assert.Equal([2], bench.CopiesOf(following));
        Assert.Equal([1], bench.CopiesOf(asked));
        Assert.Equal(30 * Extent, bench.Council.Charged);
        Assert.Equal([2], bench.CopiesOf(bench.Allocate(3)));

        bench.Council.Say(new Leave(bench.Silos[1], bench.LifeOf(1).Incarnation));
        Assert.Equal(2, bench.Status.Copies);
    }

    [Fact]
    public void A_number_that_was_chosen_does_not_rise()
    {
        var bench = new CopyBench(100);
        bench.Council.Say(new Configure(1));
        bench.Join(100);
        Assert.Equal([1], bench.CopiesOf(bench.Allocate(3)));
    }

    [Fact]
    public void Without_capacity_the_data_keeps_one_copy_until_there_is_some()
    {
        var bench = new CopyBench(100);
        SegmentResult data = bench.Allocate(20);
        bench.Join(5);
        bench.Settle();
        Assert.Equal(1, bench.Status.Copies);
        Assert.Contains("2 copies need 1.3 GiB more", Sent(bench.Status).CopiesObstacle);
        Assert.Equal([1], bench.CopiesOf(bench.Allocate(2)));

        bench.Join(100);
        bench.Settle();
        Assert.Equal((2, ""), (bench.Status.Copies, bench.Status.CopiesObstacle));
        Assert.Equal([2], bench.CopiesOf(data));
    }

    [Fact]
    public void A_reservation_that_is_mostly_unused_delays_the_second_copy_only_until_it_is_given_back()
    {
        var bench = new CopyBench(100);
        var data = Assert.IsType<SegmentResult>(
            bench.Council.Say(new Allocate(bench.Session, 0, 40 * Extent, 0, SegmentFlags.Sparse, default))
        );
        Reserve(1, 50 * Extent);
        bench.Join(10);
        Assert.Equal((1, 1), (bench.Status.Copies, bench.Council.Machine.ContendedSilos.Count()));
        // The silo is asked only once, also if it does need that much.
        Reserve(2, 30 * Extent);
        Assert.Equal((1, 0), (bench.Status.Copies, bench.Council.Machine.ContendedSilos.Count()));
        Reserve(3, Extent);
        bench.Settle();
        Assert.Equal([2], bench.CopiesOf(data));

        void Reserve(ulong sequence, long bytes) =>
            bench.Council.Say(new ReserveSparse(bench.Silos[0], bench.LifeOf(0).Incarnation, sequence, 0, bytes));
    }

    [Fact]
    public void A_quota_holds_back_only_its_tenant_and_only_while_it_is_too_small()
    {
        var bench = new CopyBench(100);
        bench.Council.Say(new SetQuota("web", Quota.Unlimited with { Bytes = 3 * Extent }));
        var open = new OpenSession(77, "web", "client", 0) { Owner = KeyOwner.OfTenant("web"u8) };
        SessionId web = Assert.IsType<SessionResult>(bench.Council.Say(open)).Session;
        SegmentResult limited = bench.Allocate(2, session: web),
            other = bench.Allocate(1);
        bench.Join(100);
        bench.Settle();
        Assert.Equal([2], bench.CopiesOf(other));
        Assert.Contains(1, bench.CopiesOf(limited));
        Assert.Contains("tenant web has a quota of 192 MiB", bench.Status.CopiesObstacle);
        Assert.Equal(RumError.None, bench.Council.Say(new Resize(web, limited.Segment, 3 * Extent)).Error);

        bench.Council.Say(new SetQuota("web", Quota.Unlimited with { Bytes = 6 * Extent }));
        bench.Settle();
        Assert.Equal([2], bench.CopiesOf(limited));
        Assert.Equal(6 * Extent, bench.Status.Tenants.Single().Used.Bytes);
        Assert.Empty(bench.Status.CopiesObstacle);
    }

    [Fact]
    public void A_change_without_capacity_is_refused_with_the_figures()
    {
        var bench = new CopyBench(16, 16, 16);
        SegmentResult data = bench.Allocate(18);
        bench.Settle();
        foreach (Result refused in (Result[])[bench.Council.Say(new Configure(3)), bench.SetCopies(3, data)])
        {
            Assert.Equal(RumError.OutOfMemory, refused.Error);
            Assert.Contains("need 1.1 GiB more, and the silos have 768 MiB free", refused.Message);
        }
        Assert.Equal((2, 0), (bench.Status.Copies, bench.Status.Learning));
    }

    [Fact]
    public void Segments_of_an_upgraded_cluster_keep_their_number_until_a_command_says_all()
    {
        var council = new CouncilBench();
        council.Join("a", 100 * Extent);
        council.Join("b", 100 * Extent);
        council.Say(new RaiseLevel(FeatureLevel.V04));
        council.Say(new Allocate(council.Session(), 0, 4 * Extent, 0, default, default));
        council.Say(new RaiseLevel(FeatureLevel.V05));
        Assert.Equal(1, council.Status.Copies);
        council.Say(new Configure(2));
        Assert.Equal(4 * Extent, council.Charged);
        council.Say(new SetCopies(default, 0, []));
        Assert.Equal(8 * Extent, council.Charged);
    }

    [Fact]
    public void A_segment_that_was_raised_grows_with_all_its_copies_at_once()
    {
        var bench = new CopyBench(100, 100, 100);
        SegmentResult data = bench.Allocate(1);
        bench.SetCopies(3, data);
        bench.Settle();
        var grown = (SegmentResult)bench.Council.Say(new Resize(bench.Session, data.Segment, 9 * Extent));
        Assert.Equal([3], bench.CopiesOf(grown));
        Assert.Equal([2], bench.CopiesOf(bench.Allocate(9)));
    }

    [Fact]
    public void A_new_partition_has_the_copies_of_its_map()
    {
        var bench = new CopyBench(100, 100, 100);
        bench.SetCopies(3, Partition("map/carts/4"));
        Assert.Equal([3], bench.CopiesOf(Partition("map/carts/11")));
        Assert.Equal([2], bench.CopiesOf(Partition("map/other/11")));

        SegmentResult Partition(string name) =>
            (SegmentResult)
                bench.Council.Say(
                    new Allocate(bench.Session, SegmentKey.FromName(name).Value, Layout.PageSize, 0, default, default)
                    {
                        Tag = SegmentTag.Of(name, SegmentKind.Map),
                    }
                );
    }

    [Fact]
    public void A_session_changes_only_what_it_writes()
    {
        var bench = new CopyBench(100, 100);
        SegmentResult data = bench.Allocate(1);
        SessionId other = bench.Council.Session();
        Assert.Equal(RumError.NotFound, bench.Council.Say(new SetCopies(other, 1, [data.Segment])).Error);
        Assert.Equal(RumError.Forbidden, bench.Council.Say(new SetCopies(other, 1, [])).Error);
        Assert.Equal(RumError.None, bench.Council.Say(new SetCopies(bench.Session, 1, [data.Segment])).Error);
        Assert.Equal([1], bench.CopiesOf(data));
    }

    [Fact]
    public void A_large_cluster_only_adds_and_drops_replicas()
    {
        var bench = new CopyBench([.. Enumerable.Repeat(100L, 70)]);
        SegmentResult data = bench.Allocate(64);
        bench.Join(100);
        bench.Settle();
        Replica[][] before = [.. bench.ShardsOf(data).Select(static it => it.Replicas.ToArray())];
        bench.Council.Say(new Configure(3));
        bench.Settle();
        Assert.Equal([3], bench.CopiesOf(data));
        Assert.Equal(before, bench.ShardsOf(data).Select(static it => it.Replicas.Take(2).ToArray()));
        bench.Council.Say(new Configure(1));
        Assert.Equal([1], bench.CopiesOf(data));
        bench.Settle();
    }

    [Fact]
    public void After_any_changes_every_segment_has_at_least_its_number() =>
        Prop.ForAll<int>(static seed => ChangeAtRandom(new Random(seed)))
            .Check(Config.QuickThrowOnFailure.WithMaxTest(30));

    private static void ChangeAtRandom(Random random)
    {
        var bench = new CopyBench(2000, 2000, 2000, 2000);
        List<(SegmentResult Segment, byte Asked)> all = [];
        for (int step = 0; step < 60; step++)
        {
            int at = random.Next(Math.Max(1, all.Count));
            byte copies = (byte)random.Next(4);
            switch (all.Count == 0 ? 0 : random.Next(7))
            {
                case 0:
                    all.Add((bench.Allocate(random.Next(1, 80), copies), copies));
                    break;
                case 1:
                    Assert.Equal(RumError.None, bench.Council.Say(new Configure((byte)random.Next(1, 4))).Error);
                    break;
                case 2:
                    Assert.Equal(RumError.None, bench.SetCopies(copies, all[at].Segment).Error);
                    all[at] = (all[at].Segment, copies);
                    break;
                case 3:
                    var resize = new Resize(bench.Session, all[at].Segment.Segment, random.NextInt64(1, 80 * Extent));
                    all[at] = (bench.Council.Say(resize) as SegmentResult ?? all[at].Segment, all[at].Asked);
                    break;
                case 4:
                    bench.Council.Say(new Free(bench.Session, all[at].Segment.Segment, default));
                    all.RemoveAt(at);
                    break;
                default:
                    bench.Step();
                    break;
            }
            bench.CheckState();
        }
        bench.Settle();
        Assert.Equal(0, bench.Status.Incomplete);
        Assert.All(all, it =>
            Assert.InRange(bench.CopiesOf(it.Segment)[0], it.Asked > 0 ? it.Asked : bench.Status.Copies, 3)
        );
    }

    private static ClusterStatus Sent(ClusterStatus status)
    {
        byte[] bytes = new byte[1 << 16];
        int length = AnswerCodec.Encode(bytes, new StatusAnswer(RumError.None, "", 0, 0, status));
        Assert.True(AnswerCodec.TryDecode(bytes.AsSpan(0, length), out CouncilAnswer? answer));
        return ((StatusAnswer)answer).Status;
    }
}
