using System.Runtime.InteropServices;
using Garnet.server;
using Rum.Core;
using Rum.KeyValue.Devices;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// The ranges of the append-only logs that a start skips: writes of one script or transaction to several databases,
/// which a crash has left in only some of the logs. One caller at a time.
/// </summary>
/// <remarks>
/// The file is an array of <see cref="LogRange"/>, in which empty ones mean nothing. Its first page, which is written
/// atomically, holds the ranges that are being committed. A start moves them to the later pages, where they stay for as
/// long as the logs have them.
/// </remarks>
internal sealed unsafe class AbortedWrites(SiloStore silos) : IDisposable
{
    private static readonly FileDescriptor Name = new("", "aborted");
    private static readonly int PerPage = Layout.PageSize / sizeof(LogRange);

    private SiloDevice? _device;

    /// <summary>Replaces the first page, and returns when that is in the silos.</summary>
    public void SetPending(ReadOnlySpan<LogRange> ranges) => Write(0, ranges);

    /// <summary>When the logs are recovered, and before anything is added to them: the ranges to skip.</summary>
    public LogRange[] Recover(GarnetDatabase[] databases)
    {
        LogRange[] all = Read();
        LogRange[] kept = [.. all.Skip(PerPage).Reverse().SkipWhile(static one => one == default).Reverse()];
        // New entries follow where a log ends now.
        LogRange[] pending =
        [
            .. from range in all.Take(PerPage)
            where range.From < range.Until && range.From < LogOf(range).TailAddress
            select range with
            {
                Until = Math.Min(range.Until, LogOf(range).TailAddress),
            },
        ];
        if (kept.All(range => range.Until <= LogOf(range).BeginAddress))
            kept = [];
        kept = [.. kept, .. pending];
        if (pending.Length > 0)
            Write(Layout.PageSize, kept);
        if (all.Take(PerPage).Any(static one => one != default))
            SetPending([]);
        return kept;

        TsavoriteLog LogOf(LogRange range) =>
            databases.Single(one => one.Id == range.Database).AppendOnlyFile.Log.SingleLog;
    }

    /// <inheritdoc/>
    public void Dispose() => _device?.Dispose();

    private LogRange[] Read()
    {
        try
        {
            using Stream file = silos.Create("").OpenRead(Name);
            // A file that was not flushed ends at its last byte that is not zero.
            var all = new LogRange[(file.Length / sizeof(LogRange)) + 1];
            file.ReadExactly(MemoryMarshal.AsBytes(all.AsSpan())[..(int)file.Length]);
            return all;
        }
        catch (FileNotFoundException)
        {
            return [];
        }
    }

    // As a device, which waits for full silos.
    private void Write(long offset, ReadOnlySpan<LogRange> ranges)
    {
        var pages = new LogRange[((ranges.Length / PerPage) + 1) * PerPage];
        ranges.CopyTo(pages);
        _device ??= (SiloDevice)silos.Create("").Get(Name);
        var written = new TaskCompletionSource<Exception?>();
        fixed (LogRange* start = pages)
        {
            uint bytes = (uint)(pages.Length * sizeof(LogRange));
            _device.WriteAsync(
                (nint)start,
                0,
                (ulong)offset,
                bytes,
                (_, _, _, error) => written.SetResult(error),
                this
            );
            if (written.Task.GetAwaiter().GetResult() is not { } failure)
                return;
            // What is in memory can no longer be stored atomically.
            if (failure is RumException lost)
                silos.Lose(lost);
            throw new IOException($"Cannot store writes to several databases: {failure.Message}", failure);
        }
    }
}
