using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The council's state machine: who is who, what exists, who may write, and the ledger of capacity. Deterministic: the
/// same commands in the same order give the same state and the same results, so a log of <see cref="Proposal"/>s is all
/// that must be durable. Owned by one thread. It only hands each command to the part that it is for.
/// </summary>
internal sealed partial class CouncilMachine
{
    /// <inheritdoc cref="CouncilLimits.NameMax"/>
    public const int NameMax = CouncilLimits.NameMax;

    /// <inheritdoc cref="SessionTable.DefaultLeaseMs"/>
    public const int DefaultLeaseMs = SessionTable.DefaultLeaseMs;

    /// <inheritdoc cref="SessionTable.LeaseMsMin"/>
    public const int LeaseMsMin = SessionTable.LeaseMsMin;

    /// <inheritdoc cref="SessionTable.LeaseMsMax"/>
    public const int LeaseMsMax = SessionTable.LeaseMsMax;

    /// <inheritdoc cref="SeatTable.CouncilMaxDefault"/>
    public const int CouncilMaxDefault = SeatTable.CouncilMaxDefault;

    /// <inheritdoc cref="SnapshotTable.SnapshotsMax"/>
    public const int SnapshotsMax = SnapshotTable.SnapshotsMax;

    /// <inheritdoc cref="SnapshotTable.SaversMax"/>
    public const int SaversMax = SnapshotTable.SaversMax;

    // More than any seat lacks: years of decrees.
    private const ulong UnseenMax = 1_000_000_000;

    private readonly DecreeCounter _decrees;
    private readonly ClusterPolicy _policy;
    private readonly PlaneTable _plane;
    private readonly TenantTable _tenants;
    private readonly SiloTable _silos;
    private readonly SegmentTable _segments;
    private readonly SessionTable _sessions;
    private readonly GrantTable _grants;
    private readonly SeatTable _seats;
    private readonly DropQueues _drops;
    private readonly ShardTable _shards;
    private readonly Ledger _ledger;
    private readonly SiloRelief _relief;
    private readonly SiloOffers _offers;
    private readonly SegmentPlacement _placement;
    private readonly TenantQuotas _quotas;
    private readonly CopyChanges _copyChanges;
    private readonly Handovers _handovers;
    private readonly SnapshotTable _snapshots;
    private readonly SnapshotCopies _copies;
    private readonly SnapshotUpkeep _upkeep;
    private readonly RepairPlanner _repairs;
    private readonly RestoreState _restores;
    private readonly SiloLifecycle _siloLifecycle;
    private readonly SegmentLifecycle _segmentLifecycle;
    private readonly CloneLifecycle _cloneLifecycle;
    private readonly VersionLifecycle _versionLifecycle;
    private readonly SessionLifecycle _sessionLifecycle;
    private readonly RestoreLifecycle _restoreLifecycle;
    private readonly TenantLifecycle _tenantLifecycle;
    private readonly GrantLifecycle _grantLifecycle;
    private readonly StopPermits _stops;
    private readonly RecoveryTable _recoveries;
    private readonly RecoveryStart _recoveryStart;
    private readonly RecoveryLifecycle _recoveryLifecycle;
    private readonly SnapshotRetention _retention;
    private readonly HolderQueries _holders;
    private readonly SegmentQueries _segmentQueries;
    private readonly StatusQuery _status;
    private readonly ViewCache _views;

