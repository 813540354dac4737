using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.Core.Wire;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots;

/// <summary>
/// The newest snapshot on this silo's disk, as pages that needn't be fetched from others while it learns: those whose
/// version is the same still. Only a file of this cluster's present generation counts: after a restore or a recovery
/// one version may be another image. A thread reads, one look after the other; a disk that is slower than the other
/// silos is left alone for a while.
/// </summary>
public sealed partial class OldPages : IOldPages, IDisposable
{
    // 64 MiB/s: a quarter of what a learner fetches.
    private const double SlowMsPerPage = 0.064;

    // So many pages are read before that is judged: the first ones cost more than the disk's time.
    private const int JudgedPages = 4096;
    private const long RestMs = 30_000;
    private const int IdleMs = 10_000;

    // Never changed once it is made.
    private sealed record Source(string Path, Dictionary<(ulong, uint), SnapshotPlace> Extents);

    private readonly Lock _gate = new();
    private readonly string _directory;
    private readonly ILogger _log;
    private readonly BlockingCollection<OldRead> _asked = new(16);

    // of the extent that was read last: its block * 64 + the place in that; -1: not there
    private readonly int[] _places = new int[Layout.PagesPerExtent];
    private volatile Source? _source;
    private (Guid Cluster, uint Generation) _of;
    private Thread? _thread;
    private Source? _open; // whose file it is
    private SafeFileHandle? _file;
    private byte[] _fronts = []; // the first pages of that extent's blocks
    private (ulong, uint) _loaded;
    private double _judgedMs;
    private int _judgedPages;
    private long _restsUntilMs;

    /// <summary>Of a directory of snapshots.</summary>
    public OldPages(string directory, ILogger log) => (_directory, _log) = (directory, log);

    /// <summary>
    /// Told of each view before it is served, so before anything is learned by it: looks for a file of its generation,
    /// once for each.
    /// </summary>
    public void Follow(ClusterView view)
    {
        if (_of == (view.ClusterId, view.FrameGeneration))
            return;
        lock (_gate)
        {
            _of = (view.ClusterId, view.FrameGeneration);
            _source = null;
        }
        try
        {
            if (!Directory.Exists(_directory))
                return;
            string[] files = Directory.GetFiles(_directory, "*" + SnapshotFiles.Extension);
            foreach (string path in files.OrderByDescending(File.GetLastWriteTimeUtc))
                if (TryUse(path))
                    return;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogTrouble(_directory, e.Message);
        }
    }

    /// <summary>Takes a file from now on. False: it isn't of the present generation, or has no pages.</summary>
    public bool TryUse(string path)
    {
        using SnapshotFile? file = SnapshotFile.Open(path, out _);
        if (file is null || FindPlaces(file) is not { Count: > 0 } extents)
            return false;
        lock (_gate)
        {
            if (_of != (file.Header.ClusterId, file.Header.Generation))
                return false;
            _source = new Source(path, extents);
            if (_thread is null)
            {
                _thread = new Thread(Serve) { IsBackground = true, Name = "rum-old-pages" };
                _thread.Start();
            }
        }
        LogFound(path, extents.Count);
        return true;
    }

    /// <inheritdoc/>
    public bool Has(SegmentId segment, uint extent) =>
        _source is { } source
        && source.Extents.ContainsKey((segment.Value, extent))
        && Environment.TickCount64 >= Volatile.Read(ref _restsUntilMs);

    /// <inheritdoc/>
    public bool TryBegin(OldRead read) => _asked.TryAdd(read);

    /// <summary>Ends the thread. Nobody may ask any more.</summary>
    public void Dispose()
    {
        _asked.CompleteAdding();
        _thread?.Join();
        _asked.Dispose();
    }

    private Dictionary<(ulong, uint), SnapshotPlace>? FindPlaces(SnapshotFile file)
    {
        try
        {
            return file.FindPlaces();
        }
        catch (IOException e)
        {
            LogTrouble(file.Path, e.Message);
            return null;
        }
    }

