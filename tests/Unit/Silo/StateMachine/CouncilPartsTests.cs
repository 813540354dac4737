using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>The tables of the council's state machine, without the machine.</summary>
public sealed class CouncilPartsTests
{
    private const long Extent = Layout.ExtentSize;
    private readonly DecreeCounter _decrees = new();
    private readonly SiloTable _silos = new();
    private readonly SegmentTable _segments;
    private readonly DropQueues _drops;
    private readonly ShardTable _shards;
    private readonly Ledger _ledger;
    private readonly SiloRecord _silo;

    public CouncilPartsTests()
    {
        _segments = new SegmentTable(_decrees);
        _drops = new DropQueues(_decrees, _silos);
        _shards = new ShardTable(_decrees, new ClusterPolicy(_decrees), _silos, _segments, _drops, ringShards: 4);
        _ledger = new Ledger(new ClusterPolicy(_decrees), _silos, _drops, _shards);
        _silo = _silos.Add(CouncilBench.Silo("a", incarnation: 7, 2 * Extent));
        _shards.MembersChanged();
    }

    [Fact]
    public void A_silo_is_found_only_by_its_present_incarnation()
    {
        _silos.Adopt(_silo.Member with { Incarnation = new Incarnation(8) });
        Assert.Null(_silos.FindIncarnation(_silo.Member.Id, new Incarnation(7)));
        Assert.Same(_silo, _silos.FindIncarnation(_silo.Member.Id, new Incarnation(8)));
        Assert.Equal([new Incarnation(7)], _silo.PastIncarnations);
    }

    [Fact]
    public void Room_comes_back_when_its_drop_is_confirmed()
    {
        SegmentRecord all = Charged(extents: 2);
        Assert.Equal(RumError.OutOfMemory, PlanOneMore());
        _ledger.UnchargeAll(all);
        Assert.Equal(RumError.Pending, PlanOneMore());
        Assert.True(_drops.Confirm(_silo, _silo.Drops[^1].Sequence));
        Assert.Null(PlanOneMore());

        RumError? PlanOneMore() => _ledger.Plan(Segment(), [(0, 1)], Extent)?.Error;
    }

    [Fact]
    public void The_ledger_finds_a_sum_that_is_off()
    {
        SegmentRecord segment = Charged(extents: 1);
        _ledger.Verify([segment]);
        _silo.Charged--;
        Assert.Throws<InvariantViolationException>(() => _ledger.Verify([segment]));
    }

    [Fact]
    public void A_confirmation_from_before_a_recovery_ends_no_drop()
    {
        _drops.DropShard(_silo, index: 1, bytes: 0);
        ulong before = _silo.Drops[0].Sequence;
        _drops.SkipNumbers(100);
        Assert.False(_drops.Confirm(_silo, before + 100));
        Assert.True(_drops.IsDroppingShard(_silo.Member.Id, 1));
        Assert.True(_drops.Confirm(_silo, before + 101));
        Assert.False(_drops.IsDroppingShard(_silo.Member.Id, 1));
    }

    [Fact]
    public void Only_shards_with_extents_are_lost_with_their_silo()
    {
        Charged(extents: 1);
        _shards.WithdrawEnded(_silo);
        Assert.Equal([0], Enumerable.Range(0, _shards.Count).Where(i => _shards[i].State == ShardState.Lost));
    }

    [Fact]
    public void A_segment_that_is_being_restored_is_found_by_its_key_once_it_is_published()
    {
        SegmentRecord segment = Segment();
        segment.Owner = new SessionId(1);
        _segments.Add(segment);
        Assert.Equal(0, _segments.Names.Count);
        _decrees.Advance(5);
        segment.Owner = default;
        _segments.Publish(segment);
        Assert.Same(segment, _segments.Names.Find(segment.Key, default));
        Assert.Equal(5UL, _segments.NamedDecree);
    }

    [Fact]
    public void A_session_that_ends_frees_its_nonce_but_not_its_number()
    {
        var sessions = new SessionTable(_decrees, _segments);
        var open = new OpenSession(9, "", "", 0);
        SessionRecord first = sessions.Add(open);
        Assert.Same(first, sessions.FindByNonce(9));
        Assert.True(sessions.Remove(first.Id.Value, out _));
        Assert.Null(sessions.FindByNonce(9));
        Assert.NotEqual(first.Id, sessions.Add(open).Id);
    }

    [Fact]
    public void A_view_is_built_anew_after_a_change_within_the_same_decree()
    {
        var restores = new RestoreState(
            _decrees,
            new ClusterPolicy(_decrees),
            new TenantTable(_decrees),
            _segments,
            new SessionTable(_decrees, _segments)
        );
        var views = new ViewCache(_decrees, _silos, new SeatTable(_decrees, _silos), _shards, restores);
        Assert.Same(views.Get(Guid.Empty, 1), views.Get(Guid.Empty, 1));
        restores.RaiseCount();
        Assert.Equal(1u, views.Get(Guid.Empty, 1).Restores);
    }

    private SegmentRecord Segment() =>
        new()
        {
            Id = new SegmentId(_segments.NextNumber),
            Key = 42,
            Copies = 1,
            Flags = SegmentFlags.None,
            Owner = default,
        };

    private SegmentRecord Charged(int extents)
    {
        SegmentRecord segment = Segment();
        Assert.Null(_ledger.Plan(segment, [(0, extents)], extents * Extent));
        _ledger.Charge(segment, [(0, extents)], extents * Extent);
        segment.Size = extents * Extent;
        return segment;
    }
}