    /// <summary>The council of a newborn cluster: no member, all shards Unassigned.</summary>
    public CouncilMachine(Guid clusterId, uint generation = 1, int ringShards = Layout.DefaultShardCount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(ringShards, 2);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ringShards, 1 << 15);
        ClusterId = clusterId;
        Generation = generation;
        // Each part knows only parts before it.
        _decrees = new DecreeCounter();
        _policy = new ClusterPolicy(_decrees);
        _plane = new PlaneTable(_decrees);
        _tenants = new TenantTable(_decrees);
        _silos = new SiloTable();
        _segments = new SegmentTable(_decrees);
        _sessions = new SessionTable(_decrees, _segments);
        _grants = new GrantTable(_decrees, _tenants, _segments);
        _seats = new SeatTable(_decrees, _silos);
        _drops = new DropQueues(_decrees, _silos);
        _shards = new ShardTable(_decrees, _policy, _silos, _segments, _drops, ringShards);
        _ledger = new Ledger(_policy, _silos, _drops, _shards);
        var moves = new AllocationMoves(_policy, _silos, _shards, _ledger);
        _offers = new SiloOffers(_decrees, _policy, _silos, _shards);
        _relief = new SiloRelief(_decrees, _silos, _shards);
        _placement = new SegmentPlacement(_policy, _silos, _segments, _shards, _ledger, moves);
        _quotas = new TenantQuotas(_decrees, _tenants, _segments, _sessions, _placement);
        _copyChanges = new CopyChanges(_decrees, _policy, _silos, _segments, _shards, _quotas);
        _snapshots = new SnapshotTable(_decrees, _policy, _silos, _segments, _shards);
        _copies = new SnapshotCopies(_decrees, _silos, _shards, _snapshots);
        _upkeep = new SnapshotUpkeep(_decrees, _silos, _shards, _snapshots, _copies);
        _repairs = new RepairPlanner(_decrees, _silos, _shards, _snapshots, _copies, _upkeep);
        _restores = new RestoreState(_decrees, _policy, _tenants, _segments, _sessions);
        _siloLifecycle = new SiloLifecycle(_decrees, _policy, _silos, _seats, _drops, _shards, _snapshots, _repairs);
        _recoveries = new RecoveryTable(_silos, _segments, _shards, _snapshots);
        _segmentLifecycle = new SegmentLifecycle(
            _decrees,
            _segments,
            _sessions,
            _grants,
            _drops,
            _shards,
            _ledger,
            moves,
            _placement,
            _quotas,
            _restores,
            _recoveries,
            _siloLifecycle
        );
        _cloneLifecycle = new CloneLifecycle(
            _decrees,
            _segments,
            _sessions,
            _shards,
            _ledger,
            moves,
            _placement,
            _quotas,
            _restores,
            _segmentLifecycle
        );
        _versionLifecycle = new(_decrees, _segments, _sessions, _shards, _restores, _segmentLifecycle);
        _sessionLifecycle = new SessionLifecycle(
            _decrees,
            _policy,
            _tenants,
            _segments,
            _sessions,
            _shards,
            _quotas,
            _restores,
            _segmentLifecycle
        );
        _restoreLifecycle = new RestoreLifecycle(
            _decrees,
            _policy,
            _segments,
            _sessions,
            _shards,
            _placement,
            _restores,
            _segmentLifecycle,
            _sessionLifecycle
        );
        _tenantLifecycle = new TenantLifecycle(
            _decrees,
            _policy,
            _tenants,
            _segments,
            _sessions,
            _quotas,
            _sessionLifecycle
        );
        _grantLifecycle = new GrantLifecycle(_decrees, _segments, _grants, _quotas, _segmentLifecycle);
        _stops = new StopPermits(_decrees, _silos, _seats, _shards);
        _handovers = new Handovers(_decrees, _silos, _shards, _stops);
        var assessor = new LossAssessor(_policy, _silos, _segments, _shards, _snapshots);
        Pause = new WritePause(_decrees, _silos, _seats, _segments, _shards, _snapshots, _copies, assessor);
        var planner = new RecoveryPlanner(_silos, _drops, _shards, _ledger, assessor);
        _recoveryStart = new RecoveryStart(
            _decrees,
            _policy,
            Pause,
            _silos,
            _segments,
            _shards,
            _ledger,
            _quotas,
            _snapshots,
            _restores,
            _segmentLifecycle,
            _sessionLifecycle,
            _recoveries,
            assessor,
            planner
        );
        _recoveryLifecycle = new RecoveryLifecycle(
            _decrees,
            _silos,
            _segments,
            _drops,
            _shards,
            _snapshots,
            _recoveries
        );
        _retention = new SnapshotRetention(_decrees, _segments, _shards, _snapshots, _copies, _recoveries, assessor);
        Recovery = new RecoveryQueries(
            _decrees,
            _segments,
            _grants,
            _shards,
            _snapshots,
            _restores,
            _recoveries,
            assessor,
            planner,
            _retention
        );
        _holders = new HolderQueries(_decrees, _segments, _sessions, _shards);
        _segmentQueries = new SegmentQueries(_decrees, _tenants, _segments, _sessions, _grants, _shards, _restores);
        Holdings = new HoldingsQuery(_tenants, _silos, _segments, _sessions, _shards, _quotas);
        _status = new StatusQuery(
            _decrees,
            _policy,
            _silos,
            _segments,
            _sessions,
            _seats,
            _shards,
            _quotas,
            _snapshots,
            _copies
        );
        _views = new ViewCache(_decrees, _silos, _seats, _shards, _restores);
        _shards.RecomputeTargets();
    }

    /// <summary>The cluster, drawn at its birth.</summary>
    public Guid ClusterId { get; }

    /// <summary>Raised by <see cref="Refound"/>.</summary>
    public uint Generation { get; private set; }

    /// <summary>See <see cref="ClusterView.FrameGeneration"/>.</summary>
    public uint FrameGeneration => ClusterView.FrameGenerationOf(ClusterId, Generation, _restores.Count);

    /// <summary>
    /// Applies one command of a decree. The commands of one batch share their decree, which never falls.
    /// </summary>
    public Result Apply(ulong decree, Proposal proposal) => Apply(decree, proposal.Request, proposal.Command);

    /// <summary>
    /// Applies one command of a decree. The commands of one batch share their decree, which never falls.
    /// </summary>
    public Result Apply(ulong decree, RequestId request, Command command)
    {
        _decrees.Advance(decree);
        SessionId speaker = command.Speaker;
        if (speaker != request.Session)
        {
            return _decrees.Refuse(
                RumError.InvalidArgument,
                $"{command.GetType().Name} is for {speaker}, but its request id names {request.Session}."
            );
        }
        if (command.RequiredLevel > Level)
        {
            return _decrees.Refuse(
                RumError.Incompatible,
                $"{command.GetType().Name} needs RUM {FeatureLevel.FirstVersionOf(command.RequiredLevel)} "
                    + "on every silo."
            );
        }
        if (speaker.Value != 0)
            return ExecuteOnce(request, command);
        return command is SessionCommand or RestoreSegment
            ? _decrees.Refuse(RumError.InvalidArgument, $"{command.GetType().Name} needs a session.")
            : Execute(command);
    }

    /// <inheritdoc cref="SeatTable.Found"/>
    public void Found(ulong seat) => _seats.Found(seat);

    /// <inheritdoc cref="ClusterPolicy.KeepsPrivate"/>
    internal bool KeepsPrivate => _policy.KeepsPrivate;

    /// <inheritdoc cref="ClusterPolicy.RisesToTwo"/>
    internal void InitializeRisingCopies() => _policy.RisesToTwo = true;

    /// <inheritdoc cref="PlaneTable.Initialize"/>
    internal void InitializePlane(PlaneChoice choice) => _plane.Initialize(choice);

    /// <summary>
    /// After the loss of a majority: this seat alone is the council of a new generation. Sessions end, for nobody knows
    /// what the lost seats had decided for them; named segments and the silos stay as they are known here. No number is
    /// given that those seats may have given: silos still hold pages, tokens and views by them.
    /// </summary>
    public void Refound(ulong seat)
    {
        _recoveryLifecycle.Abort();
        _sessions.SkipNumbers(UnseenMax);
        _segments.SkipNumbers(UnseenMax);
        _snapshots.SkipNumbers(UnseenMax);
        _drops.SkipNumbers(UnseenMax);
        _sessionLifecycle.EndAll();
        _shards.SettleRecounted();
        _handovers.Refound();
        _plane.Refound();
        Generation++;
        _decrees.Advance(_decrees.Current + UnseenMax);
        _seats.Found(seat);
        if (Level >= FeatureLevel.V03)
            Pause.Refound();
        _decrees.ViewChanged();
    }

    private Result ExecuteOnce(RequestId request, Command command)
    {
        if (!_sessions.TryGetValue(request.Session.Value, out SessionRecord? session))
            return _decrees.Refuse(RumError.SessionExpired, SessionTable.Ended(request.Session));
        if (request.Slot >= RequestId.MaxSlots)
        {
            return _decrees.Refuse(
                RumError.InvalidArgument,
                $"request slot {request.Slot} is above the limit: a session has slots 0 to {RequestId.MaxSlots - 1}."
            );
        }
        if (session.Slots.TryGetValue(request.Slot, out (uint Counter, Result Result) last))
        {
            if (request.Counter == last.Counter)
                return last.Result;
            if (request.Counter < last.Counter)
            {
                return _decrees.Refuse(
                    RumError.InvalidArgument,
                    $"request {request.Counter} of slot {request.Slot} was superseded by request {last.Counter}."
                );
            }
        }
        Result result = Execute(command);
        session.Slots[request.Slot] = (request.Counter, result);
        return result;
    }

    private Result Raise(RaiseLevel raise)
    {
        int before = Level;
        if (!_policy.TryRaise(raise.Level) || (before >= FeatureLevel.V02 && Level < FeatureLevel.V05))
            return _decrees.Done();
        if (before < FeatureLevel.V02)
            _tenantLifecycle.BindReleased();
        // From level 1 on copies go to different machines, and from level 4 on they avoid silos that offer nothing.
        _shards.MembersChanged();
        return _decrees.Done();
    }

    private Result Execute(Command command)
    {
        long changes = _decrees.ViewChanges;
        bool recovering = _recoveries.Job is not null;
        Result result = Dispatch(command);
        if (result.Error == RumError.OutOfMemory && _grantLifecycle.TryMakeWayFor(command))
            result = Dispatch(command);
        if (command is BindTenant)
            _grantLifecycle.Enforce();
        _shards.SettleRecounted();
        _copyChanges.Follow(command);
        if (Level >= FeatureLevel.V03)
            FollowDisks(command);
        _recoveryLifecycle.Follow(command, _decrees.ViewChanges != changes);
        if (Level >= FeatureLevel.V03 && recovering && _recoveries.Job is null)
            _upkeep.ForgetReplaced();
        bool members = _decrees.ViewChanges != changes || command is GiveUpSilo or RaiseLevel;
        if (Level >= FeatureLevel.V04 && members && _snapshots.ChangedIn == _decrees.Current && _recoveries.Job is null)
            _upkeep.ForgetDeparted();
        return result;
    }

    // What a change of members or snapshots means for repairs, and for the silos that are about to leave.
    private void FollowDisks(Command command)
    {
        bool members = command is Join or Leave or Suspect or SuspectTogether or Resume or Drain or BeginStop;
        foreach (Member stopped in members ? Pause.StoppedWithAllSaved() : [])
            _siloLifecycle.Execute(new Leave(stopped.Id, stopped.Incarnation));
        if (command is RaiseLevel || (members && _snapshots.Records.Any()))
            _snapshots.Announce();
        if (members || command is CutSnapshot or SavedSnapshot or FailSnapshot or DeleteSnapshot or UpkeepCommand)
            _siloLifecycle.LeaveWhenDrained();
    }

    private Result Dispatch(Command command) =>
        command switch
        {
            { Tag: not null } when Level < FeatureLevel.V03 => Dispatch(command with { Tag = null }),
            { Tag: { } tag } when !tag.Fits(command.TaggedKey) => _decrees.Refuse(
                RumError.InvalidArgument,
                $"the name does not match the segment key {new SegmentKey(command.TaggedKey)}, or has more than "
                    + $"{SegmentTag.NameBytesMax} bytes. Derive the key from the name, or send no name."
            ),
            Join it => _siloLifecycle.Execute(it),
            Leave it => _siloLifecycle.Execute(it),
            Suspect it => _siloLifecycle.Execute(it),
            SuspectTogether it => _siloLifecycle.Execute(it),
            Resume it => _siloLifecycle.Execute(it),
            Drain it => _siloLifecycle.Execute(it),
            CaughtUp it => _siloLifecycle.Execute(it),
            CaughtUpTogether it => _siloLifecycle.Execute(it),
            ReserveSparse it => _siloLifecycle.Execute(it),
            RelieveSilo it => _relief.Execute(it),
            DeclineRepairs it => _siloLifecycle.Execute(it),
            BypassSilo it => _siloLifecycle.Execute(it),
            LimitSilo it => _offers.Execute(it),
            OfferMemory it => _offers.Execute(it),
            Dropped it => _siloLifecycle.Execute(it),
            Configure it => _copyChanges.Execute(it),
            SetCopies it => _copyChanges.Execute(it),
            Secure it => _policy.Execute(it),
            KeepPrivate it => _policy.Execute(it),
            RaiseLevel it => Raise(it),
            SetPlane it => _plane.Execute(it),
            PutMembershipRow it => _plane.Execute(it),
            TouchMembershipRow it => _plane.Execute(it),
            RemoveMembershipRows it => _plane.Execute(it),
            SetQuota it => _tenantLifecycle.Execute(it),
            AdmitTenant it => _tenantLifecycle.Execute(it),
            BindTenant it => _tenantLifecycle.Execute(it),
            RevokeTenantKeys it => _tenantLifecycle.Execute(it),
            ImportTenants it => _tenantLifecycle.Execute(it),
            SetGrant it => _grantLifecycle.Execute(it),
            ImportGrants it => _grantLifecycle.Execute(it),
            PermitStop it => _stops.Execute(it),
            PermitAllStops => _stops.PermitAll(),
            ExpireStop it => _stops.Execute(it),
            HandOver it => _handovers.Execute(it),
            BeginStop it => Pause.Execute(it),
            ResumeWrites it => Pause.Execute(it),
            OfferSeat it => _seats.Execute(it),
            ChangeCouncil it => _seats.Execute(it),
            LimitCouncil it => _seats.Execute(it),
            Allocate it => _segmentLifecycle.Execute(it),
            Open it => _segmentLifecycle.Execute(it),
            Close it => _segmentLifecycle.Execute(it),
            Resize it => _segmentLifecycle.Execute(it),
            ChargeExtents it => _segmentLifecycle.Execute(it),
            Free it => _segmentLifecycle.Execute(it),
            BeginClone it => _cloneLifecycle.Execute(it),
            CommitClone it => _cloneLifecycle.Execute(it),
            BeginDraft it => _versionLifecycle.Execute(it),
            OpenToClone it => _versionLifecycle.Execute(it),
            PublishDraft it => _versionLifecycle.Execute(it),
            DiscardDraft it => _versionLifecycle.Execute(it),
            BeginSnapshot it => _snapshots.Execute(it),
            CutSnapshot it => _snapshots.Execute(it),
            SavedSnapshot it => _snapshots.Execute(it),
            FailSnapshot it => _snapshots.Execute(it),
            DeleteSnapshot it => _snapshots.Execute(it),
            BeginFullSnapshot it => _snapshots.Execute(new BeginSnapshot(it.Name, it.TimeMs), full: true),
            FailSnapshotPart it => _snapshots.Execute(it),
            HoldNamedSegments => _decrees.Done(),
            ReportSnapshotDisk it => _upkeep.Execute(it),
            ReportSnapshotCopies it => _upkeep.Execute(it, recovering: _recoveries.Job is not null),
            GiveUpSilo it => _siloLifecycle.Execute(it),
            BeginRecovery it => _recoveryStart.Execute(it),
            RollBack it => _recoveryStart.Execute(it),
            ReportRecovery it => _recoveryLifecycle.Execute(it),
            FailRecovery it => _recoveryLifecycle.Execute(it),
            AbortRecovery it => _recoveryLifecycle.Execute(it),
            OpenRestore it => _restores.Execute(it),
            ReportRestore it => _restores.Execute(it),
            BeginRestore it => _restoreLifecycle.Execute(it),
            RestoreSegment it => _restoreLifecycle.Execute(it),
            FreeForRestore it => _restoreLifecycle.Execute(it),
            CommitRestore it => _restoreLifecycle.Execute(it),
            OpenSession it => _sessionLifecycle.Execute(it),
            RevokeSegment it => _sessionLifecycle.Execute(it),
            CloseSession it => _sessionLifecycle.EndSession(it.Session, isUnaware: it.IsForced),
            Expire it => _sessionLifecycle.EndSession(it.Session),
        };
}
