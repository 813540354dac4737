using Rum.Core.Snapshots;

namespace Rum.Silo.Snapshots.Files;

/// <summary>A file with an intact header.</summary>
internal sealed record CatalogFile(string Path, string Silo, long Length);

/// <summary>The files that belong to one snapshot.</summary>
internal sealed record CatalogEntry(SnapshotHeader Header, List<CatalogFile> Files);

/// <summary>The snapshots in some directories and files on this machine.</summary>
internal sealed class SnapshotCatalog
{
    private readonly ISnapshotDisk _disk = LocalDisk.Instance;

    /// <summary>Reads the headers. <paramref name="wrong"/> gets a line for each file that cannot be used.</summary>
    public SnapshotCatalog(IEnumerable<string> places, List<string> wrong)
    {
        var entries = new Dictionary<(Guid, ulong), CatalogEntry>();
        List<(string Path, SnapshotHeader Header)> repeats = [];
        foreach (string path in places.SelectMany(place => FilesOf(place, wrong)).DistinctBy(Path.GetFullPath))
        {
            try
            {
                using IFileReader file = _disk.Open(path);
                SnapshotHeader header = SavedPart.ReadHeaderAsync(file, default).GetAwaiter().GetResult().Header;
                if (!entries.TryGetValue((header.ClusterId, header.Cut), out CatalogEntry? entry))
                    entries.Add((header.ClusterId, header.Cut), entry = new CatalogEntry(header, []));
                else if (entry.Header.Repeats is not null && header.Repeats is null)
                    entries[(header.ClusterId, header.Cut)] = entry with { Header = header };
                if (header.Repeats is not null)
                    repeats.Add((path, header));
                entry.Files.Add(new CatalogFile(path, header.Silo, file.Length));
            }
            catch (SnapshotFileException e)
            {
                wrong.Add(e.Message);
            }
        }
        foreach ((string path, SnapshotHeader header) in repeats)
        {
            (ulong number, ulong cut) = header.Repeats!.Value;
            (Guid, ulong) key = (header.ClusterId, header.Cut);
            if (entries.GetValueOrDefault((header.ClusterId, cut))?.Header is { Repeats: null } original)
                entries[key] = entries[key] with { Header = header.CompletedBy(original) };
            else
                wrong.Add($"{path} needs {SnapshotFiles.Beside(path, number)} too; pass the whole directory");
        }

        // Within a cluster the numbers tell the order, because a clock may have been set back.
        Entries =
        [
            .. entries
                .Values.Where(static it => it.Header.Repeats is null)
                .GroupBy(static it => it.Header.ClusterId)
                .OrderByDescending(static cluster => cluster.Max(static it => it.Header.TimeMs))
                .SelectMany(static cluster => cluster.OrderByDescending(static it => it.Header.Snapshot)),
        ];
    }

    /// <summary>Newest first, one cluster after the other.</summary>
    public IReadOnlyList<CatalogEntry> Entries { get; }

    /// <summary>
    /// The newest snapshot with a name, or else with that number, or the newest of all; null if none.
    /// </summary>
    public CatalogEntry? Find(string? name) =>
        Entries.FirstOrDefault(it => name is null || it.Header.Name == name)
        ?? Entries.FirstOrDefault(it => $"{it.Header.Snapshot}" == name);

    /// <summary>
    /// What a restore may read: the snapshot with a name, or without one all of the newest snapshot's cluster. If that
    /// is nothing, <paramref name="none"/> says so.
    /// </summary>
    public CatalogEntry[] Candidates(string? name, out string none)
    {
        none = name is null ? "no snapshot was found there" : $"no snapshot named {name} was found there";
        return Find(name) is not { } chosen ? []
            : name is null ? [.. Entries.Where(it => it.Header.ClusterId == chosen.Header.ClusterId)]
            : [chosen];
    }

    /// <summary>Reads the indexes of a snapshot's files.</summary>
    public StoredSnapshot Open(CatalogEntry entry)
    {
        List<SavedPart> parts = [];
        List<string> problems = [];
        foreach (CatalogFile file in entry.Files)
        {
            try
            {
                parts.Add(SavedPart.Open(_disk, file.Path, number => PathOf(entry, file, number)));
            }
            catch (SnapshotFileException e)
            {
                problems.Add(e.Message);
            }
        }
        return new StoredSnapshot(entry.Header, parts, problems);
    }

    /// <summary>
    /// Where an earlier file of the same silo is: next to the later one, or under any name among those given.
    /// </summary>
    public string PathOf(CatalogEntry entry, CatalogFile file, ulong number)
    {
        string beside = SnapshotFiles.Beside(file.Path, number);
        if (number == entry.Header.Snapshot || _disk.Stat(beside) is not null)
            return number == entry.Header.Snapshot ? file.Path : beside;
        return Entries
            .Where(it => it.Header.ClusterId == entry.Header.ClusterId && it.Header.Snapshot == number)
            .SelectMany(static it => it.Files)
            .FirstOrDefault(it => it.Silo == file.Silo)
            ?.Path
            ?? beside;
    }

    private static string[] FilesOf(string place, List<string> wrong)
    {
        try
        {
            string[] paths = Directory.Exists(place)
                ? Directory.GetFiles(place, "*" + SnapshotFiles.Extension)
                : [place];
            if (paths.Length == 0)
                wrong.Add($"{place} holds no snapshot file");
            return [.. paths.Order(StringComparer.Ordinal)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            wrong.Add($"{place} cannot be read: {e.Message}");
            return [];
        }
    }
}
