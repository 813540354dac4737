using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// A directory's table: which files there are and where they lie. Knows nothing of silos: it changes images of pages,
/// and others see to it that they are written. Guarded by the driver's gate.
/// </summary>
internal sealed class FileTable
{
    private readonly RemoteDirectory _directory;
    private readonly Dictionary<string, FileRecord> _files = new(StringComparer.Ordinal);
    private readonly List<TablePage> _pages = [];
    private readonly SortedSet<int> _free = [];
    private readonly RunSpace _space = new(System.Numerics.BitOperations.Log2(DirectoryFormat.Units));
    private long _lastCreated;

    /// <summary>An empty table.</summary>
    public FileTable(RemoteDirectory directory)
    {
        _directory = directory;
        Invariant.Check(_space.TryTakeAt(0, DirectoryFormat.TableOrder));
    }

    /// <summary>Page 0.</summary>
    public TablePage Header { get; } = new(0);

    /// <summary>Pages that may be in use.</summary>
    public int Pages => _pages.Count;

    public IEnumerable<FileRecord> Files => _files.Values;

    /// <summary>Files that are there.</summary>
    public int Count => _files.Count;

    public FileRecord? Find(string name) => _files.GetValueOrDefault(name);

    public TablePage PageOf(FileRecord file) => _pages[file.Slot / DirectoryFormat.EntriesPerPage];

    /// <summary>Makes the header that of a new directory, or of a longer table.</summary>
    public void WriteHeader()
    {
        MemoryMarshal.Write(
            Header.Image,
            new DirectoryHeader
            {
                Magic = DirectoryFormat.Magic,
                Version = DirectoryFormat.Version,
                Pages = (uint)_pages.Count,
            }
        );
        Header.Change();
    }

    /// <summary>
    /// What is wrong with a header; null: nothing, and it says how many <paramref name="pages"/> there are. One of
    /// zeros is that of a directory that nobody wrote to.
    /// </summary>
    public static string? Check(ReadOnlySpan<byte> image, out int pages)
    {
        DirectoryHeader header = MemoryMarshal.Read<DirectoryHeader>(image);
        pages = (int)Math.Min(header.Pages, DirectoryFormat.TablePagesMax);
        if (header is { Magic: 0, Version: 0, Pages: 0 })
            return null;
        if (header.Magic != DirectoryFormat.Magic)
            return "its first page is not a directory header";
        return header.Version == DirectoryFormat.Version
            ? null
            : $"its format version is {header.Version}, and this program supports "
                + $"{DirectoryFormat.Version}. Upgrade the program";
    }

    /// <summary>
    /// Makes room for more entries, which are of zeros on the silos. False: the table is as long as it may be.
    /// </summary>
    public bool Lengthen(int pages = DirectoryFormat.TablePagesStep)
    {
        int first = _pages.Count,
            end = Math.Min(first + pages, DirectoryFormat.TablePagesMax);
        for (int i = first; i < end; i++)
        {
            _pages.Add(new TablePage(i + 1));
            for (int slot = i * DirectoryFormat.EntriesPerPage; slot < (i + 1) * DirectoryFormat.EntriesPerPage; slot++)
                _free.Add(slot);
        }
        return end > first;
    }

    /// <summary>Takes in a page as it came from the silos; what is wrong with it, or null.</summary>
    public string? Load(int page, ReadOnlySpan<byte> image)
    {
        image.CopyTo(_pages[page].Image);
        ReadOnlySpan<FileEntry> entries = MemoryMarshal.Cast<byte, FileEntry>(image);
        for (int i = 0; i < entries.Length; i++)
        {
            ref readonly FileEntry entry = ref entries[i];
            if (entry.State == FileState.Free)
                continue;
            if (Take(page * DirectoryFormat.EntriesPerPage + i, entry) is { } wrong)
                return $"entry {i} on page {page + 1}: {wrong}";
        }
        return null;
    }

    /// <summary>
    /// Takes over, for a reader, what the entries say now. Pages of different moments may be among them, so nothing is
    /// held against anything.
    /// </summary>
    public void Renew(ReadOnlySpan<FileEntry> entries)
    {
        var known = _files.Values.ToDictionary(static file => file.Created);
        _files.Clear();
        for (int slot = 0; slot < entries.Length; slot++)
        {
            ref readonly FileEntry entry = ref entries[slot];
            if (entry.State is not (FileState.File or FileState.Cut))
                continue;
            if (!known.Remove(entry.Created, out FileRecord? file))
                file = new FileRecord
                {
                    Directory = _directory,
                    Name = NameOf(entry),
                    Slot = slot,
                    Created = entry.Created,
                    State = FileState.File,
                };
            file.Length = entry.Length;
            file.Runs = new FileRuns(entry.Runs);
            _files[file.Name] = file;
        }
        foreach (FileRecord gone in known.Values)
            gone.State = FileState.Deleted;
    }

