namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// The places in a silo's files at which any reader has failed. No new snapshot refers to those files, and the silo
/// checks the snapshots that do. Thread-safe.
/// </summary>
internal sealed class SuspectBlocks
{
    private const int FilesMax = 1024;

    // With so many, the whole file is suspect.
    private const int PositionsMax = 32;

    private readonly OrderedDictionary<ulong, HashSet<long>> _files = [];
    private int _revision;

    /// <summary>Called when a place is added.</summary>
    public Action? Changed { get; set; }

    /// <summary>Rises when a place is added.</summary>
    public int Revision => Volatile.Read(ref _revision);

    public void Add(ulong file, long position)
    {
        lock (_files)
        {
            if (Contains(file, position))
                return;
            if (_files.TryAdd(file, []) && _files.Count > FilesMax)
                _files.RemoveAt(0);
            _files[file].Add(position);
            _revision++;
        }
        Changed?.Invoke();
    }

    public bool Contains(ulong file)
    {
        lock (_files)
            return _files.ContainsKey(file);
    }

    public bool Contains(ulong file, long position)
    {
        lock (_files)
            return _files.TryGetValue(file, out HashSet<long>? known)
                && (known.Count == PositionsMax || known.Contains(position));
    }
}
