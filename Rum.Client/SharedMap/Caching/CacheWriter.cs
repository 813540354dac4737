using Rum.SharedMap.Connections;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Caching;

/// <summary>Makes all attempts of a cache's write within one timeout. Any thread.</summary>
internal sealed class CacheWriter
{
    private const int PartitionBytesMin = (int)(MapLimits.SizeLimitMin / MapLimits.Partitions);
    private const int FutilePauseMs = 1000;

    // Keeps a cache that has no memory to move from measuring itself for every write.
    private long _emptyUntilMs;

    public async Task WriteAsync(MapClient client, MapRequest write, CancellationToken token)
    {
        long deadlineMs = client.NewDeadlineMs;
        RumSharedMapException? earlier = null;
        for (int releases = 0; ; )
        {
            try
            {
                if (
                    earlier is { LacksClusterMemory: true }
                    && !await TryReleaseAsync(client, write, deadlineMs, token).ConfigureAwait(false)
                )
                    break;
                await client.SendAsync(write, deadlineMs, token).ConfigureAwait(false);
                return;
            }
            // A cache promises no exactly-once writes, so an interrupted one is simply made again.
            catch (RumSharedMapException e)
                when (Environment.TickCount64 < deadlineMs
                    && (
                        e.Error == RumSharedMapError.OutcomeUnknown
                        || (e.LacksClusterMemory && write.Stores && releases++ < MapLimits.Partitions)
                    )
                )
            {
                earlier = e;
            }
            // This error would claim that nothing has changed.
            catch (RumSharedMapException e) when (e.Error == RumSharedMapError.Unavailable && earlier is not null)
            {
                break;
            }
        }
        throw earlier;
    }

    // A partition evicts only its own entries. If it is too small for a value, the fullest ones give up memory.
    private async Task<bool> TryReleaseAsync(MapClient client, MapRequest set, long deadlineMs, CancellationToken token)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _emptyUntilMs))
            return false;
        PartitionSize[] sizes = await client.MeasureAsync(deadlineMs, token).ConfigureAwait(false);
        long[] spare =
        [
            .. sizes.Select(static size => Math.Max(0, size.Bytes - Math.Max(PartitionBytesMin, size.DurableBytes))),
        ];
        if (spare.Sum() == 0)
            Volatile.Write(ref _emptyUntilMs, Environment.TickCount64 + FutilePauseMs);
        if (spare.Sum() < set.Bytes)
            return false;
        long missing = set.Bytes + PartitionBytesMin;
        foreach ((int partition, long offered) in spare.Index().OrderByDescending(static one => one.Item))
        {
            if (missing <= 0 || offered == 0)
                break;
            var release = new MapRequest(MapOperation.Release, default) { Expected = partition, Version = missing };
            MapReply reply = await client.SendAsync(release, deadlineMs, token).ConfigureAwait(false);
            missing -= Math.Max(0, sizes[partition].Bytes - PartitionSize.Read(reply.Payload.Span).Bytes);
        }
        return missing < set.Bytes + PartitionBytesMin;
    }
}
