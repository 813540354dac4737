namespace Rum.Grains.Maps.Endpoint;

/// <summary>
/// Serves partitions without their grains while this Orleans silo starts or stops. It can activate none then, but the
/// application's grains still read and write their state. The write token keeps this as safe as a duplicate activation.
/// Any thread.
/// </summary>
internal sealed class StandbyPartitions(
    MapStorage storage,
    IClusterMembershipService membership,
    ILocalSiloDetails self
)
{
    // Other silos that stop at the same time wait for the same partitions.
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<PartitionId, MapPartition> _partitions = [];

    /// <summary>Whether this silo cannot activate grains.</summary>
    public bool MayServe => membership.CurrentSnapshot.GetSiloStatus(self.SiloAddress) != SiloStatus.Active;

    /// <summary>Whether no silo can.</summary>
    public bool MustServe =>
        MayServe && membership.CurrentSnapshot.Members.Values.All(static silo => silo.Status != SiloStatus.Active);

    public Task<byte[]> ExecuteAsync(PartitionId id, byte[] frames)
    {
        MapPartition? partition;
        bool isNew;
        lock (_partitions)
        {
            if (isNew = !_partitions.TryGetValue(id, out partition))
                _partitions[id] = partition = new MapPartition(storage, id, new());
        }
        Task<byte[]> call = partition!.ExecuteAsync(frames);
        if (isNew)
            _ = CloseAfterAsync(partition, call);
        return call;
    }

    public Task CloseAsync()
    {
        lock (_partitions)
            return Task.WhenAll(_partitions.Values.Select(static partition => partition.CloseAsync()));
    }

    private async Task CloseAfterAsync(MapPartition partition, Task firstCall)
    {
        await firstCall.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(HoldTime).ConfigureAwait(false);
        await partition.CloseAsync().ConfigureAwait(false);
        lock (_partitions)
            _partitions.Remove(partition.Id);
    }
}
