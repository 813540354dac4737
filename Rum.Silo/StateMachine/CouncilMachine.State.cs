using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

// The state as bytes. What follows from the rest (ledger sums, held extents, targets, indexes) isn't written but
// computed again.
internal sealed partial class CouncilMachine
{
    /// <summary>The optional sections that a checkpoint of this state needs.</summary>
    internal CheckpointSections Sections =>
        (_restores.HasRecord ? CheckpointSections.Restore : 0)
        | (HasTenants ? CheckpointSections.TenantNumbers : 0)
        | (_quotas.HasQuotas ? CheckpointSections.Quotas : 0)
        | (Security != SecurityRule.AsStarted ? CheckpointSections.Security : 0)
        | (Level != FeatureLevel.Released ? CheckpointSections.Level : 0)
        | (_plane.HasState ? CheckpointSections.Plane : 0)
        | (_policy.RisesToTwo ? CheckpointSections.RisingCopies : 0)
        | (_recoveries.HasState ? CheckpointSections.Recovery : 0);

    /// <summary>
    /// Whether sessions or segments are a tenant's. Silos from before there were tenants would give what such a session
    /// makes to nobody.
    /// </summary>
    private bool HasTenants =>
        _sessions.Ids.Any(static session => KeyOwner.Of(session.Value).IsTenant)
        || _segments.Values.Any(static segment => KeyOwner.Of(segment.Id.Value).IsTenant);

    /// <summary>
    /// Counts the whole state again and stops the program where a kept sum differs: ledger, held extents, states of
    /// shards, who has what open. For tests, and cheap enough after a checkpoint was read.
    /// </summary>
    public void Verify()
    {
        _segments.Verify();
        _sessions.Verify();
        Invariant.Check(_restores.IsSound());
        _quotas.Verify();
        _drops.Verify();
        _ledger.Verify(_segments.Values);
        _shards.Verify();
        _snapshots.Verify();
        _recoveries.Verify();
    }

    internal void WriteState(ref SpanWriter to)
    {
        to.Guid(ClusterId);
        to.U32(Generation);
        to.U32((uint)_shards.RingShards);
        _decrees.Write(ref to);
        _sessions.WriteCounter(ref to);
        _segments.WriteCounters(ref to);
        _drops.WriteCounter(ref to);
        _silos.WriteCounter(ref to);
        _policy.WriteCopies(ref to);
        _seats.Write(ref to);
        _shards.WriteBlocks(ref to);
        _silos.Write(ref to);
        _shards.Write(ref to);
        _segments.Write(ref to);
        _sessions.Write(ref to);
        to.U32(_restores.Count);
        _snapshots.Write(ref to);
        if (Level != FeatureLevel.Released)
        {
            to.U8((byte)Level);
            if (Level >= FeatureLevel.V03)
                _segments.LastWriters.Write(ref to);
            _tenants.Write(ref to);
            if (Level >= FeatureLevel.V03)
                _shards.WriteDiversions(ref to);
            if (Level >= FeatureLevel.V04)
            {
                _shards.WriteTargets(ref to);
                _silos.WriteDeclines(ref to);
            }
            _stops.Write(ref to);
            _silos.WriteReservations(ref to);
            if (Level >= FeatureLevel.V04)
                _offers.Write(ref to);
            if (Level >= FeatureLevel.V03)
            {
                Pause.Write(ref to);
                _upkeep.Write(ref to);
                _segments.WriteTags(ref to);
                _snapshots.WriteTags(ref to);
            }
            if (Level >= FeatureLevel.V05)
            {
                _sessions.WriteRevoked(ref to);
                _segments.WriteOrigins(ref to);
                _handovers.Write(ref to);
                to.Bool(_policy.KeepsPrivate);
                _grants.Write(ref to);
            }
        }
        _restores.Write(ref to);
        if (_quotas.HasQuotas)
            _quotas.Write(ref to);
        if (_policy.Security != SecurityRule.AsStarted)
            to.U8((byte)_policy.Security);
        if (_recoveries.HasState)
            _recoveries.Write(ref to);
        if (_plane.HasState)
            _plane.Write(ref to);
    }

