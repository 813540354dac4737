using System.Collections.Concurrent;
using Rum.Core.Council;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;
using Rum.Silo;
using Rum.Silo.Control;
using Rum.Silo.Reporting;

namespace Rum.Grains.Maps;

/// <summary>The partitions whose grains are active in this Orleans host, and their metrics. Any thread.</summary>
internal sealed class LocalPartitions : IDisposable
{
    private static readonly (Metric Metric, Func<IEnumerable<MapPartition>, long> Read)[] s_metrics =
    [
        (new("rum.map.entries", "{entry}", "Entries", IsCounter: false), map => map.Sum(it => it.Size?.Entries ?? 0)),
        (new("rum.map.size", "By", "Remote memory of each copy", IsCounter: false), map =>
            map.Sum(it => it.Size?.Bytes ?? 0)
        ),
        (new("rum.map.hits", "{get}", "Gets that found their key", IsCounter: true), map => map.First().Counters.Hits),
        (new("rum.map.misses", "{get}", "Gets of an absent key", IsCounter: true), map => map.First().Counters.Misses),
        (new("rum.map.evictions", "{entry}", "Cache entries evicted for lack of memory", IsCounter: true), map =>
            map.First().Counters.Evictions
        ),
    ];

    private readonly ConcurrentDictionary<PartitionId, MapPartition> _partitions = new();
    private readonly MapStorage _storage;
    private readonly MapCensus _census;
    private readonly GrainCouncil _council;
    private QuotaWatch? _quotas;

    public LocalPartitions(SiloNode node, MapStorage storage, GrainCouncil council)
    {
        (_storage, _census, _council) = (storage, node.Maps, council);
        node.Metrics.ReadMaps = ReadMetrics;
    }

    public MapPartition? Find(PartitionId id) => _partitions.GetValueOrDefault(id);

    /// <summary>A map's partitions share their counters, which therefore do not fall when one of them leaves.</summary>
    public MapPartition Add(PartitionId id)
    {
        lock (_partitions)
        {
            _census.Count = Count;
            if (id.Owner.IsTenant && _quotas is null)
            {
                _quotas = new QuotaWatch(_council, () => _partitions.Values);
                _ = Task.Run(_quotas.RunAsync);
            }
            MapCounters? counters = null;
            for (int index = 0; index < MapLimits.Partitions; index++)
                counters ??= Find(id with { Index = index })?.Counters;
            return _partitions[id] = new MapPartition(_storage, id, counters ?? new());
        }
    }

    public void Remove(MapPartition partition) => _partitions.TryRemove(new(partition.Id, partition));

    /// <summary>Stops the upkeep of activations that Orleans dropped without deactivating them.</summary>
    public void Dispose()
    {
        _quotas?.Dispose();
        foreach (MapPartition partition in _partitions.Values)
            _ = partition.CloseAsync();
        _partitions.Clear();
    }

    private PartitionCounts[] Count() =>
        [
            .. from it in _partitions.Values
            let entries = it.Size?.Entries
            where entries is not null
            select new PartitionCounts(it.Segment, entries ?? 0, it.Counters.Hits, it.Counters.Misses),
        ];

    private IEnumerable<(Metric, long)> ReadMetrics() =>
        from partition in _partitions.Values
        where partition.Size is not null
        group partition by partition.Id.MapLabel into map
        from one in s_metrics
        select (one.Metric with { Labels = [("map", map.Key)] }, one.Read(map));
}
