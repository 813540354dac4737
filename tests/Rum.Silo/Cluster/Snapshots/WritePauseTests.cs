using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Council;

/// <summary>Which segments an orderly stop pauses. The state passes through a checkpoint after each command.</summary>
public sealed class WritePauseTests
{
    private readonly SessionId _session;
    private readonly ulong _onFirst,
        _onThird,
        _onTwo;
    private CouncilMachine _council = new(Guid.NewGuid(), ringShards: 16);
    private uint _requests;

    public WritePauseTests()
    {
        _council.Found(1);
        Say(new RaiseLevel(FeatureLevel.V03));
        for (ushort silo = 1; silo <= 3; silo++)
            Join(silo, silo);
        Say(new ChangeCouncil(_council.CouncilSince, [1, 2, 3]));
        _session = ((SessionResult)Say(new OpenSession(1, "", "", 0))).Session;
        (_onFirst, _onThird, _onTwo) = (Create(1, 1), Create(2, 3), Create(3, 1, 2));
        Say(Allocation(0, 1));
    }

    private WritePauseAnswer Pause => (WritePauseAnswer)_council.Query(new GetWritePause(0, 0));

    [Fact]
    public void Named_segments_that_lose_their_last_copy_stay_paused_while_a_snapshot_holds_them()
    {
        Stop(1);
        Assert.Equal([_onFirst], Pause.Segments);
        Assert.True(_council.Pause.Delays(new Resize(_session, new SegmentId(_onFirst), 1)));
        Assert.Equal(RumError.Pending, Apply(Allocation(4, 1)).Error);
        Snapshot(1);
        Say(new Leave(new(1), new(1)));
        Assert.False(_council.Pause.CanResume(MissingSilos.None));

        Say(new DeleteSnapshot(1));
        Say(new ResumeWrites(MissingSilos.None));
        Assert.Empty(Pause.Segments);
    }

    [Fact]
    public void Stops_that_end_the_quorum_pause_all_named_segments_until_it_is_back()
    {
        Stop(1);
        Snapshot(1);
        Stop(2);
        Assert.Equal([_onFirst, _onThird, _onTwo], Pause.Segments);
        Assert.Equal(2UL, Pause.NeededSnapshot);
        Assert.True(_council.Pause.Delays(Allocation(4, 3)));
        Assert.False(_council.Pause.Delays(Allocation(0, 3)));
        Snapshot(2);
        Assert.True(Pause.IsAllSaved);
        Say(new Leave(new(1), new(1)));
        Assert.False(_council.Pause.CanResume(MissingSilos.None));

        // The second silo has exited without being able to say so.
        Join(1, 11);
        Say(new ResumeWrites(new MissingSilos([new(2)], [])));
        Assert.Equal([_onFirst, _onTwo], Pause.Segments);
    }

    [Fact]
    public void A_crash_pauses_nothing_but_counts_against_the_next_stop()
    {
        Say(new Suspect(new(1), new(1)));
        Assert.False(_council.Pause.IsActive);
        Stop(2);
        Assert.True(Pause.IsTotal);
    }

    [Fact]
    public void A_snapshot_point_from_before_the_pause_is_refused()
    {
        Say(new BeginSnapshot("early", 1));
        var cut = new CutSnapshot(1, 1, _council.Decree, _council.ViewDecree, 0);
        Stop(1);
        Assert.Equal(RumError.StaleView, Apply(cut).Error);
    }

    [Theory]
    [InlineData(true, MemberState.Left)]
    [InlineData(false, MemberState.Silent)]
    internal void Recovery_waits_for_a_stopped_silo_only_if_it_may_have_newer_pages(bool saved, MemberState expected)
    {
        Snapshot(1);
        Stop(1);
        Stop(2);
        if (saved)
            Snapshot(2);
        Join(1, 11);
        Say(new Suspect(new(2), new(2)));
        Assert.Equal(expected, _council.View.Members[1].State);
    }

    private void Join(ushort silo, ulong life)
    {
        Say(new Join(new(default, $"s{silo}", new(life), $"10.0.0.{silo}:1", "", "", "", "", "", 1L << 30, false)));
        Say(new OfferSeat(new(silo), new(life), silo));
    }

    private void Stop(ushort silo) => Say(new BeginStop(new SiloLife(new(silo), new(silo)), MissingSilos.None));

    private void Snapshot(ulong number)
    {
        Say(new BeginSnapshot($"n{number}", 1));
        Say(new CutSnapshot(number, number, _council.Decree, _council.ViewDecree, 0));
        for (ushort silo = 1; silo <= 3; silo++)
            Say(new SavedSnapshot(number, new(silo), new(silo), 0, 0));
    }

    private Allocate Allocation(uint key, params ushort[] silos) =>
        new(_session, key, Layout.PageSize, 0, default, SiloSet.Of([.. silos.Select(static it => new SiloId(it))]));

    private ulong Create(uint key, params ushort[] silos)
    {
        Say(Allocation(key, silos));
        return ((SegmentsAnswer)_council.Query(new ListSegments(default, 10))).Segments[^1].Id.Value;
    }

    private Result Say(Command command)
    {
        Result result = Apply(command);
        Assert.Equal("", result.Message);
        return result;
    }

    private Result Apply(Command command)
    {
        Result result = _council.Apply(_council.Decree + 1, new RequestId(command.Speaker, 0, ++_requests), command);
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council), out CouncilMachine? read));
        _council = read;
        return result;
    }
}