    internal static CouncilMachine? ReadState(ref SpanReader from, CheckpointSections sections)
    {
        Guid id = from.Guid();
        uint generation = from.U32(),
            ringShards = from.U32();
        if (from.Failed || ringShards is < 2 or > 1 << 15)
            return null;
        var machine = new CouncilMachine(id, generation, (int)ringShards);
        machine._policy.RisesToTwo = sections.HasFlag(CheckpointSections.RisingCopies);
        return
            machine.ReadTables(ref from)
            && (!sections.HasFlag(CheckpointSections.Level) || machine.ReadLevelSection(ref from))
            && (!sections.HasFlag(CheckpointSections.Restore) || machine._restores.Read(ref from))
            && (!sections.HasFlag(CheckpointSections.Quotas) || machine._quotas.Read(ref from))
            && (!sections.HasFlag(CheckpointSections.Security) || machine._policy.ReadSecurity(ref from))
            && (!sections.HasFlag(CheckpointSections.Recovery) || machine._recoveries.Read(ref from))
            && (!sections.HasFlag(CheckpointSections.Plane) || machine._plane.Read(ref from))
            && machine.Rebuild()
            ? machine
            : null;
    }

    /// <summary>
    /// Takes silos and shards as a later view has them. The ledger doesn't follow: it is computed when the state is
    /// read.
    /// </summary>
    internal void TakePlaces(ClusterView later)
    {
        foreach (Member member in later.Members)
            _silos.Adopt(member);
        for (int i = 0; i < _shards.Count && i < later.Shards.Count; i++)
            _shards.Adopt(i, later.Shards[i]);
    }

    /// <summary>Tenant numbers, key generations, quotas and grants for a snapshot; empty if there are none.</summary>
    internal byte[] ExportTenants() => TenantCodec.Export(_tenantLifecycle.List(), [.. _grants.Values]);

    internal void MembersChanged() => _shards.MembersChanged();

    private bool ReadTables(ref SpanReader from)
    {
        _decrees.Read(ref from);
        _sessions.ReadCounter(ref from);
        _segments.ReadCounters(ref from);
        _drops.ReadCounter(ref from);
        _silos.ReadCounter(ref from);
        bool read =
            _policy.ReadCopies(ref from)
            && _seats.Read(ref from)
            && _shards.ReadBlocks(ref from)
            && _silos.Read(ref from)
            && _shards.Read(ref from)
            && _segments.Read(ref from)
            && _sessions.Read(ref from);
        if (!read)
            return false;
        _restores.ReadCount(ref from);
        return _snapshots.Read(ref from);
    }

    private bool ReadLevelSection(ref SpanReader from) =>
        _policy.ReadLevel(ref from)
        && (Level < FeatureLevel.V03 || _segments.LastWriters.Read(ref from))
        && _tenants.Read(ref from)
        && (Level < FeatureLevel.V03 || _shards.ReadDiversions(ref from))
        && (Level < FeatureLevel.V04 || (_shards.ReadTargets(ref from) && _silos.ReadDeclines(ref from)))
        && _stops.Read(ref from)
        && _silos.ReadReservations(ref from)
        && (Level < FeatureLevel.V04 || _offers.Read(ref from))
        && (Level < FeatureLevel.V03 || (Pause.Read(ref from) && _upkeep.Read(ref from)))
        && (Level < FeatureLevel.V03 || (_segments.ReadTags(ref from) && _snapshots.ReadTags(ref from)))
        && (Level < FeatureLevel.V05 || (_sessions.ReadRevoked(ref from) && _segments.ReadOrigins(ref from)))
        && (Level < FeatureLevel.V05 || (_handovers.Read(ref from) && _policy.ReadPrivacy(ref from)))
        && (Level < FeatureLevel.V05 || _grants.Read(ref from));

    // Computes what wasn't written; false when the tables contradict each other.
    private bool Rebuild()
    {
        if (!_restores.IsSound() || !_segments.Values.All(it => _shards.HasShards(it) && _sessions.HasUsersOf(it)))
            return false;
        _shards.RecomputeTargets();
        _quotas.Recount();
        if (!_ledger.Recount(_segments.Values))
            return false;
        _shards.RebuildIndexes();
        return true;
    }
}