    private static string NameOf(in FileEntry entry) =>
        Encoding.UTF8.GetString(((ReadOnlySpan<byte>)entry.Name)[..entry.NameBytes]);

    /// <summary>Enters a new file; null: there is no room, lengthen the table.</summary>
    public FileRecord? TryCreate(string name, long nowMs)
    {
        if (_free.Count == 0)
            return null;
        int slot = _free.Min;
        _free.Remove(slot);
        var file = new FileRecord
        {
            Directory = _directory,
            Name = name,
            Slot = slot,
            Created = _lastCreated = Math.Max(nowMs, _lastCreated + 1),
            State = FileState.File,
        };
        _files.Add(name, file);
        // Most files are written at once.
        if (TryTakeRuns(file, 0, 1, out _))
            file.Reach = FileRecord.ReachFor(1);
        Store(file);
        return file;
    }

    /// <summary>Writes a file's entry into its page's image; returns the change.</summary>
    public long Store(FileRecord file)
    {
        ref FileEntry entry = ref EntryOf(file);
        entry.State = file.State;
        entry.Length = file.Length;
        entry.Reach = file.Reach;
        entry.Created = file.Created;
        entry.Runs = file.Runs.Slots;
        entry.NameBytes = (byte)Encoding.UTF8.GetBytes(file.Name, entry.Name);
        return file.Stored = PageOf(file).Change();
    }

    /// <summary>A file's length as it was stored last.</summary>
    public long LengthOf(FileRecord file) => EntryOf(file).Length;

    /// <summary>Deletes a file: nobody finds it any more. Its runs are still taken.</summary>
    public long Delete(FileRecord file)
    {
        file.State = FileState.Deleted;
        _files.Remove(file.Name);
        return Store(file);
    }

    /// <summary>
    /// The runs of a deleted file are dropped: its entry is free. The change must be on the silos before the runs are
    /// given out again (<see cref="GiveRuns"/>).
    /// </summary>
    public long Clear(FileRecord file)
    {
        EntryOf(file) = default;
        return PageOf(file).Change();
    }

    /// <summary>After <see cref="Clear"/>, or for a file that never came to be.</summary>
    public void Forget(FileRecord file)
    {
        GiveRuns(file.Runs.All);
        if (Find(file.Name) == file)
            _files.Remove(file.Name);
        _free.Add(file.Slot);
    }

    /// <summary>
    /// Sees to it that there are runs for a range. False: no space. <paramref name="changed"/>: there are new ones.
    /// </summary>
    public bool TryTakeRuns(FileRecord file, long offset, long end, out bool changed)
    {
        changed = false;
        for (
            long unit = offset >> DirectoryFormat.UnitShift, last = (end - 1) >> DirectoryFormat.UnitShift;
            unit <= last;

        )
        {
            if (!file.Runs.Find(unit, out long next).IsNone)
            {
                unit = next;
                continue;
            }
            if (!file.Runs.TryAdd(unit, _space))
                return false;
            changed = true;
        }
        return true;
    }

    /// <summary>Runs that are zeros on the silos, and in no entry there, are free.</summary>
    public void GiveRuns(ReadOnlySpan<FileRun> runs)
    {
        foreach (FileRun run in runs)
            _space.Give(run.Unit, run.Order);
    }

    private ref FileEntry EntryOf(FileRecord file) =>
        ref MemoryMarshal.Cast<byte, FileEntry>(PageOf(file).Image.AsSpan())[
            file.Slot % DirectoryFormat.EntriesPerPage
        ];

    private string? Take(int slot, in FileEntry entry)
    {
        if (
            entry.State > FileState.Deleted
            || entry.NameBytes == 0
            || entry.Length < 0
            || entry.Length > DirectoryFormat.FileBytesMax
            || entry.Reach < 0
            || entry.Reach > DirectoryFormat.FileBytesMax
        )
            return "it is invalid";
        var file = new FileRecord
        {
            Directory = _directory,
            Name = NameOf(entry),
            Slot = slot,
            Created = entry.Created,
            State = entry.State,
            Length = entry.Length,
            Reach = entry.Reach,
            Touched = entry.Reach,
            Runs = new FileRuns(entry.Runs),
        };
        foreach (FileRun run in file.Runs.All)
            if (!_space.TryTakeAt(run.Unit, run.Order))
                return $"'{file.Name}' overlaps another file";
        _lastCreated = Math.Max(_lastCreated, file.Created);
        _free.Remove(slot);
        // One that was deleted may have a successor of the same name.
        if (file.State == FileState.Deleted)
            Unfinished.Add(file);
        else if (!_files.TryAdd(file.Name, file))
            return $"two files are named '{file.Name}'";
        else if (file.State == FileState.Cut || file.Reach > FileRecord.PageEnd(file.Length))
            Unfinished.Add(file);
        return null;
    }

    /// <summary>What a writer before left half done.</summary>
    public List<FileRecord> Unfinished { get; } = [];
}
