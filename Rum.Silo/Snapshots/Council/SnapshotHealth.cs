namespace Rum.Silo.StateMachine;

/// <summary>What the disks of the running silos hold of a finished snapshot. Not part of the council's state.</summary>
/// <param name="ViewChanges">The count of view changes for which this is true.</param>
/// <param name="Unavailable">Segments with a shard that no running silo has intact.</param>
/// <param name="Destroyed">Those of them for which no absent silo has that shard either.</param>
/// <param name="Short">Shards that can be copied, and have too few copies on silos that stay.</param>
/// <param name="Reason">What cannot be restored and why; empty if all can.</param>
internal sealed record SnapshotHealth(
    long ViewChanges,
    HashSet<ulong> Unavailable,
    HashSet<ulong> Destroyed,
    List<ushort> Short,
    string Reason
);
