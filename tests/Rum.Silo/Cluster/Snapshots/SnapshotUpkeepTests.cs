using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Council;

/// <summary>The record of snapshot copies. The state passes through a checkpoint after each command.</summary>
public sealed class SnapshotUpkeepTests
{
    private CouncilMachine _council = new(Guid.NewGuid(), ringShards: 16);
    private uint _requests;

    // One segment is on silos 1 and 2, and another only on silo 3.
    public SnapshotUpkeepTests()
    {
        _council.Found(1);
        Say(new RaiseLevel(FeatureLevel.V03));
        for (ushort silo = 1; silo <= 3; silo++)
        {
            Say(new Join(new(default, $"s{silo}", new(silo), $"10.0.0.{silo}:1", "", "", "", "", "", 1L << 30, false)));
            Say(new OfferSeat(new(silo), new(silo), silo));
        }
        Say(new ChangeCouncil(_council.CouncilSince, [1, 2, 3]));
        SessionId session = ((SessionResult)Say(new OpenSession(1, "", "", 0))).Session;
        Say(new Allocate(session, 1, Layout.PageSize, 0, default, new SiloSet(new(1), new(2))));
        Say(new Allocate(session, 2, Layout.PageSize, 0, default, new SiloId(3)));
        Snapshot(1);
    }

    private IEnumerable<string> States =>
        ((SnapshotsAnswer)_council.Query(new ListSnapshots())).Snapshots.Select(it => ReportMapper.Report(it).State);

    private IEnumerable<string> Savers =>
        ((SnapshotsAnswer)_council.Query(new ListSnapshots())).Snapshots[0].Parts.Select(static it => it.Name);

    private ulong Risk => _council.Recovery.Describe(new RecoveryRules(true, [], [])).Fallback.Id;

    [Fact]
    public void Damage_to_the_only_copy_moves_the_risk_back_and_keeps_the_earlier_snapshot()
    {
        Snapshot(2);
        var report = new ReportSnapshotCopies(2, Life(3), Duty(3).Holdings[1].Shards, "bad block");
        Say(report);
        Assert.Equal(["complete", "incomplete"], States);
        Assert.Equal(1UL, Risk);
        Assert.Contains(1UL, ((RetentionAnswer)_council.Query(new GetRetention())).Kept);
        Assert.Contains("silo s3: bad block", Assert.Single(_council.SnapshotProblems()));

        Say(report with { Damage = "" });
        Assert.Equal(2UL, Risk);
        Assert.Empty(_council.SnapshotProblems());
    }

    [Theory, InlineData(true, 0UL), InlineData(false, 3UL)]
    public void Surviving_pages_of_a_segment_that_no_snapshot_can_restore_are_at_risk(bool somePagesSurvive, ulong risk)
    {
        SessionId session = ((SessionResult)Say(new OpenSession(2, "", "", 0))).Session;
        if (somePagesSurvive)
            Say(new Allocate(session, 3, 1L << 30, 1, default, default));
        Snapshot(2);
        Say(new Suspect(new(3), new(3)));
        Say(new GiveUpSilo(Life(3)));
        Snapshot(3);
        Assert.Equal(risk, Risk);
    }

    [Fact]
    public void A_bad_disk_costs_only_the_segments_that_no_other_disk_saves()
    {
        Snapshot(2, failing: [1]);
        Snapshot(3, failing: [3]);
        Snapshot(4, failing: [1, 2, 3]);
        Assert.Equal(["complete", "complete", "incomplete", "failed"], States);
        Assert.Equal(2UL, Risk);
        Say(new BeginSnapshot("next", 5));
        Assert.Contains(_council.SnapshotProblems(), static it => it.Contains("n4 failed: silo s1: disk full"));
    }

    [Fact]
    public void Only_a_dead_silo_can_be_given_up_and_its_copies_are_then_replaced_at_once()
    {
        Say(new GiveUpSilo(Life(1)), RumError.InvalidArgument);
        Say(new Suspect(new(1), new(1)));
        Assert.False(Duty(3).IsUrgent);
        Say(new GiveUpSilo(Life(1)));
        Assert.True(Duty(3).IsUrgent);
        DutySource work = Assert.Single(Duty(3).Repair);
        Assert.Equal(new SiloSet(new(2)), work.Silos);

        Say(new ReportSnapshotCopies(1, Life(3), [work.Shard], ""));
        Say(new Suspect(new(2), new(2)));
        Assert.Equal(["complete"], States);
        Say(new Suspect(new(3), new(3)));
        Assert.Equal(0UL, Risk);
    }

