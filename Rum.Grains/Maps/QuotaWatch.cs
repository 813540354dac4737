using Rum.Core;
using Rum.Core.Council;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps;

/// <summary>Shrinks this silo's cache partitions while their tenant is above its quota.</summary>
internal sealed class QuotaWatch(GrainCouncil council, Func<IEnumerable<MapPartition>> partitions) : IDisposable
{
    // Each round frees at least this fraction of a partition, because the excess may come from other data.
    private const int StepDivisor = 16;

    private readonly PeriodicTimer _timer = new(TimeSpan.FromSeconds(5));

    /// <summary>Ends when it is disposed.</summary>
    public async Task RunAsync()
    {
        while (await _timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            IEnumerable<MapPartition> caches = partitions().Where(static it => it.Id.Owner.IsTenant && it.CanEvict);
            foreach (IGrouping<KeyOwner, MapPartition> tenant in caches.GroupBy(static it => it.Id.Owner))
            {
                if (
                    await council.AskAsync(new GetQuota(tenant.Key)).ConfigureAwait(false) is QuotaAnswer quota
                    && quota.Used.Bytes > quota.Limits.Bytes
                )
                {
                    double excess = 1 - ((double)quota.Limits.Bytes / quota.Used.Bytes);
                    // The next round tries again.
                    await Task.WhenAll(tenant.Select(it => ShrinkAsync(it, excess)))
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
    }

    public void Dispose() => _timer.Dispose();

    private static async Task ShrinkAsync(MapPartition partition, double share)
    {
        double bytes = (partition.Size?.Bytes ?? 0) * Math.Max(share, 1.0 / StepDivisor);
        var release = new MapRequest(MapOperation.Release, default)
        {
            Expected = partition.Id.Index,
            Version = (long)Math.Clamp(bytes, 1, int.MaxValue),
        };
        byte[] frame = new byte[release.Bytes];
        release.WriteTo(frame);
        await partition.ExecuteAsync(frame).ConfigureAwait(false);
    }
}
