using Orleans.Concurrency;
using Orleans.Placement;
using Rum.Grains.Placement;

namespace Rum.Grains.Maps;

/// <summary>
/// Places a partition on the ring. Two activations are harmless: the council lets only one of them open the segment.
/// </summary>
[HashBasedPlacement]
[Immovable]
[Reentrant]
internal sealed class MapPartitionGrain(MapStorage storage, LocalPartitions local, GrainRing ring)
    : Grain,
        IMapPartitionGrain
{
    private const long RingCheckMs = 2000;

    private MapPartition _partition = null!;
    private (ulong, long) _ringVersion;
    private long _checkAtMs;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _partition = new MapPartition(storage, PartitionId.Parse(this.GetPrimaryKeyString()));
        _ringVersion = ring.Version;
        local.Add(_partition);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        local.Remove(_partition);
        return _partition.CloseAsync();
    }

    public async Task<MapFrames> ExecuteAsync(MapFrames requests)
    {
        if (Environment.TickCount64 >= _checkAtMs)
            await FollowRingAsync();
        return new MapFrames(await _partition.ExecuteAsync(requests.Bytes));
    }

    private async Task FollowRingAsync()
    {
        _checkAtMs = Environment.TickCount64 + RingCheckMs;
        (ulong, long) seen = _ringVersion;
        if ((_ringVersion = ring.Version) == seen)
            return;
        if (ring.Elsewhere(await ring.FindAsync(this.GetPrimaryKeyString(), isNew: false)) is { } home)
            GrainContext.Migrate(GrainRing.Hint(home));
    }
}
