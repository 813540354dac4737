using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>
/// The newest snapshot on this silo's disk, as pages that needn't be fetched from others while it learns: those whose
/// version is the same still. Only a file of this cluster's present generation counts: after a restore or a recovery
/// one version may be another image. A thread reads, one look after the other; a disk that is slower than the other
/// silos is left alone for a while.
/// </summary>
internal sealed partial class OldPages : IOldPages, IDisposable
{
    // 64 MiB/s: a quarter of what a learner fetches.
    private const double SlowMsPerPage = 0.064;

    // So many pages are read before that is judged: the first ones cost more than the disk's time.
    private const int JudgedPages = 4096;
    private const long RestMs = 30_000;
    private const int IdleMs = 10_000;

    private readonly Lock _gate = new();
    private readonly string _directory;
    private readonly SnapshotShelf _shelf;
    private readonly ILogger _log;
    private readonly BlockingCollection<OldRead> _asked = new(16);
    private readonly PageBlock _block = new();

    // Of the extent that was read last: its blocks, and by page the version and the place (block * 64 + image).
    private readonly List<BlockPlace> _blocks = [];
    private readonly (PageVersion Version, int Place)[] _pages = new (PageVersion, int)[Layout.PagesPerExtent];

    // Only the thread reads its files; any thread reads its index.
    private volatile SavedPart? _source;
    private (Guid Cluster, uint Generation) _of;
    private Thread? _thread;
    private SavedPart? _open;
    private (ulong, uint) _loaded;
    private double _judgedMs;
    private int _judgedPages;
    private long _restsUntilMs;

    /// <summary>Of a directory of snapshots.</summary>
    public OldPages(string directory, ILogger log) =>
        (_directory, _shelf, _log) = (
            directory,
            new SnapshotShelf(LocalDisk.Instance, directory, TimeProvider.System),
            log
        );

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
                if (!SnapshotFiles.IsRepair(path) && TryUse(path))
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
        if (TryOpen(path) is not { Extents.Count: > 0 } part)
            return false;
        lock (_gate)
        {
            if (_of != (part.Header.ClusterId, part.Header.Generation))
                return false;
            _source = part;
            if (_thread is null)
            {
                _thread = new Thread(Serve) { IsBackground = true, Name = "rum-old-pages" };
                _thread.Start();
            }
        }
        LogFound(path, part.Extents.Count);
        return true;
    }

    /// <inheritdoc/>
    public bool Has(SegmentId segment, uint extent) =>
        _source is { } source
        && source.Extents.GetValueOrDefault((segment.Value, extent)) is { IsLost: false }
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

    // The files are closed again: the thread opens them when it needs them.
    private SavedPart? TryOpen(string path)
    {
        try
        {
            using SavedPart part = _shelf.Open(path);
            return part;
        }
        catch (SnapshotFileException e)
        {
            LogTrouble(path, e.Message);
            return null;
        }
    }

    private void Serve()
    {
        while (!_asked.IsCompleted)
        {
            // A file that was deleted takes room on the disk for as long as it is open.
            if (!_asked.TryTake(out OldRead? read, _open is null ? Timeout.Infinite : IdleMs))
            {
                Close();
                continue;
            }
            long begun = Stopwatch.GetTimestamp();
            int pages = _source is { } source ? Find(read, source) : 0;
            read.Complete();
            Judge(pages, Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
        }
        Close();
    }

    private void Load(SavedPart source, (ulong Segment, uint Extent) extent)
    {
        if (_open != source)
            Close();
        (_open, _loaded) = (source, extent);
        Array.Clear(_pages);
        _blocks.Clear();
        foreach (BlockPlace place in source.BlocksOf(extent.Segment, extent.Extent))
        {
            if (!TryRead(source, place, images: false))
                continue;
            for (int i = _block.Next(0); i < _block.About.Count; i = _block.Next(i + 1))
                _pages[_block.PageOf(i)] = (_block.VersionOf(i), (_blocks.Count * SnapshotFormat.PagesPerBlock) + i);
            _blocks.Add(place);
        }
    }

    /// <summary>Reads the pages that have the wanted version, each block once; returns how many.</summary>
    private int Find(OldRead read, SavedPart source)
    {
        if (_open != source || _loaded != (read.Segment.Value, read.Extent))
            Load(source, (read.Segment.Value, read.Extent));
        int[] present =
        [
            .. Enumerable
                .Range(0, OldRead.PagesMax)
                .Where(i => (read.Wanted & (1UL << i)) != 0 && read.Versions[i] != default)
                .Where(i => _pages[read.First + i].Version == read.Versions[i]),
        ];
        foreach (
            IGrouping<int, int> block in present.GroupBy(i =>
                _pages[read.First + i].Place / SnapshotFormat.PagesPerBlock
            )
        )
        {
            ulong wanted = block.Aggregate(0UL, (bits, i) => bits | (1UL << ImageOf(i)));
            bool intact = TryRead(source, _blocks[block.Key] with { Wanted = wanted }, images: true);
            foreach (int i in block)
            {
                // One damaged image does not spoil the others.
                if (!intact && !TryRead(source, _blocks[block.Key] with { Wanted = 1UL << ImageOf(i) }, images: true))
                    continue;
                _block.Image(ImageOf(i)).CopyTo(read.Images(i, 1));
                read.Found[i] = read.Versions[i];
            }
        }
        return present.Length;

        int ImageOf(int index) => _pages[read.First + index].Place % SnapshotFormat.PagesPerBlock;
    }

    // What is damaged or has been deleted is fetched from another silo instead.
    private bool TryRead(SavedPart source, BlockPlace place, bool images)
    {
        try
        {
            source.ReadAsync(place, _block, images, default).AsTask().GetAwaiter().GetResult();
            return true;
        }
        catch (SnapshotFileException)
        {
            return false;
        }
    }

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
        _open?.Dispose();
        (_open, _loaded) = (null, default);
    }

    [LoggerMessage(
        310,
        LogLevel.Debug,
        "{Path} holds pages of {Extents} extents; re-replication reads the unchanged ones from it"
    )]
    private partial void LogFound(string path, int extents);

    [LoggerMessage(
        311,
        LogLevel.Information,
        "reading {Path} is slower than the network; re-replication uses only the network for a while"
    )]
    private partial void LogSlow(string path);

    [LoggerMessage(312, LogLevel.Information, "re-replication cannot use {Path}: {Reason}")]
    private partial void LogTrouble(string path, string reason);
}
