using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>Calls one partition's grain once for each batch; clients repeat what fails. One task at a time.</summary>
internal sealed class PartitionCaller(
    PartitionId id,
    IGrainFactory grains,
    LocalPartitions local,
    StandbyPartitions standby,
    MembershipChanges changes
)
{
    // A partition of this silo is called directly, which saves three thread switches. A grain call at this interval
    // keeps its activation in use and on the ring.
    private const long GrainCallMs = 1000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private static readonly MapFrames s_probe = new([]);

    private readonly IMapPartitionGrain _grain = grains.GetGrain<IMapPartitionGrain>($"{id}");
    private long _directUntilMs;

    // The membership under which the grain last answered; null if its last call failed.
    private long? _answeredIn;

    /// <summary>The reply frames, which report a failed call too.</summary>
    public async ValueTask<byte[]> CallAsync(byte[] frames)
    {
        // An interrupted write may have an unknown outcome, so none is sent to a grain that may be gone.
        MapStatus failure = MapStatus.Unavailable;
        try
        {
            if ((Environment.TickCount64 < _directUntilMs || standby.MayServe) && local.Find(id) is { } partition)
            {
                failure = MapStatus.Interrupted;
                return await partition.ExecuteAsync(frames).ConfigureAwait(false);
            }
            _directUntilMs = Environment.TickCount64 + GrainCallMs;
            long version = changes.Version;
            if (_answeredIn != version && !await TryReachAsync().ConfigureAwait(false))
            {
                failure = MapStatus.Interrupted;
                return await standby.ExecuteAsync(id, frames).ConfigureAwait(false);
            }
            (failure, _answeredIn) = (MapStatus.Interrupted, version);
            return (await AwaitAsync(_grain.ExecuteAsync(new MapFrames(frames))).ConfigureAwait(false)).Bytes;
        }
        // Whatever a grain call throws, the client must get its replies.
        catch (Exception e)
        {
            _answeredIn = null;
            return MapPartition.Refuse(frames, failure, $"its partition's grain failed: {e.Message}");
        }
    }

    // False: this silo starts or stops, and no other one runs the grain.
    private async Task<bool> TryReachAsync()
    {
        if (standby.MustServe)
            return false;
        try
        {
            await AwaitAsync(_grain.ExecuteAsync(s_probe)).ConfigureAwait(false);
            return true;
        }
        catch (Exception) when (standby.MayServe)
        {
            return false;
        }
    }

    // Orleans notices a lost message only at its response timeout, which is far longer than a failover.
    private async ValueTask<MapFrames> AwaitAsync(Task<MapFrames> call)
    {
        for (int checks = 1; !call.IsCompleted; checks++)
        {
            await ((Task)call).WaitAsync(CheckInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!call.IsCompleted && checks > 1 && (changes.IsRecent || standby.MayServe))
                throw new TimeoutException("it did not answer while silos joined or left");
        }
        return await call.ConfigureAwait(false);
    }
}
