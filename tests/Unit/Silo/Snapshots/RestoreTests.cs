using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>Restores in the council: all of one is there, or nothing.</summary>
public sealed class RestoreTests
{
    private const long Extent = CouncilBench.Extent;
    private static readonly UInt128 Orders = SegmentKey.FromName("orders").Value,
        Users = SegmentKey.FromName("users").Value;
    private readonly CouncilBench _council = new();
    private readonly SiloId _silo;

    public RestoreTests() => _silo = _council.Join("a", 16 * Extent);

    [Fact]
    public void Nobody_finds_a_segment_before_all_are_whole()
    {
        SessionId program = _council.Session(),
            restore = Begin(replaces: false);
        Make(restore, Orders);
        Make(restore, Users);
        Assert.Equal(RumError.None, _council.Say(new ReportRestore(restore, 40)).Error);
        Restart();

        Result opened = _council.Say(new Open(program, Orders, OpenMode.Read));
        Assert.Equal(RumError.SegmentBusy, opened.Error);
        Assert.Contains(
            "is being restored: the restore of snapshot before, begun 2001-09-09 01:46:40 UTC, 40% done.",
            opened.Message
        );
        Assert.Equal(RumError.SegmentBusy, _council.Say(new Open(restore, Orders, OpenMode.Write)).Error);
        Assert.Equal(
            RumError.SegmentBusy,
            _council.Say(new Allocate(program, Orders, Extent, 1, default, default)).Error
        );
        Assert.Equal(RumError.SegmentBusy, _council.Say(new Free(default, default, Orders)).Error);
        Assert.Null(Assert.IsType<SegmentAnswer>(_council.Machine.Query(new ShowSegment(Orders, default))).Details);

        Commit(restore);
        Assert.IsType<SegmentResult>(_council.Say(new Open(program, Orders, OpenMode.Write)));
        Assert.IsType<SegmentResult>(_council.Say(new Open(program, Users, OpenMode.Write)));
        Assert.Equal(RumError.None, _council.Say(new CloseSession(restore)).Error);
        Assert.Equal(2 * Extent, _council.Charged);
        _council.Machine.Verify();
    }

    [Fact]
    public void What_its_session_does_not_finish_is_freed_and_can_be_restored_again()
    {
        SessionId program = _council.Session(),
            restore = Begin(replaces: false);
        SegmentId made = Make(restore, Orders).Segment;
        // Not by its number either.
        Assert.Equal(RumError.SegmentBusy, _council.Say(new Free(restore, made, default)).Error);
        Assert.Equal(RumError.SegmentBusy, _council.Say(new Close(restore, made)).Error);
        Assert.Equal(RumError.None, _council.Say(new Expire(restore, 1)).Error);
        Restart();

        Result opened = _council.Say(new Open(program, Orders, OpenMode.Read));
        Assert.Equal(RumError.NotFound, opened.Error);
        Assert.Contains(
            "the restore of snapshot before, begun 2001-09-09 01:46:40 UTC, was interrupted. Run it again.",
            opened.Message
        );
        _council.DropAll();
        Assert.Equal(0, _council.Charged);

        SessionId again = Begin(replaces: false);
        Make(again, Orders);
        Commit(again);
        Assert.IsType<SegmentResult>(_council.Say(new Open(program, Orders, OpenMode.Read)));
    }

    [Fact]
    public void What_is_replaced_stays_as_it_is_until_the_new_is_whole()
    {
        SessionId program = _council.Session();
        SegmentId old = _council.Allocate(program, Extent, "orders").Segment,
            other = _council.Allocate(program, Extent, "other").Segment;
        SessionId restore = Begin(replaces: true);
        SegmentId made = Make(restore, Orders).Segment;
        Assert.Equal(old, Opened(program));
        uint generation = _council.View.FrameGeneration;
        Restart();

        var id = new RequestId(restore, 0, 1000);
        Assert.Equal(RumError.None, _council.Say(id, new CommitRestore(restore)).Error);
        // An answer that was lost is asked for again.
        Assert.Equal(RumError.None, _council.Say(id, new CommitRestore(restore)).Error);
        Assert.Equal(RumError.SessionExpired, _council.Machine.Query(new Heartbeat(program)).Error);
        Assert.NotEqual(generation, _council.View.FrameGeneration);
        Assert.Equal(made, Opened(_council.Session()));
        Assert.Contains(_council.Drops(_silo), drop => drop.Segment == old && drop.Freed);
        Assert.Null(Assert.IsType<SegmentAnswer>(_council.Machine.Query(new ShowSegment(default, old))).Details);
        Assert.NotNull(Assert.IsType<SegmentAnswer>(_council.Machine.Query(new ShowSegment(default, other))).Details);
        _council.DropAll();
        Assert.Equal(2 * Extent, _council.Charged);
        _council.Machine.Verify();
    }

