using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Silo.Council;

/// <summary>
/// The leader's part in recovery: it adds what only the leader knows, which silos answer, starts and cancels jobs, and
/// makes programs wait for them. Whoever has the turn.
/// </summary>
internal sealed partial class RecoveryWatch(SeatState seat, SiloSigns signs, SiloWatch silos, SiloVersions versions)
{
    // After a power cut the silos come back together. One job for all is faster than one for each.
    private const long StragglersNs = 3_000_000_000;

    // For so long new memory is not placed on silos that may have lost power too.
    private const long AllocationsWaitNs = 30_000_000_000;
    private const long PlanPauseNs = 20_000_000;
    private const long PlanAgainNs = 500_000_000;

    private readonly Dictionary<SiloId, Incarnation> _heard = [];
    private HashSet<SiloId>? _unseen;
    private (ClusterView? View, Member[] Members) _unseenIn = (null, []);
    private long _sinceNs,
        _planNs,
        _plannedNs;
    private ulong _plannedDecree;
    private bool _expected;

    // It leads before its own silo has joined: the whole cluster may have restarted.
    private bool _isColdStart;
    private ulong _logged;
    private int _waiting;

    /// <summary>When the plan must be looked at again although nothing has happened.</summary>
    public long DueNs { get; private set; } = long.MaxValue;

    private RecoveryQueries Recovery => seat.Machine.Recovery;

    public void Begin()
    {
        (_sinceNs, _isColdStart) = (seat.NowNs, seat.OwnSilo.Value == 0);
        _logged = Recovery.History.LastOrDefault()?.Number ?? 0;
    }

    public void Hear(SiloId silo, Incarnation incarnation) => _heard[silo] = incarnation;

    /// <summary>Appends the command that starts or cancels a job, if one is needed.</summary>
    public void Propose(List<Proposal> proposals)
    {
        long now = seat.NowNs;
        DueNs = long.MaxValue;
        if (!Recovery.MayHaveWork || seat.Machine.Level < FeatureLevel.V04)
        {
            (_expected, _waiting) = (false, 0);
            return;
        }
        if (_plannedDecree == seat.Machine.Decree && now - _plannedNs < PlanAgainNs)
            return;
        bool stragglers = now - _sinceNs < StragglersNs && Unseen().Count > 0;
        if (now < _planNs || stragglers)
        {
            DueNs = Math.Max(_planNs, now + PlanPauseNs);
            return;
        }
        RecoveryRules rules = Rules();
        if (Recovery.Job == 0)
            Plan(rules, proposals);
        else if (rules.Away.Any(Recovery.WorksOnJob))
            proposals.Add(new Proposal(default, new AbortRecovery(Recovery.Job)));
        // Planning takes at most a twentieth of the leader's time, however many segments are lost.
        (_plannedDecree, _plannedNs) = (seat.Machine.Decree, seat.NowNs);
        _planNs = _plannedNs + Math.Max(PlanPauseNs, 20 * (_plannedNs - now));
    }

    /// <summary>Why a command must wait, as its answer; null if it need not.</summary>
    public Result? Objection(Command command)
    {
        if (command is Open open && (Recovery.MayHaveWork || (Unseen().Count > 0 && Recovery.HasSnapshot)))
            return Recovery.WhyWait(open, Rules(), Unseen()) is { } why ? Wait(why) : null;
        if (command is not Allocate { Size: > 0 } || seat.NowNs - _sinceNs > AllocationsWaitNs || Unseen().Count == 0)
            return null;
        if (!_isColdStart && !(IsAutomatic && (Recovery.MayHaveWork || Recovery.HasSnapshot)))
            return null;
        Member? absent = seat.Machine.View.Members.FirstOrDefault(member =>
            member is { State: MemberState.Up, Capacity: > 0 } && Unseen().Contains(member.Id)
        );
        return absent is null ? null : Wait($"silo {absent.Name} has not answered since the cluster started");
    }

