namespace Rum.Grains.Clustering;

/// <summary>
/// Removes the rows that an embedded silo wrote before its clock was set back. Orleans would take them for a newer
/// process at this address and stop the application, which cannot start another host as a dedicated silo does.
/// </summary>
internal sealed class EarlierRuns(IMembershipTable table, ILocalSiloDetails self)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        // The RUM silo has started by then, and Orleans has not yet read the table.
        if (table is CouncilMembershipTable council)
            lifecycle.Subscribe(nameof(EarlierRuns), ServiceLifecycleStage.First + 1, cancellation =>
                council.RemoveAsync(entry => entry.SiloAddress.IsSuccessorOf(self.SiloAddress), cancellation)
            );
    }
}
