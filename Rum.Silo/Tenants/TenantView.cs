using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>What a tenant sees of the cluster's status.</summary>
internal static class TenantView
{
    /// <summary>Keeps the silos, and leaves out all that counts or names other tenants or their data.</summary>
    public static ClusterStatus Of(ClusterStatus status, string? name, Quota used, IReadOnlyList<TenantStatus> quota) =>
        status with
        {
            Sessions = (int)used.Sessions,
            Segments = (int)used.Segments,
            Tenants = quota,
            Snapshot = WithoutReason(status.Snapshot),
            LastSnapshot = WithoutReason(status.LastSnapshot),
            Details = ReferenceEquals(status.Details, ClusterDetails.None)
                ? status.Details
                : status.Details with
                {
                    Recovery = null,
                    Silos = status.Details.Silos.ToDictionary(
                        static it => it.Key,
                        it => it.Value with { OldKeyUsers = [.. it.Value.OldKeyUsers.Intersect([$"tenant {name}"])] }
                    ),
                },
        };

    // It may name a segment.
    private static SnapshotInfo? WithoutReason(SnapshotInfo? snapshot) =>
        snapshot is null ? null : snapshot with { Reason = "" };
}