    [Fact]
    public void A_bad_copy_is_repaired_although_the_other_copies_are_enough()
    {
        // Two silos repair the same shard if the first one's disk recovers meanwhile.
        ShardId shard = Assert.Single(Duty(1).Holdings[0].Shards);
        Say(new ReportSnapshotCopies(1, Life(3), [shard], ""));
        Say(new ReportSnapshotCopies(1, Life(1), [shard], "the file is missing"));
        Assert.True(Duty(1).IsUrgent);
        Assert.Equal(new SiloSet(new(2), new(3)), Assert.Single(Duty(1).Repair).Silos);
        Assert.Empty(Duty(2).Repair.Concat(Duty(3).Repair));

        Say(new ReportSnapshotCopies(1, Life(1), [shard], ""));
        Assert.Empty(Duty(1).Repair);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_departed_silo_leaves_a_snapshot_that_has_enough_other_copies(bool departsBeforeUpgrade)
    {
        Say(new ReportSnapshotCopies(1, Life(3), Duty(1).Holdings[0].Shards, ""));
        if (!departsBeforeUpgrade)
            Say(new RaiseLevel(FeatureLevel.V04));
        Say(new Suspect(new(1), new(1)));
        Say(new GiveUpSilo(Life(1)));
        if (departsBeforeUpgrade)
        {
            // A voter of 0.3 must come to the same state.
            Assert.Equal(["s1", "s2", "s3"], Savers);
            Say(new RaiseLevel(FeatureLevel.V04));
        }
        Assert.Equal(["s2", "s3"], Savers);
        Assert.Equal(["complete"], States);
    }

    [Fact]
    public void A_departed_silo_leaves_a_snapshot_when_a_silent_copy_returns()
    {
        Say(new RaiseLevel(FeatureLevel.V04));
        Say(new ReportSnapshotCopies(1, Life(3), Duty(1).Holdings[0].Shards, ""));
        Say(new Suspect(new(1), new(1)));
        Say(new Suspect(new(3), new(3)));
        Say(new GiveUpSilo(Life(1)));
        Assert.Equal(["s1", "s2", "s3"], Savers);
        Say(new Resume(new(3), new(3)));
        Assert.Equal(["s2", "s3"], Savers);
    }

    [Fact]
    public void A_voter_without_the_schedule_and_the_limit_of_snapshots_are_problems()
    {
        Say(new ReportSnapshotDisk(Life(1), new("", HasSchedule: true)));
        Say(new ReportSnapshotDisk(Life(2), new("", HasSchedule: false)));
        Assert.Contains("while silo s2 leads", Assert.Single(_council.SnapshotProblems()));
        for (ulong number = 2; number <= CouncilMachine.SnapshotsMax; number++)
            Snapshot(number);
        Assert.Contains("the limit of 256", _council.SnapshotProblems()[0]);
    }

    private static SiloLife Life(ushort silo) => new(new(silo), new(silo));

    private UpkeepAnswer Duty(ushort silo) => (UpkeepAnswer)_council.Query(new GetUpkeep(new(silo), 0));

    private void Snapshot(ulong number, params int[] failing)
    {
        Say(new BeginSnapshot($"n{number}", 1));
        Say(new CutSnapshot(number, number, _council.Decree, _council.ViewDecree, 0));
        foreach (
            ushort silo in _council
                .View.Members.Where(static it => it.State == MemberState.Up)
                .Select(static it => it.Id.Value)
        )
            Say(
                failing.Contains(silo)
                    ? new FailSnapshotPart(number, Life(silo), "disk full")
                    : new SavedSnapshot(number, new(silo), new(silo), 0, 0)
            );
    }

    private Result Say(Command command, RumError expected = RumError.None)
    {
        Result result = _council.Apply(_council.Decree + 1, new RequestId(command.Speaker, 0, ++_requests), command);
        Assert.True(result.Error == expected, result.Message);
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council), out CouncilMachine? read));
        _council = read;
        return result;
    }
}