    private void Serve()
    {
        while (!_asked.IsCompleted)
        {
            // A file that was deleted takes room on the disk for as long as it is open.
            if (!_asked.TryTake(out OldRead? read, _file is null ? Timeout.Infinite : IdleMs))
            {
                Close();
                continue;
            }
            long begun = Stopwatch.GetTimestamp();
            int pages = 0;
            try
            {
                if (_source is { } source)
                    pages = Find(read, source);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Deleted, as a rule: a newer one will come.
                LogTrouble(_open!.Path, e.Message);
                Interlocked.CompareExchange(ref _source, null, _open);
                Close();
            }
            read.Complete();
            Judge(pages, Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
        }
        Close();
    }

    private void Load(Source source, (ulong Segment, uint Extent) extent)
    {
        if (_open != source)
            Close();
        _open = source;
        _file ??= File.OpenHandle(source.Path);
        Array.Fill(_places, -1);
        _loaded = extent;
        if (!source.Extents.TryGetValue(extent, out SnapshotPlace place))
            return;
        if (_fronts.Length < place.Blocks * SnapshotFormat.Block)
            _fronts = new byte[place.Blocks * SnapshotFormat.Block];
        Span<ushort> pages = stackalloc ushort[SnapshotFormat.PagesPerBlock];
        for (int block = 0; block < place.Blocks; block++)
        {
            Span<byte> front = Front(block);
            if (
                SnapshotFile.ReadFully(_file, front, place.PositionOf(block)) < front.Length
                || !SnapshotFormat.TryReadBlock(front, out SnapshotBlock about, pages)
            )
                continue;
            if ((about.Segment.Value, about.Extent) != extent)
                continue;
            for (int i = 0; i < about.Count; i++)
                _places[pages[i]] = (block * SnapshotFormat.PagesPerBlock) + i;
        }
    }

    /// <summary>Reads those that have the wanted version, side by side where they stand so; returns how many.</summary>
    private int Find(OldRead read, Source source)
    {
        int found = 0;
        if (_open != source || _loaded != (read.Segment.Value, read.Extent))
            Load(source, (read.Segment.Value, read.Extent));
        for (int i = 0, count; i < OldRead.PagesMax; i += Math.Max(1, count))
        {
            int place = PlaceOf(read, i),
                block = place / SnapshotFormat.PagesPerBlock;
            for (
                count = 0;
                place >= 0
                    && i + count < OldRead.PagesMax
                    && PlaceOf(read, i + count) == place + count
                    && (place + count) / SnapshotFormat.PagesPerBlock == block;

            )
                count++;
            if (count == 0)
                continue;
            Span<byte> images = read.Images(i, count);
            int at = place % SnapshotFormat.PagesPerBlock;
            long position =
                source.Extents[_loaded].PositionOf(block) + SnapshotFormat.Block + ((long)at * Layout.PageSize);
            if (SnapshotFile.ReadFully(_file!, images, position) < images.Length)
                continue;
            for (int k = 0; k < count; k++)
            {
                (PageVersion version, uint crc) = SnapshotFormat.MarkOf(Front(block), at + k);
                // A damaged one isn't there.
                if (Checksum.Crc(0, images.Slice(k * Layout.PageSize, Layout.PageSize)) == crc)
                    read.Found[i + k] = version;
            }
            found += count;
        }
        return found;
    }

    private int PlaceOf(OldRead read, int index)
    {
        if ((read.Wanted & (1UL << index)) == 0)
            return -1;
        int place = _places[read.First + index];
        return
            place >= 0
            && SnapshotFormat
                .MarkOf(Front(place / SnapshotFormat.PagesPerBlock), place % SnapshotFormat.PagesPerBlock)
                .Version == read.Versions[index]
            ? place
            : -1;
    }

    private Span<byte> Front(int block) => _fronts.AsSpan(block * SnapshotFormat.Block, SnapshotFormat.Block);

    private void Judge(int pages, double ms)
    {
        _judgedPages += pages;
        _judgedMs += ms;
        if (_judgedPages < JudgedPages)
            return;
        bool slow = _judgedMs / _judgedPages > SlowMsPerPage;
        (_judgedPages, _judgedMs) = (0, 0);
        if (!slow)
            return;
        Volatile.Write(ref _restsUntilMs, Environment.TickCount64 + RestMs);
        LogSlow(_directory);
    }

    private void Close()
    {
        _file?.Dispose();
        (_file, _open, _loaded, _fronts) = (null, null, default, []);
    }

    [LoggerMessage(
        310,
        LogLevel.Information,
        "{Path} has pages of {Extents} extents, which needn't be fetched where they haven't changed"
    )]
    private partial void LogFound(string path, int extents);

    [LoggerMessage(
        311,
        LogLevel.Information,
        "{Path} is read more slowly than other silos answer; pages are fetched from those for a while"
    )]
    private partial void LogSlow(string path);

    [LoggerMessage(312, LogLevel.Information, "no old pages from {Path}: {Reason}")]
    private partial void LogTrouble(string path, string reason);
}
