using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

// Requests that only read.
internal sealed partial class CouncilMachine
{
    /// <inheritdoc cref="DropQueues.DropsMax"/>
    public const int DropsMax = DropQueues.DropsMax;

    /// <inheritdoc cref="CouncilLimits.ListMax"/>
    public const int ListMax = CouncilLimits.ListMax;

    /// <summary>The most segments in one <see cref="Audit"/>, and extents in one <see cref="AuditExtents"/>.</summary>
    public const int AuditMax = 256;

    /// <inheritdoc cref="DecreeCounter.Current"/>
    public ulong Decree => _decrees.Current;

    /// <inheritdoc cref="DecreeCounter.ViewDecree"/>
    public ulong ViewDecree => _decrees.ViewDecree;

    /// <inheritdoc cref="DecreeCounter.ViewChanges"/>
    public long ViewChanges => _decrees.ViewChanges;

    /// <inheritdoc cref="RestoreState.Count"/>
    public uint Restores => _restores.Count;

    /// <inheritdoc cref="ShardTable.RingShards"/>
    public int RingShards => _shards.RingShards;

    /// <inheritdoc cref="ClusterPolicy.DefaultCopies"/>
    public byte DefaultCopies => _policy.DefaultCopies;

    /// <inheritdoc cref="ClusterPolicy.DefaultRacks"/>
    public bool DefaultRacks => _policy.DefaultRacks;

    /// <inheritdoc cref="ClusterPolicy.Security"/>
    public SecurityRule Security => _policy.Security;

    /// <inheritdoc cref="ClusterPolicy.Level"/>
    internal int Level => _policy.Level;

    /// <inheritdoc cref="ShardTable.Visits"/>
    internal long ShardVisits => _shards.Visits;

    internal int LostShards => _shards.Lost;

    /// <inheritdoc cref="PlaneTable.Choice"/>
    internal PlaneChoice? Plane => _plane.Choice;

    /// <summary>The tenants that the last log entry has bound or changed.</summary>
    internal IEnumerable<TenantEntry> ChangedTenants => _tenants.ChangedIn == Decree ? _tenantLifecycle.Changed() : [];

    /// <summary>The permits of silos that are still members.</summary>
    internal IEnumerable<StopPermit> StopPermits => _stops.Current;

    /// <summary>
    /// Silos whose reservation for sparse pages is in the way of an allocation, and that have not answered.
    /// </summary>
    internal IEnumerable<Member> ContendedSilos =>
        _silos.Values.Where(static it => it.ReservationIsContended).Select(static it => it.Member);

    /// <summary>What the leader needs to know about lost segments.</summary>
    internal RecoveryQueries Recovery { get; }

    /// <summary>Who holds the memory.</summary>
    internal HoldingsQuery Holdings { get; }

    /// <summary>The segments whose writes wait because of an orderly stop.</summary>
    internal WritePause Pause { get; }

    /// <inheritdoc cref="SeatTable.Council"/>
    public IReadOnlyList<ulong> Council => _seats.Council;

    /// <inheritdoc cref="SeatTable.CouncilSince"/>
    public ulong CouncilSince => _seats.CouncilSince;

    /// <inheritdoc cref="SeatTable.CouncilMax"/>
    public int CouncilMax => _seats.CouncilMax;

    /// <inheritdoc cref="SnapshotTable.ChangedIn"/>
    public ulong SnapshotsDecree => _snapshots.ChangedIn;

    /// <summary>The snapshot whose point is still to be taken; 0 for none.</summary>
    internal ulong SnapshotWithoutPoint => _snapshots.UnderWay is { State: SnapshotState.Cutting } it ? it.Id : 0;

    /// <summary>Open sessions, by id.</summary>
    public IEnumerable<SessionId> Sessions => _sessions.Ids;

    /// <summary>How many sessions are open and how many segments there are.</summary>
    public (int Sessions, int Segments) Counts => (_sessions.Count, _segments.Count);

    /// <summary>The cluster as of <see cref="ViewDecree"/>; the same object until it changes.</summary>
    public ClusterView View => _views.Get(ClusterId, Generation);

