using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// A directory's table: which files there are and where they lie. Knows nothing of silos: it changes images of pages,
/// and others see to it that they are written. Guarded by the driver's gate.
/// </summary>
internal sealed partial class FileTable
{
    private const int PerPage = DirectoryFormat.EntriesPerPage;

    private readonly RemoteDirectory _directory;
    private readonly Dictionary<int, FileRecord> _entries = [];
    private readonly List<TablePage> _pages = [new(0)];
    private readonly SortedSet<int> _free = [];
    private readonly RunSpace _space = new(DirectoryFormat.SegmentOrder);

    // Runs that have moved, until the change of the page that says so is on the silos.
    private readonly List<(FileRun Run, TablePage Page, long Version)> _vacated = [];
    private long _lastCreated;

    /// <summary>An empty table.</summary>
    public FileTable(RemoteDirectory directory)
    {
        _directory = directory;
        Tree = new NameTree(
            new FileRecord
            {
                Directory = directory,
                Slot = FileRecord.RootSlot,
                State = FileState.File,
                Mode = FileModes.DefaultFolder,
                Stamps = FileStamps.At(FileStamps.NsOf(DateTime.UtcNow)),
                Links = 1,
            }
        );
    }

    public NameTree Tree { get; }

    /// <summary>Page 0.</summary>
    public TablePage Header => _pages[0];

    /// <summary>The entries that are not deleted, without the root.</summary>
    public IEnumerable<FileRecord> Files => _entries.Values.Where(static it => it.State != FileState.Deleted);

    /// <summary>Entries that are in use.</summary>
    public int Count => _entries.Count;

    public bool IsFull => _free.Count == 0;

    /// <summary>The bytes of all runs.</summary>
    public long TakenBytes => _space.Taken << Layout.PageShift;

    public TablePage PageOf(FileRecord file) => _pages[IndexOf(file.Slot)];

    /// <summary>The page of the segment that has a file's entry.</summary>
    public long PlaceOf(FileRecord file) => PlaceOf(IndexOf(file.Slot));

    /// <summary>A file's entry in the image of its page.</summary>
    public static ref FileEntry EntryIn(Span<byte> image, int slot) =>
        ref MemoryMarshal.Cast<byte, FileEntry>(image)[(slot + PerPage) % PerPage];

    /// <summary>
    /// Takes the runs for a longer table, and returns its pages; 0 if it cannot be longer. They may be used
    /// (<see cref="Lengthen"/>) once they are in the segment, and the header that says so is on the silos.
    /// </summary>
    public int PlanLonger()
    {
        const int Step = DirectoryFormat.TablePagesStep;
        int pages = (((_pages.Count / Step) + 1) * Step) - 1;
        long end = (pages + 1L) << Layout.PageShift;
        return pages <= DirectoryFormat.TablePagesMax && TryTakeRuns(_directory.Pages, 0, end, out _) ? pages : 0;
    }

    public void WriteHeader(int pages) =>
        MemoryMarshal.Write(
            Header.Image,
            new DirectoryHeader
            {
                Magic = DirectoryFormat.Magic,
                Version = DirectoryFormat.Version,
                Pages = (uint)pages,
                Runs = _directory.Pages.Runs.Slots,
            }
        );

    /// <summary>Makes room for entries up to so many pages, which are of zeros on the silos.</summary>
    public void Lengthen(int pages)
    {
        for (int index = _pages.Count; index <= pages; index++)
        {
            _pages.Add(new TablePage(PlaceOf(index)));
            for (int slot = (index - 1) * PerPage; slot < index * PerPage; slot++)
                _free.Add(slot);
        }
    }

    /// <summary>A new entry without a name, which is not stored yet. The table must not be full.</summary>
    public FileRecord Create(uint mode, FileStamps stamps)
    {
        var file = new FileRecord
        {
            Directory = _directory,
            Slot = _free.Min,
            Created = _lastCreated = Math.Max(stamps.ChangedNs / 1_000_000, _lastCreated + 1),
            State = FileState.File,
            Mode = mode,
            Stamps = stamps,
        };
        _free.Remove(file.Slot);
        _entries.Add(file.Slot, file);
        return file;
    }

    /// <summary>Writes a file's entry into its page's image; returns the change.</summary>
    public long Store(FileRecord file)
    {
        EntryOf(file) = new FileEntry(file);
        file.HasNewStamps = false;
        return file.Stored = PageOf(file).Change();
    }

    /// <summary>A file's length as it was stored last.</summary>
    public long LengthOf(FileRecord file) => file.Target is null ? EntryOf(file).Length : 0;

    /// <summary>
    /// The runs of a deleted file are dropped: its entry is free. The change must be on the silos before the runs are
    /// given out again (<see cref="GiveRuns"/>).
    /// </summary>
    public long Clear(FileRecord file)
    {
        EntryOf(file) = default;
        return PageOf(file).Change();
    }

    /// <summary>After <see cref="Clear"/>.</summary>
    public void Forget(FileRecord file)
    {
        GiveRuns(file.Runs.All);
        _entries.Remove(file.Slot);
        _free.Add(file.Slot);
    }

    /// <summary>
    /// Sees to it that there are runs for a range. False: no space. <paramref name="changed"/>: there are new ones.
    /// </summary>
    public bool TryTakeRuns(FileRecord file, long offset, long end, out bool changed)
    {
        changed = false;
        for (long page = offset >> Layout.PageShift, last = Layout.PagesFor(end); page < last; )
        {
            if (!file.Runs.Find(page, out long next).IsNone)
            {
                page = next;
                continue;
            }
            GiveVacated();
            if (!file.Runs.TryAdd(page, last, _space))
                return false;
            changed = true;
        }
        return true;
    }

    /// <summary>Moves what a range has beyond the segment's end into the space that other files have left.</summary>
    public void Lower(FileRecord file, long offset, long end)
    {
        GiveVacated();
        for (long at = offset; at < end; )
        {
            if (file.PageOf(at, out long together) >= 0)
            {
                at += together;
                continue;
            }
            long limit = _directory.BytesMax >> Layout.PageShift;
            if (!file.Runs.TryLower(at >> Layout.PageShift, limit, _space, out FileRun vacated))
                return;
            // A run of the table that can move is in no header yet.
            file.Version = file.MovedIn = file.IsTable ? 0 : Store(file);
            if (!vacated.IsNone)
                _vacated.Add((vacated, file.IsTable ? Header : PageOf(file), file.Version));
        }
    }

    /// <summary>Runs that are zeros on the silos, and in no entry there, are free.</summary>
    public void GiveRuns(ReadOnlySpan<FileRun> runs)
    {
        foreach (FileRun run in runs)
            _space.Give(run.Place, run.Order);
    }

    private static int IndexOf(int slot) => (slot + PerPage) / PerPage;

    private void GiveVacated()
    {
        for (int i = _vacated.Count - 1; i >= 0; i--)
        {
            if (_vacated[i].Page.Written < _vacated[i].Version)
                continue;
            GiveRuns([_vacated[i].Run]);
            _vacated.RemoveAt(i);
        }
    }

    private long PlaceOf(int index)
    {
        FileRun run = _directory.Pages.Runs.Find(index, out _);
        return run.Place + index - run.Start;
    }

    private ref FileEntry EntryOf(FileRecord file) => ref EntryIn(PageOf(file).Image, file.Slot);
}
