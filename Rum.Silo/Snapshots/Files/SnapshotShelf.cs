using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Snapshots.Files;

/// <summary>A silo's snapshot directory: finds its files, serves them to others, and knows which can go.</summary>
internal sealed class SnapshotShelf(ISnapshotDisk disk, string directory, TimeProvider time)
{
    /// <summary>How long the files of a deleted snapshot stay after a client has last read them.</summary>
    public static readonly TimeSpan PinTime = TimeSpan.FromMinutes(1);

    private const int PinsMax = 64;

    private readonly Dictionary<ulong, long> _pins = [];

    // The files to which each file refers. Only the task that calls Leftovers uses it.
    private readonly Dictionary<string, ulong[]> _sources = [];
    private (string Original, ulong[] Sources) _repeated = ("", []);

    public ISnapshotDisk Disk => disk;

    public string Directory => directory;

    public DiskWatchdog Watchdog { get; } = new(time);

    public SuspectBlocks Suspects { get; } = new();

    public DirectoryProbe Probe { get; } = new(disk, directory, time);

    /// <summary>Whether a client has read a snapshot lately. Any thread.</summary>
    public bool HasPins => Pinned().Length > 0;

    /// <summary>Opens this silo's part of a snapshot. Any thread.</summary>
    public SavedPart Open(ClusterView view, SiloId self, ulong snapshot) =>
        SavedPart
            .OpenWithRepairsAsync(
                view.Members.First(it => it.Id == self).Name,
                snapshot,
                (number, _) => new(disk.Open(Find(view, number))),
                (file, position) =>
                {
                    Suspects.Add(file, position);
                    return default;
                },
                default
            )
            .GetAwaiter()
            .GetResult();

    /// <inheritdoc cref="ISnapshotDisk.Stat"/>
    public (long Length, long Modified)? Stat(ClusterView view, ulong file) => disk.Stat(Find(view, file));

    /// <summary>The size of a snapshot's own file, if that still exists, and of its repair files.</summary>
    public long BytesOf(ClusterView view, ulong snapshot) =>
        Enumerable
            .Range(0, SnapshotFiles.RepairsMax + 1)
            .Sum(repair => Stat(view, SnapshotFiles.Repair(snapshot, repair))?.Length ?? 0);

    /// <inheritdoc cref="SavedPart.OriginalOf"/>
    public ulong OriginalOf(ClusterView view, ulong snapshot) => SavedPart.OriginalOf(disk, Find(view, snapshot));

    public SavedPart Open(string path) => SavedPart.Open(disk, path, number => SnapshotFiles.Beside(path, number));

    /// <summary>Answers a request for bytes of a file. Any thread.</summary>
    public CouncilAnswer Read(ClusterView view, ReadSnapshotFile request)
    {
        if (request.ReportsDamage)
        {
            Suspects.Add(request.File, request.Offset);
            return new SnapshotBytesAnswer("", 0, []);
        }
        lock (_pins)
        {
            if (_pins.Count < PinsMax || _pins.ContainsKey(request.Pin))
                _pins[request.Pin] = time.GetTimestamp();
        }
        try
        {
            using IFileReader file = disk.Open(Find(view, request.File));
            byte[] bytes = new byte[Math.Clamp(file.Length - request.Offset, 0, request.Length)];
            int read = file.ReadAsync(bytes, request.Offset, default).AsTask().GetAwaiter().GetResult();
            return new SnapshotBytesAnswer(file.Name, file.Length, read == bytes.Length ? bytes : bytes[..read]);
        }
        catch (SnapshotFileException e)
        {
            return new CouncilAnswer(RumError.NotFound, e.Message, 0, 0);
        }
    }

    /// <summary>
    /// Unfinished files, and files that no remaining snapshot needs. Must not be called while a file is being written.
    /// </summary>
    public List<string> Leftovers(ClusterView view, IReadOnlyList<SnapshotInfo> all)
    {
        IReadOnlyList<string> paths = disk.List(directory);
        (string Path, ulong Snapshot)[] files = [.. SnapshotFiles.Of(paths, view, SnapshotFiles.Extension)];
        HashSet<ulong> live =
        [
            .. all.Where(static it => it.State != SnapshotState.Failed).Select(static it => it.Id),
            .. Pinned(),
        ];
        var unneeded = files.Where(file => !live.Contains(file.Snapshot)).ToList();
        foreach ((string path, ulong snapshot) in files.Where(file => live.Contains(file.Snapshot)))
        {
            if (!unneeded.Exists(file => file.Snapshot < snapshot))
                continue;
            // While an index cannot be read, any earlier file may be one that it refers to.
            ulong[]? sources = SourcesOf(path);
            unneeded.RemoveAll(file => sources?.Contains(file.Snapshot) ?? file.Snapshot < snapshot);
        }
        foreach (string gone in _sources.Keys.Except(paths).ToArray())
            _sources.Remove(gone);
        return
        [
            .. unneeded
                .Concat(SnapshotFiles.RepairsOf(paths, view).Where(file => !live.Contains(file.Snapshot)))
                .Concat(SnapshotFiles.Of(paths, view, SnapshotFiles.Extension + SnapshotFiles.Unfinished))
                .Select(static file => file.Path),
        ];
    }

    // A snapshot from before rum recover has its file under the name of that generation.
    private string Find(ClusterView view, ulong snapshot)
    {
        for (uint generation = view.Generation; generation > 0; generation--)
        {
            string path = SnapshotFiles.PathOf(directory, view with { Generation = generation }, snapshot);
            if (disk.Stat(path) is not null)
                return path;
        }
        return SnapshotFiles.PathOf(directory, view, snapshot);
    }

    private ulong[]? SourcesOf(string path)
    {
        try
        {
            if (_sources.TryGetValue(path, out ulong[]? known))
                return known;
            ulong original = SavedPart.OriginalOf(disk, path);
            if (original != 0 && _repeated.Original == SnapshotFiles.Beside(path, original))
                return _sources[path] = _repeated.Sources;
            using SavedPart part = Open(path);
            if (original != 0)
                _repeated = (SnapshotFiles.Beside(path, original), [.. part.Files]);
            return _sources[path] = [.. part.Files];
        }
        catch (SnapshotFileException)
        {
            return null;
        }
    }

    private ulong[] Pinned()
    {
        lock (_pins)
        {
            foreach (
                ulong old in _pins.Where(pin => time.GetElapsedTime(pin.Value) > PinTime).Select(static pin => pin.Key)
            )
                _pins.Remove(old);
            return [.. _pins.Keys];
        }
    }
}
