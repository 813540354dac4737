using System.Numerics;
using Rum.KeyValue.Devices;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Shares out the memory that a server may take for data. Garnet wants powers of two, a page of the append-only log at
/// least twice one of the store, and two of them.
/// </summary>
/// <param name="Index">The hash index, 8 bytes a key and more.</param>
/// <param name="Log">Keys and values as they were written; what doesn't fit goes to the silos.</param>
/// <param name="ReadCache">Those that were read from the silos: without it a key that is read often, but never written,
/// would be fetched each time.</param>
/// <param name="Page">What is written to the silos at once.</param>
/// <param name="AppendLog">The append-only log's part that isn't written yet.</param>
/// <param name="AppendPage">A page of it.</param>
internal readonly record struct MemoryPlan(
    long Index,
    long Log,
    long ReadCache,
    long Page,
    long AppendLog,
    long AppendPage
)
{
    /// <summary>The least that a server works with.</summary>
    public const long TotalMin = 32L << 20;

    private const long PageMin = 1L << 20,
        PageMax = 4L << 20;

    /// <summary>
    /// The plan for so many bytes. The logs of a store can only be read by pages of the size that they were written by:
    /// those <paramref name="kept"/> with it go before, and may take more memory.
    /// </summary>
    public static MemoryPlan For(long total, LogPages? kept = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(total, TotalMin);
        long page = kept?.Store ?? Math.Clamp(PowerOf2(total / 128), PageMin, PageMax);
        long appendLog = Math.Max(Math.Min(PowerOf2(total / 16), 8 * SiloDevice.Part), 4 * page);
        long appendPage = kept?.Append ?? Math.Max(appendLog / 8, 2 * page);
        appendLog = Math.Max(appendLog, 2 * appendPage);
        long index = PowerOf2(total / 8);
        long values = Math.Max(total - index - appendLog, 8 * page),
            readCache = values / 2 / page * page;
        return new MemoryPlan(index, values - readCache, readCache, page, appendLog, appendPage);
    }

    /// <summary>What must stay as it is while a store lives.</summary>
    public LogPages Pages => new(Page, AppendPage);

    /// <summary>
    /// How long the append-only log may get before a checkpoint: each start repeats what is in it, some 60 MB a second.
    /// </summary>
    public static long AppendedMax(long total) => Math.Clamp(total / 4, 32L << 20, 256L << 20);

    /// <summary>The plan for each database but the first, beside it; pages are as large as there.</summary>
    public static MemoryPlan ForMore(long total, LogPages? kept = null)
    {
        MemoryPlan first = For(total, kept);
        return new MemoryPlan(
            Math.Max(first.Index / 16, 1 << 20),
            Math.Max(first.Log / 16, 4 * first.Page),
            Math.Max(first.ReadCache / 16, 4 * first.Page),
            first.Page,
            4 * first.Page,
            2 * first.Page
        );
    }

    private static long PowerOf2(long size) => 1L << BitOperations.Log2((ulong)size);
}