    [Fact]
    public void A_replacement_that_ends_early_changes_nothing()
    {
        SessionId program = _council.Session();
        SegmentId old = _council.Allocate(program, Extent, "orders").Segment;
        SessionId restore = Begin(replaces: true);
        Make(restore, Orders);
        Make(restore, Users);
        _council.Say(new Expire(restore, 1));
        _council.DropAll();
        Assert.Equal(old, Opened(program));
        Assert.Equal(Extent, _council.Charged);
        Assert.Contains("was interrupted", _council.Say(new Open(program, Users, OpenMode.Read)).Message);
        // Made anew and freed again it is a key like any other.
        _council.Allocate(program, Extent, "users");
        _council.Say(new Free(program, default, Users));
        Assert.DoesNotContain("was interrupted", _council.Say(new Open(program, Users, OpenMode.Read)).Message);
        _council.Machine.Verify();
    }

    [Fact]
    public void Without_room_for_both_the_old_stays()
    {
        SessionId program = _council.Session();
        SegmentId old = _council.Allocate(program, 10 * Extent, "orders").Segment;
        SessionId restore = Begin(replaces: true);
        Assert.Equal(
            RumError.OutOfMemory,
            _council.Say(new RestoreSegment(new Allocate(restore, Orders, 10 * Extent, 1, default, default))).Error
        );
        _council.Say(new CloseSession(restore));
        Assert.Equal(old, Opened(program));
    }

    [Fact]
    public void Existing_segments_are_not_replaced_unasked()
    {
        _council.Allocate(_council.Session(), Extent, "orders");
        SessionId restore = Begin(replaces: false);
        Assert.Equal(
            RumError.AlreadyExists,
            _council.Say(new RestoreSegment(new Allocate(restore, Orders, Extent, 1, default, default))).Error
        );
    }

    [Fact]
    public void What_a_silo_has_lost_of_it_meanwhile_replaces_nothing()
    {
        SessionId program = _council.Session();
        SegmentId old = _council.Allocate(program, Extent, "orders", SegmentFlags.Pinned, _silo).Segment;
        SiloId other = _council.Join("b", 16 * Extent);
        SessionId restore = Begin(replaces: true);
        Assert.IsType<SegmentResult>(
            _council.Say(new RestoreSegment(new Allocate(restore, Orders, Extent, 1, SegmentFlags.Pinned, other)))
        );
        // Its pages were written and acknowledged; now it restarts and holds nothing.
        _council.Join("b", 16 * Extent);

        Result committed = _council.Say(new CommitRestore(restore));
        Assert.Equal(RumError.ShardLost, committed.Error);
        Assert.Contains("silo b", committed.Message);
        Assert.Equal(old, Opened(program));
        _council.Say(new CloseSession(restore));
        _council.DropAll();
        Assert.Equal(Extent, _council.Charged);
        _council.Machine.Verify();
    }

    [Fact]
    public void Where_no_restore_is_left_to_speak_of_silos_of_before_can_read_the_state()
    {
        SessionId program = _council.Session(),
            restore = Begin(replaces: false);
        Make(restore, Orders);
        byte[] during = Form();
        _council.Say(new Expire(restore, 1));
        Assert.Equal(during, Form());
        _council.Allocate(program, Extent, "orders");
        Assert.NotEqual(during, Form());

        // Magic and version.
        byte[] Form() => CouncilSnapshot.Encode(_council.Machine)[..6];
    }