    /// <summary>Memory that cannot be placed because shards are lost can be placed after the recovery.</summary>
    public Result Explain(Result result) =>
        result.Error != RumError.ShardLost || !Recovery.MayHaveWork ? result
        : Recovery.Job != 0 ? Wait($"lost shards are being loaded from snapshots, {Recovery.Percent}% done")
        : _expected || (IsAutomatic && DueNs != long.MaxValue && _plannedNs == 0)
            ? Wait("lost shards are about to be loaded from snapshots")
        : result;

    public RecoveryStatus Describe() => Recovery.Describe(Rules());

    /// <summary>Logs the segments that a command has brought back.</summary>
    public void Learn(Command command, Result result)
    {
        if (command is Join join && result is JoinResult { Error: RumError.None } joined)
            Hear(joined.Silo, join.Silo.Incarnation);
        if (command is not ReportRecovery || Recovery.History.LastOrDefault() is not { } last || last.Number <= _logged)
            return;
        RecoveredSegment[] recovered = [.. Recovery.History.Where(it => it.Number > _logged)];
        foreach (RecoveredSegment it in recovered)
            LogWentBack(
                seat.Log,
                SnapshotText.NameAndKey(seat.Machine.TagOf(it.Id)?.Name, new SegmentKey(it.Key).ToString()),
                it.Snapshot.Name,
                SnapshotText.Utc(it.Snapshot.TimeMs)
            );
        LogRecovered(seat.Log, last.Number - _logged);
        foreach (IGrouping<SnapshotLabel, RecoveredSegment> some in recovered.GroupBy(static it => it.Snapshot))
            seat.Journal.Recovered(result.Decree, some.Count(), some.Key);
        _logged = last.Number;
    }

    private bool IsAutomatic => seat.RecoversAutomatically;

    private void Plan(RecoveryRules rules, List<Proposal> proposals)
    {
        (bool now, _expected, int waiting) = Recovery.FindWork(rules);
        if (now)
            proposals.Add(new Proposal(default, new BeginRecovery(rules)));
        if (waiting > _waiting)
            LogWaitsForOperator(seat.Log, waiting);
        _waiting = waiting;
    }

    private RecoveryRules Rules() =>
        new(
            IsAutomatic,
            [
                .. seat
                    .Machine.View.Members.Where(it => it.State != MemberState.Left && silos.IsSilent(it.Id))
                    .Select(static it => it.Id)
                    .Union(Unseen())
                    .OrderBy(static it => it.Value),
            ],
            [.. from it in versions.OfMembers() where it.Value.SparseBytes > 0 select (it.Key, it.Value.SparseBytes)]
        );

    // Members from which this process has never heard. Later members are heard when they join, so it only shrinks.
    public HashSet<SiloId> Unseen()
    {
        if (_unseen is { Count: 0 })
            return _unseen;
        ClusterView view = seat.Machine.View;
        Member[] unseen =
        [
            .. from member in ReferenceEquals(view, _unseenIn.View) ? _unseenIn.Members : view.Members
            where member.State != MemberState.Left && member.Id != seat.OwnSilo
            where _heard.GetValueOrDefault(member.Id) != member.Incarnation && !signs.HasHeard(member)
            select member,
        ];
        _unseenIn = (view, unseen);
        return _unseen = [.. unseen.Select(static it => it.Id)];
    }

    private Result Wait(string why) => new(RumError.Pending, ReleasedWording.WaitPrefix + why, seat.Machine.Decree);

    [LoggerMessage(
        150,
        LogLevel.Warning,
        "segment {Segment} had lost pages and went back to snapshot {Name} of {Time}"
    )]
    private static partial void LogWentBack(ILogger log, string segment, string name, string time);

    [LoggerMessage(151, LogLevel.Information, "recovered {Segments} segments from snapshots")]
    private static partial void LogRecovered(ILogger log, ulong segments);

    [LoggerMessage(
        152,
        LogLevel.Error,
        "{Segments} segments have lost pages and wait for an operator; see rum status, then run rum snapshot recover"
    )]
    private static partial void LogWaitsForOperator(ILogger log, int segments);
}
