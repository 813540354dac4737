using Orleans.Concurrency;
using Orleans.Placement;
using Rum.Grains.Placement;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps;

/// <summary>
/// Places a partition on the ring. Two activations are harmless: the council lets only one of them open the segment.
/// </summary>
[HashBasedPlacement]
[Immovable]
[Reentrant]
internal sealed class MapPartitionGrain(LocalPartitions local, MapBuffers buffers, GrainRing ring)
    : Grain,
        IMapPartitionGrain
{
    private const long RingCheckMs = 2000;
    private static readonly TimeSpan StayInterval = TimeSpan.FromMinutes(1);

    private MapPartition _partition = null!;
    private (ulong, long) _ringVersion;
    private long _checkAtMs;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _partition = local.Add(PartitionId.Parse(this.GetPrimaryKeyString()));
        _ringVersion = ring.Version;
        this.RegisterGrainTimer(StayForUpkeepAsync, StayInterval, StayInterval);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        local.Remove(_partition);
        return _partition.CloseAsync();
    }

    public async Task<MapFrames> ExecuteAsync(MapFrames requests)
    {
        int bytes = BufferedBytes(requests.Bytes);
        if (!buffers.Forwarded.TryReserve(bytes))
            return new(
                MapPartition.Refuse(requests.Bytes, MapStatus.Unavailable, "its partition's silo is overloaded")
            );
        try
        {
            if (Environment.TickCount64 >= _checkAtMs)
                await FollowRingAsync();
            byte[] replies = await _partition.ExecuteAsync(requests.Bytes);
            await buffers.Garbage.CountAsync(requests.Bytes.Length + replies.Length);
            return new MapFrames(replies);
        }
        finally
        {
            buffers.Forwarded.Release(bytes);
        }
    }

    private static int BufferedBytes(ReadOnlyMemory<byte> frames)
    {
        long bytes = frames.Length;
        while (!frames.IsEmpty)
            bytes += MapRequest.Take(ref frames).ValueBytesMax;
        return (int)Math.Min(bytes, MapBuffers.PartBytes);
    }

    private Task StayForUpkeepAsync()
    {
        if (_partition.HasUpkeep)
            DelayDeactivation(3 * StayInterval);
        return Task.CompletedTask;
    }

    private async Task FollowRingAsync()
    {
        _checkAtMs = Environment.TickCount64 + RingCheckMs;
        (ulong, long) seen = _ringVersion;
        if ((_ringVersion = ring.Version) == seen)
            return;
        if (ring.Elsewhere(await ring.FindAsync(this.GetPrimaryKeyString(), byHash: false)) is { } home)
            GrainContext.Migrate(GrainRing.Hint(home));
    }
}
