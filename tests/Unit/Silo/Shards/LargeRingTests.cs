using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>A large cluster visits only the shards that move, and keeps them balanced and apart.</summary>
public sealed class LargeRingTests
{
    private const long Capacity = 1L << 30;

    private CouncilBench _council = null!;
    private SessionId _session;

    [Theory, InlineData(100), InlineData(400)]
    public void A_join_and_a_drain_visit_as_many_shards_whatever_the_size(int silos)
    {
        Start(silos, shards: 8 * silos, racks: 10);
        _council.Say(Allocation(4L * silos * Layout.ExtentSize));
        ClusterView before = _council.View;
        SiloId silo = default;

        // Eight shards with one copy move, and sixteen with two.
        Assert.InRange(VisitsOf(() => silo = _council.Join("new", Capacity, "0")), 24, 24 * 50);
        Assert.InRange(ViewChange.Between(before, _council.View)!.Shards.Count, 20, 24);
        Assert.InRange(VisitsOf(() => _council.Say(new Drain(silo, true))), 24, 24 * 50);
        Assert.Equal(MemberState.Left, _council.View.Members[^1].State);
    }

    [Fact]
    public void An_allocation_that_finds_its_silo_full_visits_the_shards_of_that_silo()
    {
        Start(100, shards: 2048, racks: 10);
        var small = (SegmentResult)_council.Say(Allocation(Layout.PageSize));
        SiloId full = _council.View.Shards[small.FirstShard.Value].Replicas[0].Silo;
        _council.Allocate(_session, Capacity - Layout.PageSize, silo: full);
        var grow = new Resize(_session, small.Segment, Layout.ExtentSize);

        Assert.InRange(VisitsOf(() => Assert.Equal(RumError.Pending, _council.Say(grow).Error)), 1, 200);
        Assert.Equal("", _council.Say(grow).Message);
        Assert.InRange(VisitsOf(() => _council.Say(new Free(_session, small.Segment, 0))), 1, 50);
    }

    [Theory, InlineData(2), InlineData(3)]
    public void A_silo_that_returns_gets_its_shards_back_and_a_rack_its_share(int racks)
    {
        Start(72, shards: 1024, racks);
        Member[] rack = [.. _council.View.Members.Where(static it => it.Label == "0")];
        HashSet<int> own = ShardsOn(rack[0].Id);

        PauseAndResume(rack[..1]);
        Assert.Superset(own, ShardsOn(rack[0].Id));

        PauseAndResume(rack);
        AssertApartAndBalanced();
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Amid_changes_of_members_a_checkpoint_continues_like_the_log(int seed)
    {
        var random = new Random(seed);
        Start(70, shards: 256, racks: 5);
        for (int step = 0; step < 150; step++)
        {
            Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council.Machine), out CouncilMachine? read));
            Member silo = _council.View.Members[step < 100 ? random.Next(70) : step - 100];
            _council.Say(
                (step < 100 ? random.Next(6) : 0) switch
                {
                    0 => new Leave(silo.Id, silo.Incarnation),
                    1 => new Suspect(silo.Id, silo.Incarnation),
                    2 => new Resume(silo.Id, silo.Incarnation),
                    _ => new Join(
                        CouncilBench.Silo(
                            $"s{random.Next(90)}",
                            1000 + (ulong)step,
                            Capacity * random.Next(1, 3),
                            $"{step % 5}"
                        )
                    ),
                }
            );
            _council.Machine.Verify();
            read.Apply(_council.Machine.Decree, _council.Log[^1]);
            Assert.True(CouncilSnapshot.Encode(_council.Machine).SequenceEqual(CouncilSnapshot.Encode(read)));
            AssertApartAndBalanced();
        }
    }

    private void Start(int silos, int shards, int racks)
    {
        _council = new CouncilBench(shards);
        _council.Say(new RaiseLevel(FeatureLevel.Supported));
        for (int i = 0; i < silos; i++)
            _council.Join($"s{i}", Capacity, $"{i % racks}");
        _session = _council.Session();
        _council.Say(new Free(_session, ((SegmentResult)_council.Say(Allocation(1))).Segment, 0));
        _council.DropAll();
    }

    private Allocate Allocation(long size) => new(_session, 0, size, 2, SegmentFlags.Racks, default);

    private void PauseAndResume(Member[] silos)
    {
        _council.Say(new SuspectTogether([.. silos.Select(static it => new SiloLife(it.Id, it.Incarnation))]));
        Assert.Empty(ShardsOn(silos[0].Id));
        foreach (Member silo in silos)
            _council.Say(new Resume(silo.Id, silo.Incarnation));
    }

    private HashSet<int> ShardsOn(SiloId silo) =>
        [
            .. from it in _council.View.Shards.Index()
            where it.Item.Replicas.Any(replica => replica.Silo == silo)
            select it.Index,
        ];

    private void AssertApartAndBalanced()
    {
        var up = _council.View.Members.Where(static it => it.State == MemberState.Up).ToDictionary(static it => it.Id);
        ShardView[] shards = [.. _council.View.Shards.Skip(_council.View.RingShards)];
        Assert.DoesNotContain(shards, it => up[it.Replicas[0].Silo].Label == up[it.Replicas[1].Silo].Label);
        double perByte = 2.0 * shards.Length / up.Values.Sum(static it => it.Capacity);
        foreach ((SiloId silo, int count) in shards.SelectMany(static it => it.Replicas).CountBy(static it => it.Silo))
            Assert.InRange(count, 1, (1.2 * perByte * up[silo].Capacity) + 4);
    }

    // Includes the moves that follow, and their views.
    private long VisitsOf(Action change)
    {
        long before = _council.Machine.ShardVisits;
        change();
        foreach ((int index, ShardView shard) in _council.View.Shards.Index())
            if (shard.Replicas is [.., { State: ReplicaState.Learning } it])
                _council.Say(new CaughtUp(it.Silo, it.Incarnation, new ShardId((ushort)index), shard.Epoch));
        _council.DropAll();
        return _council.Machine.ShardVisits - before;
    }
}
