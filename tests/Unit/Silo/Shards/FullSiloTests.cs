using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>Shards leave full silos, so that the whole cluster's capacity can be used.</summary>
public sealed class FullSiloTests
{
    private const long Mib = 1 << 20;

    private readonly Dictionary<int, long> _sparse = [];
    private CouncilBench _council = null!;
    private SessionId _session;

    public static MatrixTheoryData<string, byte, int> Clusters { get; } =
        new(["1000 1000 1000", "500 1000 2000", "700 700 700 700 3000"], [1, 2], [64, 256]);

    [Theory]
    [MemberData(nameof(Clusters))]
    public void One_allocation_gets_nine_tenths_at_once(string sizes, byte copies, int shards)
    {
        long usable = Start(sizes, copies, shards);
        Assert.Equal(RumError.OutOfMemory, Decide(Allocation(usable + Mib)).Error);
        // More extents than shards would double the unit of placement.
        long size = Math.Min(usable * 9 / 10, shards * Layout.ExtentSize);
        var made = Assert.IsType<SegmentResult>(_council.Say(Allocation(size)));
        Assert.Equal(size * copies, _council.Charged, (double)Mib);
        Decide(new Free(_session, made.Segment, 0));
        _council.Machine.Verify();
    }

    [Theory]
    [MemberData(nameof(Clusters))]
    public void Segments_that_grow_by_turns_as_a_map_does_fill_nine_tenths(string sizes, byte copies, int shards)
    {
        long usable = Start(sizes, copies, shards);
        SegmentId[] parts = [.. Enumerable.Range(0, 16).Select(_ => ((SegmentResult)Decide(Allocation(Mib))).Segment)];
        for (long size = 4 * Mib; _council.Charged / copies < usable * 9 / 10; size += 4 * Mib)
            foreach (SegmentId part in parts.TakeWhile(_ => _council.Charged / copies < usable * 9 / 10))
                Assert.Equal("", Decide(new Resize(_session, part, size)).Message);
    }

    [Theory]
    [MemberData(nameof(Clusters))]
    public void Segments_that_are_added_as_a_job_does_fill_nine_tenths(string sizes, byte copies, int shards)
    {
        long usable = Start(sizes, copies, shards);
        for (long left = usable * 9 / 10; left > 0; left -= 80 * Mib)
            Assert.Equal("", Decide(Allocation(Math.Min(left, 80 * Mib))).Message);
    }

    [Theory]
    [MemberData(nameof(Clusters))]
    public void A_file_fills_nine_tenths_and_is_refused_in_the_end(string sizes, byte copies, int shards)
    {
        long usable = Start(sizes, copies, shards),
            written = 0;
        var file = (SegmentResult)Decide(Allocation(8L << 30, SegmentFlags.Sparse));
        while (Write(SegmentLayout.ShardOf(file.FirstShard, file.Flags, written >> Layout.ExtentShift, shards)))
            written += 4 * Mib;
        Assert.InRange(written, usable * 9 / 10, usable);
    }

    [Fact]
    public void Nothing_moves_while_a_silo_runs_the_previous_release()
    {
        long usable = Start("700 700 700 700 3000", 2, 64, FeatureLevel.V02);
        Assert.Equal(RumError.OutOfMemory, Decide(Allocation(usable * 9 / 10)).Error);
    }