    [Fact]
    public void One_restore_is_under_way_at_a_time()
    {
        SessionId first = Begin(replaces: false),
            second = _council.Session();
        Result refused = _council.Say(new OpenRestore(second, "other", 5, false));
        Assert.Equal(RumError.Pending, refused.Error);
        Assert.Contains("the restore of snapshot before, begun", refused.Message);
        Assert.Equal(RumError.Pending, _council.Say(new BeginRestore(true, 0)).Error);
        Assert.Equal(RumError.InvalidArgument, _council.Say(new CommitRestore(second)).Error);
        Assert.Equal(
            RumError.InvalidArgument,
            _council.Say(new RestoreSegment(new Allocate(second, Orders, Extent, 1, default, default))).Error
        );
        _council.Say(new CloseSession(first));
        Assert.Equal(RumError.None, _council.Say(new OpenRestore(second, "other", 5, false)).Error);
    }

    [Fact]
    public void A_snapshot_holds_nothing_that_is_being_restored()
    {
        _council.Allocate(_council.Session(), Extent, "orders");
        SessionId restore = Begin(replaces: true);
        Make(restore, Orders);
        Make(restore, Users);
        _council.Say(new BeginSnapshot("now", 1000));
        Assert.Equal(
            RumError.None,
            _council.Say(new CutSnapshot(1, 7, _council.Machine.Decree, _council.Machine.ViewDecree, 4000)).Error
        );
        Assert.Equal(
            1,
            Assert.Single(((SnapshotsAnswer)_council.Machine.Query(new ListSnapshots())).Snapshots).Segments
        );
    }

    [Theory]
    [InlineData("\n", 5)]
    [InlineData("name", -1)]
    [InlineData("name", long.MaxValue)]
    public void A_restore_that_cannot_be_named_is_refused(string name, long time) =>
        Assert.Equal(
            RumError.InvalidArgument,
            _council.Say(new OpenRestore(_council.Session(), name, time, false)).Error
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void At_level_two_only_the_users_of_a_replaced_segment_are_closed(bool freeFirst)
    {
        _council.Say(new RaiseLevel(FeatureLevel.V03));
        SessionId writer = _council.Session(),
            reader = _council.Session(),
            other = _council.Session();
        SegmentResult old = _council.Allocate(writer, Extent, "orders");
        Opened(reader);
        _council.Allocate(other, Extent, "users");
        ClusterView before = _council.View;
        SessionId restore = Begin(replaces: true);
        Assert.Equal(RumError.InvalidArgument, _council.Say(new FreeForRestore(other, old.Segment)).Error);

        if (freeFirst)
            Assert.Equal(RumError.None, _council.Say(new FreeForRestore(restore, old.Segment)).Error);
        Make(restore, Orders);
        Restart();
        Assert.Equal(!freeFirst, _council.Machine.IsOpen(writer));
        Commit(restore);
        Restart();

        Assert.Equal([other, restore], _council.Machine.Sessions);
        Assert.Equal(before.FrameGeneration, _council.View.FrameGeneration);
        Assert.NotEqual(before.Shards[old.FirstShard.Value].Epoch, _council.View.Shards[old.FirstShard.Value].Epoch);
        Assert.NotEqual(old.Segment, Opened(other));
    }

    private SessionId Begin(bool replaces)
    {
        SessionId session = _council.Session("restore");
        Assert.Equal(
            RumError.None,
            _council.Say(new OpenRestore(session, "before", 1_000_000_000_000, replaces)).Error
        );
        return session;
    }

    private SegmentResult Make(SessionId session, UInt128 key) =>
        Assert.IsType<SegmentResult>(
            _council.Say(new RestoreSegment(new Allocate(session, key, Extent, 1, default, default)))
        );

    private void Commit(SessionId session) =>
        Assert.Equal(RumError.None, _council.Say(new CommitRestore(session)).Error);

    private SegmentId Opened(SessionId session) =>
        Assert.IsType<SegmentResult>(_council.Say(new Open(session, Orders, OpenMode.WriteElseRead))).Segment;

    private void Restart()
    {
        byte[] state = CouncilSnapshot.Encode(_council.Machine);
        Assert.True(CouncilSnapshot.TryDecode(state, out CouncilMachine? machine));
        machine.Verify();
        Assert.Equal(state, CouncilSnapshot.Encode(machine));
        _council.Machine = machine;
    }
}
