using Rum.Silo.Snapshots.Files;

namespace Rum.Simulation.Recovery;

/// <summary>A sync that a disk ignores on purpose, to show that the checks notice.</summary>
internal enum MissingSync
{
    None,
    File,
    Directory,
}

/// <summary>
/// A disk that loses power: writes that were not synced are then dropped or torn, and each creation, rename and
/// deletion that the directory has not synced either happens or does not.
/// </summary>
internal sealed class VolatileDisk(Random random, MissingSync missing) : ISnapshotDisk
{
    private readonly SortedDictionary<string, Inode> _files = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Inode> _durable = new(StringComparer.Ordinal);
    private readonly List<(string? Removed, string? Added, Inode File)> _unsynced = [];
    private (int Left, bool Reads, Action Blow)? _fuse;
    private bool _powerless;
    private long _modified;

    public bool IsFull { get; set; }

    /// <summary>Whether every read and write fails.</summary>
    public bool IsFailing { get; set; }

    /// <summary>Flips a bit of some snapshot file, and leaves its length and date; or deletes the file.</summary>
    public void Damage()
    {
        string[] paths =
        [
            .. _files.Keys.Where(static it => it.EndsWith(SnapshotFiles.Extension, StringComparison.Ordinal)),
        ];
        if (paths.Length == 0)
            return;
        string path = paths[random.Next(paths.Length)];
        List<byte> bytes = _files[path].Bytes;
        bytes[random.Next(bytes.Count)] ^= 1;
        if (random.Next(5) == 0)
        {
            _files.Remove(path);
            _durable.Remove(path);
        }
    }

    /// <summary>Puts an empty disk in its place.</summary>
    public void Replace()
    {
        _files.Clear();
        _durable.Clear();
        _unsynced.Clear();
    }

    /// <summary>Calls <paramref name="blow"/> at a later read or write. From a blown write on, writes fail.</summary>
    public void SetFuse(int operations, bool reads, Action blow) => _fuse = (operations, reads, blow);

    public void RemoveFuse() => _fuse = null;

    public void LosePower()
    {
        foreach ((string? Removed, string? Added, Inode File) change in _unsynced.Where(_ => random.Next(2) == 0))
            Apply(_durable, change);
        _unsynced.Clear();
        _files.Clear();
        foreach ((string path, Inode file) in _durable)
        {
            file.Tear(random);
            _files.Add(path, file);
        }
        _powerless = false;
    }

    public IReadOnlyList<string> List(string directory) => [.. _files.Keys];

    public void CreateDirectory(string directory) { }

    public IFileWriter Create(string path)
    {
        var file = new Inode();
        Change((null, path, file));
        return new Writer(this, file, missing == MissingSync.File);
    }

    public IFileReader Open(string path) =>
        new Reader(this, path, _files.GetValueOrDefault(path) ?? throw new SnapshotFileException($"{path} is missing"));

    public (long Length, long Modified)? Stat(string path) =>
        _files.TryGetValue(path, out Inode? file) ? (file.Bytes.Count, file.Modified) : null;

    public void Move(string from, string to) =>
        Change((from, to, _files.GetValueOrDefault(from) ?? throw new FileNotFoundException("no such file")));

    public void Delete(string path)
    {
        if (_files.TryGetValue(path, out Inode? file))
            Change((path, null, file));
    }

    public void SyncDirectory(string directory)
    {
        Operate(reads: false);
        if (missing == MissingSync.Directory)
            return;
        _unsynced.ForEach(change => Apply(_durable, change));
        _unsynced.Clear();
    }

    private void Change((string? Removed, string? Added, Inode File) change)
    {
        Operate(reads: false);
        Apply(_files, change);
        _unsynced.Add(change);
    }

    private static void Apply(
        SortedDictionary<string, Inode> files,
        (string? Removed, string? Added, Inode File) change
    )
    {
        if (change.Removed is not null)
            files.Remove(change.Removed);
        if (change.Added is not null)
            files[change.Added] = change.File;
    }

    private void Operate(bool reads)
    {
        if (IsFailing)
            throw reads ? new SnapshotFileException("Input/output error") : new IOException("Input/output error");
        if (_fuse is { } fuse && fuse.Reads == reads)
        {
            _fuse = fuse.Left == 0 ? null : fuse with { Left = fuse.Left - 1 };
            if (_fuse is null)
            {
                _powerless = !reads;
                fuse.Blow();
            }
        }
        if (_powerless && !reads)
            throw new IOException("the power is off");
    }

    private sealed class Inode
    {
        public List<byte> Bytes { get; } = [];

        public int Synced { get; set; }

        public long Modified { get; set; }

        public void Tear(Random random)
        {
            int length = random.Next(2) == 0 ? Bytes.Count : random.Next(Synced, Bytes.Count + 1);
            Bytes.RemoveRange(length, Bytes.Count - length);
            Span<byte> bytes = System.Runtime.InteropServices.CollectionsMarshal.AsSpan(Bytes);
            for (int at = Synced; at < length; at += 512)
                if (random.Next(8) == 0)
                    bytes[at..Math.Min(length, at + 512)].Clear();
            Synced = length;
        }
    }

    private sealed class Writer(VolatileDisk disk, Inode file, bool ignoresSync) : IFileWriter
    {
        public void Append(ReadOnlySpan<byte> bytes)
        {
            disk.Operate(reads: false);
            if (disk.IsFull)
                throw new IOException("No space left on device");
            file.Bytes.AddRange(bytes);
            file.Modified = ++disk._modified;
        }

        public void Sync()
        {
            disk.Operate(reads: false);
            if (!ignoresSync)
                file.Synced = file.Bytes.Count;
        }

        public void Dispose() { }
    }

    private sealed class Reader(VolatileDisk disk, string path, Inode file) : IFileReader
    {
        public string Name => path;

        public long Length => file.Bytes.Count;

        public ValueTask<int> ReadAsync(Memory<byte> to, long at, CancellationToken stop)
        {
            disk.Operate(reads: true);
            int count = (int)Math.Clamp(Length - at, 0, to.Length);
            if (count > 0)
                System
                    .Runtime.InteropServices.CollectionsMarshal.AsSpan(file.Bytes)
                    .Slice((int)at, count)
                    .CopyTo(to.Span);
            return new(count);
        }

        public void Dispose() { }
    }
}