    /// <summary>
    /// Answers a request that changes nothing. A <see cref="Heartbeat"/> is answered by whether the session is open;
    /// renewing its lease is the caller's part. <see cref="CommandRequest"/>s are for
    /// <see cref="Apply(ulong, RequestId, Command)"/>.
    /// </summary>
    public CouncilAnswer Query(CouncilRequest request)
    {
        switch (request)
        {
            case GetView get:
                if (get.Session.Value != 0 && !_sessions.IsOpen(get.Session))
                    return _decrees.Answer(RumError.SessionExpired, SessionTable.Ended(get.Session));
                if (_sessions.RevokedAfter(get.Session, Math.Max(get.IfNewerThan, get.RevokedUpTo)) is [_, ..] revoked)
                    return new RevokedAnswer(Decree, ViewDecree, revoked);
                if (get.IfNewerThan >= ViewDecree)
                    return new ViewAnswer(RumError.None, "", Decree, ViewDecree, null);
                ViewChange? change = get.Changes ? _views.Since(get.IfNewerThan, View) : null;
                return new ViewAnswer(RumError.None, "", Decree, ViewDecree, change is null ? View : null)
                {
                    Change = change,
                };
            case GetDrops get:
                return _silos.FindIncarnation(get.Silo, get.Incarnation) is { } silo
                    ? _drops.List(silo, get.After)
                    : _decrees.Answer(RumError.StaleView, SiloTable.Replaced(get.Silo));
            case Audit audit:
                return _segmentQueries.Freed(audit);
            case AuditExtents audit:
                return _segmentQueries.CutOff(audit);
            case Heartbeat beat:
                return _sessions.IsOpen(beat.Session)
                    ? _decrees.Answer(RumError.None, "")
                    : _decrees.Answer(RumError.SessionExpired, SessionTable.Ended(beat.Session));
            case SiloHeartbeat beat:
                return _silos.FindIncarnation(beat.Silo, beat.Incarnation) is { } sender
                    ? new SiloHeartbeatAnswer(
                        RumError.None,
                        "",
                        Decree,
                        ViewDecree,
                        sender.Drops.Count == 0 ? 0 : sender.Drops[^1].Sequence
                    )
                    {
                        SnapshotsDecree = SnapshotsDecree,
                        Charged = sender.Charged + sender.Loading,
                        Security = _policy.Security,
                        News = NewsFor(sender),
                    }
                    : _decrees.Answer(RumError.StaleView, SiloTable.Replaced(beat.Silo));
            case NoteProgram or NoteSparse or NoteMaps:
                return _decrees.Answer(RumError.None, "");
            case Describe describe:
                ClusterStatus status = _status.Describe(ClusterId, Generation);
                status = status with { CopiesObstacle = _copyChanges.FindObstacle(describe) };
                return new StatusAnswer(RumError.None, "", Decree, ViewDecree, status);
            case ListSegments list:
                return _segmentQueries.List(list);
            case ShowSegment show:
                return _segmentQueries.Show(show);
            case ListNames list:
                return _segmentQueries.List(list);
            case GetNames get:
                return _segmentQueries.StatesOf(get);
            case GetLastWriter get:
                return _segmentQueries.LastWriterOf(get.Segment);
            case ListSessions list:
                return _sessions.List(list);
            case ListTenants:
                return new TenantsAnswer(
                    RumError.None,
                    "",
                    Decree,
                    ViewDecree,
                    _tenants.ChangedIn,
                    [.. _tenantLifecycle.List().Where(it => it.Number == (request.Asker ?? it.Number))]
                );
            case GetQuota get:
                return new QuotaAnswer(Decree, ViewDecree, _quotas.LimitsOf(get.Tenant), _quotas.UseOf(get.Tenant));
            case ListGrants list:
                return _grantLifecycle.List(list);
            case GetReaders:
                return _grantLifecycle.ListReaders();
            case ReadMembership:
                return _plane.ReadRows();
            case ListGateways:
                return _plane.ListGateways();
            case ListSnapshots:
                return new SnapshotsAnswer(RumError.None, "", Decree, ViewDecree, [.. _copies.Listed]);
            case GetSnapshotDuty duty:
                return _snapshots.Duty(duty);
            case GetSnapshotExtras extras:
                return _snapshots.Extras(extras, ExportTenants());
            case GetWritePause get:
                return Pause.Answer(get);
            case GetUpkeep get:
                return _repairs.Answer(get, recovering: _recoveries.Job is not null);
            case GetRetention:
                return _retention.Answer();
            case GetRecoveryDuty duty:
                return Recovery.Duty(duty);
            default:
                return _decrees.Answer(
                    RumError.InvalidArgument,
                    $"{request.GetType().Name} is not a read-only request."
                );
        }
    }

    /// <summary>Whether a session may be kept beyond its lease: not while it restores, for nobody else can.</summary>
    public bool MayBeSilent(SessionId session) => !_restores.IsRunBy(session);

    /// <inheritdoc cref="RestoreLifecycle.HoldsLostShard"/>
    internal bool HoldsLostShard(SessionId session) => _restoreLifecycle.HoldsLostShard(session);

    /// <inheritdoc cref="SeatTable.CouncilSeats"/>
    public IReadOnlyList<CouncilSeat> CouncilSeats() => _seats.CouncilSeats();

    /// <inheritdoc cref="SessionTable.IsOpen"/>
    public bool IsOpen(SessionId session) => _sessions.IsOpen(session);

    /// <inheritdoc cref="SessionTable.TryGetLease"/>
    public bool TryGetLease(SessionId session, out int leaseMs) => _sessions.TryGetLease(session, out leaseMs);

