using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Caching;

/// <summary>
/// HybridCache invalidates a tag by storing a mark with the time, and takes an absent mark for "never". So marks are
/// not evicted. When they fill the cache they are folded into <see cref="TagFloors"/>, which then stand for them. That
/// invalidates too much, but never too little. Any thread.
/// </summary>
internal sealed class TagMarks(RumSharedMap map, CacheWriter writer)
{
    private const string Prefix = "__MSFT_HCT__";
    private const int MarksPerStep = 512;
    private const int CheckPauseMs = 10_000;

    private readonly TagFloors _floors = new(map, writer);
    private long _checkAtMs;

    public static bool IsMark(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The value that stands for a mark that was just found absent, if any.</summary>
    public Task<byte[]?> ReadAbsentAsync(string mark, CancellationToken token) => _floors.ReadAsync(mark, token);

    public async Task WriteAsync(string mark, MapRequest set, CancellationToken token)
    {
        await _floors.PrepareAsync(mark, token).ConfigureAwait(false);
        try
        {
            await writer.WriteAsync(map.Client, set, token).ConfigureAwait(false);
        }
        catch (RumSharedMapException e) when (e.Error == RumSharedMapError.OutOfMemory)
        {
            await FoldAsync(token).ConfigureAwait(false);
            await writer.WriteAsync(map.Client, set, token).ConfigureAwait(false);
        }
    }

    /// <summary>For an entry that lacks memory. False unless marks may be the cause and some were folded.</summary>
    public async Task<bool> TryMakeSpaceAsync(CancellationToken token)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _checkAtMs))
            return false;
        Volatile.Write(ref _checkAtMs, Environment.TickCount64 + CheckPauseMs);
        PartitionSize[] sizes = await map.Client.MeasureAsync(map.Client.NewDeadlineMs, token).ConfigureAwait(false);
        return sizes.Any(static size => size.DurableBytes > size.Bytes / 4)
            && await FoldAsync(token).ConfigureAwait(false);
    }

    // A floor rises before its marks are removed, and readers look at the floor after the mark.
    private async Task<bool> FoldAsync(CancellationToken token)
    {
        bool folded = false;
        await foreach (StoredEntry[] marks in map.PeekAllAsync(Prefix, token).Chunk(MarksPerStep).ConfigureAwait(false))
        {
            await _floors.CoverAsync(marks, token).ConfigureAwait(false);
            await Task.WhenAll(marks.Select(RemoveAsync)).ConfigureAwait(false);
            folded = true;
        }
        return folded;

        Task RemoveAsync(StoredEntry mark) =>
            writer.WriteAsync(
                map.Client,
                RumSharedMap.If(RumSharedMap.Request(MapOperation.Remove, mark.Key), mark.Entry.Version),
                token
            );
    }
}