    [Fact]
    public void Copies_stay_in_different_racks_although_one_rack_has_capacity()
    {
        Start("1000 1000", 2, 64);
        _council.Join("other", 256 * Mib, "other rack");
        Assert.Equal(RumError.OutOfMemory, Decide(Allocation(320 * Mib, SegmentFlags.Racks)).Error);
        Assert.Equal("", Decide(Allocation(256 * Mib, SegmentFlags.Racks)).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Copies_of_a_silo_that_goes_away_avoid_full_silos(bool drained)
    {
        Start("512 512 1024 2048", 2, 256);
        Assert.Equal("", Decide(Allocation(1536 * Mib)).Message);
        var silo = new SiloId(1);
        Decide(drained ? new Drain(silo, true) : new Leave(silo, _council.Life(silo)));
        FinishMoves();
        Assert.Equal((MemberState.Left, 0), (_council.View.Members[0].State, _council.Status.Incomplete));
    }

    [Fact]
    public void A_silo_that_fills_up_while_it_receives_a_shard_cancels_the_move()
    {
        Start("1000", 1, 64);
        Decide(Allocation(8L << 30, SegmentFlags.Sparse));
        SiloId small = _council.Join("small", 100 * Mib);
        int index = _council.View.Shards.Index().First(static it => it.Item.Replicas.Count == 2).Index;
        _sparse[index] = 100 * Mib;
        Assert.Equal(RumError.None, Relieve(small, index));
        FinishMoves();
        Assert.Equal(new SiloId(1), Assert.Single(_council.View.Shards[index].Replicas).Silo);
    }

    [Fact]
    public void Amid_failures_the_ledger_balances_and_a_checkpoint_continues_like_the_log()
    {
        for (int seed = 0; seed < 30; seed++)
        {
            var random = new Random(seed);
            Start("200 300 400 900", (byte)(1 + (seed % 3)), 16);
            for (int step = 0; step < 200; step++)
            {
                Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council.Machine), out var read));
                _council.Say(RandomCommand(random));
                _council.Machine.Verify();
                read.Apply(_council.Machine.Decree, _council.Log[^1]);
                Assert.Equal(CouncilSnapshot.Encode(_council.Machine), CouncilSnapshot.Encode(read));
                if (random.Next(4) == 0)
                    _council.DropAll();
                if (random.Next(8) == 0)
                    FinishMoves();
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_silo_that_offers_nothing_keeps_only_pinned_copies_and_gets_nothing_new(byte copies)
    {
        Start("2000 2000 2000", copies, 64);
        SiloId silo = _council.View.Members[0].Id;
        Assert.Equal("", Decide(Allocation(1500 * Mib)).Message);
        var pinned = new Allocate(_session, 0, 10 * Mib, 0, SegmentFlags.Pinned, SiloSet.Of([silo]));
        Assert.Equal("", Decide(pinned).Message);
        _council.Say(new LimitSilo(silo, 0));
        Assert.Contains("reduced from", Decide(pinned).Message);
        Assert.Equal(RumError.None, Shed());
        FinishMoves();
        Assert.Equal(RumError.OutOfMemory, Shed());
        Assert.Equal("", Decide(Allocation(400 * Mib)).Message);
        Assert.Equal((10 * Mib, 0), (_council.Status.Members[0].Charged, _council.Status.Incomplete));

        _council.Say(new LimitSilo(silo, 2000 * Mib));
        Assert.Equal(0, _council.Status.Learning);
        Assert.Equal("", Decide(pinned).Message);

        RumError Shed() =>
            _council
                .Say(
                    new RelieveSilo(
                        new(silo, _council.Life(silo)),
                        false,
                        [],
                        [.. _council.View.Members.Select(it => (it.Id, 0L))]
                    )
                )
                .Error;
    }

    private Command RandomCommand(Random random)
    {
        Member silo = _council.View.Members[random.Next(4)];
        var segment = new SegmentId((ulong)random.Next(1, 12));
        return random.Next(16) switch
        {
            0 => new Join(silo with { Incarnation = new((ulong)random.NextInt64()), Label = $"{random.Next(3)}" }),
            1 => new Suspect(silo.Id, silo.Incarnation),
            2 or 3 or 4 => new Resume(silo.Id, silo.Incarnation),
            5 => new Drain(silo.Id, random.Next(3) == 0),
            6 => new Free(_session, segment, 0),
            7 or 8 => new Resize(_session, segment, Size()),
            9 or 10 => new RelieveSilo(
                new SiloLife(silo.Id, silo.Incarnation),
                random.Next(3) > 0,
                [.. Enumerable.Range(0, 6).Select(_ => (new ShardId((ushort)random.Next(50)), Size() / 8))],
                [.. _council.View.Members.Select(it => (it.Id, Size() / 2))]
            ),
            11 => new LimitSilo(silo.Id, Size()),
            12 => new OfferMemory(new SiloLife(silo.Id, silo.Incarnation), Size(), random.Next(2) == 0),
            _ => Allocation(Size(), random.GetItems([default, SegmentFlags.Sparse, SegmentFlags.Racks], 1)[0]),
        };

        long Size() => random.Next(1, 500) * Mib;
    }

    // Returns how much the silos can hold with that many copies.
    private long Start(string sizes, byte copies, int shards, int level = FeatureLevel.Supported)
    {
        _council = new CouncilBench(shards);
        long[] bytes = [.. sizes.Split(' ').Select(static it => long.Parse(it, null) * Mib)];
        foreach ((int number, long capacity) in bytes.Index())
            _council.Join($"silo{number}", capacity);
        _council.Say(new RaiseLevel(level));
        _council.Say(new Configure(copies, false));
        _session = _council.Session();
        return copies == 1 ? bytes.Sum() : Math.Min(bytes.Sum() / 2, bytes.Sum() - bytes.Max());
    }

    private Allocate Allocation(long size, SegmentFlags flags = 0) => new(_session, 0, size, 0, flags, default);

    private Result Decide(Command command)
    {
        for (int tries = 0; ; tries++)
        {
            Result result = _council.Say(command);
            if (result.Error != RumError.Pending || tries == 3)
                return result;
            // A retry while the shards move starts no further moves.
            ClusterView moving = _council.View;
            Assert.True(ReleasedWording.IsWait(_council.Say(command)));
            Assert.Same(moving, _council.View);
            FinishMoves();
        }
    }

    // Continues from a checkpoint, which must have the moves.
    private void FinishMoves()
    {
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council.Machine), out CouncilMachine? read));
        _council.Machine = read;
        for (int round = 0; _council.Status.Learning > 0; round++)
        {
            Assert.InRange(round, 0, 20);
            foreach ((int index, ShardView shard) in _council.View.Shards.Index())
                if (shard.Replicas is [.., { State: ReplicaState.Learning } it])
                    _council.Say(new CaughtUp(it.Silo, it.Incarnation, new ShardId((ushort)index), shard.Epoch));
            _council.DropAll();
        }
        _council.Machine.Verify();
    }

    private bool Write(ShardId shard)
    {
        for (int tries = 0; ; tries++)
        {
            Assert.InRange(tries, 0, 5);
            Member? full = _council.View.Members.FirstOrDefault(it =>
                Holds(it.Id, shard.Value) && SparseOn(it.Id) >= it.Capacity
            );
            if (full is null)
                break;
            if (Relieve(full.Id, shard.Value) == RumError.OutOfMemory)
                return false;
            FinishMoves();
            Assert.All(_council.View.Members, it => Assert.InRange(SparseOn(it.Id), 0, it.Capacity));
        }
        _sparse[shard.Value] = _sparse.GetValueOrDefault(shard.Value) + (4 * Mib);
        return true;
    }

    private RumError Relieve(SiloId silo, int blocked)
    {
        IEnumerable<int> own = _sparse.Keys.Where(it => it != blocked && Holds(silo, it)).Prepend(blocked);
        var relieve = new RelieveSilo(
            new SiloLife(silo, _council.Life(silo)),
            true,
            [.. own.Select(it => (new ShardId((ushort)it), _sparse.GetValueOrDefault(it)))],
            [.. _council.View.Members.Select(it => (it.Id, SparseOn(it.Id)))]
        );
        return _council.Say(relieve).Error;
    }

    private bool Holds(SiloId silo, int shard) => _council.View.Shards[shard].Replicas.Any(it => it.Silo == silo);

    private long SparseOn(SiloId silo) => _sparse.Where(it => Holds(silo, it.Key)).Sum(static it => it.Value);
}