    /// <inheritdoc cref="TenantQuotas.IsOverQuota"/>
    public bool IsOverQuota(Command command) => _quotas.IsOverQuota(command);

    /// <inheritdoc cref="TenantQuotas.StatusOf"/>
    public IReadOnlyList<TenantStatus> QuotaOf(KeyOwner tenant) => _quotas.StatusOf(tenant);

    /// <inheritdoc cref="TenantView.Of"/>
    public ClusterStatus LimitTo(KeyOwner tenant, ClusterStatus status) =>
        TenantView.Of(status, _tenants.Find(tenant)?.Name, _quotas.UseOf(tenant), QuotaOf(tenant));

    /// <inheritdoc cref="TenantQuotas.PayerOf"/>
    public static KeyOwner PayerOf(Command command) => TenantQuotas.PayerOf(command);

    /// <inheritdoc cref="HolderQueries.HoldersAgainst"/>
    public IReadOnlyList<SessionId> HoldersAgainst(Command command) => _holders.HoldersAgainst(command);

    /// <inheritdoc cref="HolderQueries.Objection"/>
    public Result? Objection(Command command) =>
        command is RelieveSilo relieve
            ? _relief.Objection(relieve)
            : _holders.Objection(command) ?? _grantLifecycle.Objection(command);

    /// <summary>Why a silo must not stop now, given what the leader knows; null if it may.</summary>
    internal Result? Objection(PermitStop ask, Absences absent) => _stops.Objection(ask, absent);

    internal (SiloId Silo, SiloOffer Offer)[] ReducedOffers => _offers.Reduced;

    /// <inheritdoc cref="LossQuery.Assess"/>
    internal LossRisks AssessLosses(Absences absent) => LossQuery.Assess(_silos, _shards, absent);

    /// <inheritdoc cref="HolderQueries.Revocation"/>
    internal RevokeSegment? Revocation(Command command, SessionId holder) =>
        Level < FeatureLevel.V05 ? null : _holders.Revocation(command, holder);

    /// <inheritdoc cref="HolderQueries.HasLostAll"/>
    internal bool HasLostAll(SessionId session) => _holders.HasLostAll(session);

    /// <inheritdoc cref="HolderQueries.AnonymousOf"/>
    public long AnonymousOf(SessionId session) => _holders.AnonymousOf(session);

    /// <inheritdoc cref="StateMachine.SnapshotProblems"/>
    internal string[] SnapshotProblems() =>
        [.. new SnapshotProblems(_silos, _seats, _snapshots, _copies, _upkeep).All()];

    /// <summary>Whether a silo has saved a part of a finished snapshot, from feature level 2 on.</summary>
    internal bool HoldsSnapshots(SiloId silo) =>
        Level >= FeatureLevel.V03 && _snapshots.Complete.Any(it => it.Info.Parts.Any(part => part.Silo == silo));

    /// <summary>Whether a command may create, resize or delete a named segment, which voids a snapshot point.</summary>
    internal bool ChangesNamedSegments(Command command) =>
        command switch
        {
            Allocate it => it.Key != UInt128.Zero,
            CommitClone it => it.Key != UInt128.Zero,
            Free it => it.Key != UInt128.Zero || IsNamed(it.Segment),
            Resize it => IsNamed(it.Segment),
            ChargeExtents it => IsNamed(it.Segment),
            _ => command is CommitRestore or PublishDraft,
        };

    /// <summary>The form in which a command is logged: with a tag only if all voters can read it.</summary>
    /// <param name="command">What a client sent.</param>
    /// <param name="nowMs">The leader's Unix time, which a new segment gets; 0 if it has none.</param>
    internal Command Stamp(Command command, long nowMs)
    {
        SegmentTag? tag =
            Level < FeatureLevel.V03 || command.TaggedKey == UInt128.Zero ? null
            : command is Allocate or CommitClone or PublishDraft && nowMs > 0
                ? (command.Tag ?? SegmentTag.Unknown) with
                {
                    CreatedMs = nowMs,
                }
            : command.Tag;
        return tag == command.Tag ? command : command with { Tag = tag };
    }

    internal Member MemberOf(SiloId silo) => _silos[silo.Value].Member;

    internal SegmentTag? TagOf(SegmentId id) => _segments.GetValueOrDefault(id.Value)?.Tag;

    private bool IsNamed(SegmentId id) => _segments.GetValueOrDefault(id.Value) is { IsNamed: true };

    private SiloNews NewsFor(SiloRecord silo) =>
        new(_tenants.ChangedIn, new SparseReservation(silo.Reserved, silo.ReservedBy, silo.ReservationIsContended))
        {
            Plane = Plane,
            Offer = silo.Offer,
            ReadersDecree = _grants.ChangedIn == 0 ? null : _grants.ChangedIn,
        };
}
