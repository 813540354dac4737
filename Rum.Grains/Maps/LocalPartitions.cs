using System.Collections.Concurrent;

namespace Rum.Grains.Maps;

/// <summary>The partitions whose grains are active in this Orleans host. Any thread.</summary>
internal sealed class LocalPartitions
{
    private readonly ConcurrentDictionary<PartitionId, MapPartition> _partitions = new();

    public MapPartition? Find(PartitionId id) => _partitions.GetValueOrDefault(id);

    public void Add(MapPartition partition) => _partitions[partition.Id] = partition;

    public void Remove(MapPartition partition) => _partitions.TryRemove(new(partition.Id, partition));
}
