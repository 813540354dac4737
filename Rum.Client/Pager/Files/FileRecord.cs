using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// An entry of the table as this process knows it. Guarded by the driver's gate, but for what says otherwise.
/// </summary>
internal sealed class FileRecord
{
    /// <summary>The root's entry precedes the first one.</summary>
    public const int RootSlot = -1;

    private long _length;

    /// <summary>Its directory.</summary>
    public required RemoteDirectory Directory { get; init; }

    /// <summary>Its name in its folder; empty if it has none.</summary>
    public string Name { get; set; } = "";

    /// <summary>Null while it has no name.</summary>
    public FileRecord? Folder { get; set; }

    /// <summary>
    /// Decides between two stored entries with one name: a rename stores the one that replaces with a higher number,
    /// modulo 256, and only then takes the name from the other.
    /// </summary>
    public byte Generation { get; set; }

    /// <summary>Of a further name: its file.</summary>
    public FileRecord? Target { get; set; }

    /// <summary>Of a folder: its entries by their names; null if it never had one.</summary>
    public Dictionary<string, FileRecord>? Children { get; set; }

    /// <summary>The names that lead to it. A name counts until its removal is on the silos.</summary>
    public int Links { get; set; }

    public uint Mode { get; set; } = FileModes.Default;

    public FileStamps Stamps { get; set; }

    /// <summary>Its mode or stamps differ from those in its entry.</summary>
    public bool HasNewStamps { get; set; }

    /// <summary>What the .NET API calls it, and how often it holds it. Guarded by who gives handles out.</summary>
    public (nint Handle, long Count) Held { get; set; }

    /// <summary>Its place in the table.</summary>
    public int Slot { get; init; }

    public long Created { get; init; }

    public FileState State { get; set; }

    /// <summary>Bytes, those of all writes that have ended. Any thread.</summary>
    public long Length
    {
        get => Volatile.Read(ref _length);
        set => Volatile.Write(ref _length, value);
    }

    /// <summary>See <see cref="FileEntry.Reach"/>.</summary>
    public long Reach { get; set; }

    /// <summary>
    /// No page that begins here or beyond was ever written: it needs not be read before a part of it is.
    /// </summary>
    public long Touched { get; set; }

    public FileRuns Runs { get; set; } = new();

    /// <summary>
    /// The version of the table's page by which <see cref="Reach"/> and <see cref="Runs"/> are on the silos.
    /// </summary>
    public long Version { get; set; }

    /// <summary>The same for the last move of a run, for which earlier writes must wait too.</summary>
    public long MovedIn { get; set; }

    /// <summary>The version of the table's page that has its entry as it was stored last.</summary>
    public long Stored { get; set; }

    /// <summary>Its place in <see cref="FileTails"/>; -1: none.</summary>
    public int Tail { get; set; } = -1;

    /// <summary>Openings that were not closed yet.</summary>
    public long Opens { get; set; }

    /// <summary>Operations that have begun and not ended.</summary>
    public int Active { get; set; }

    /// <summary>Somebody has it for itself, or waits for that: operations wait.</summary>
    public bool Taken { get; set; }

    /// <summary>Whether it is the table itself. Without runs, its offsets are the segment's.</summary>
    public bool IsTable { get; init; }

    /// <inheritdoc cref="FileFacts.Number"/>
    public long Number => IsTable ? 1 : Slot - RootSlot + 1;

    public bool IsFolder => (Mode & FileModes.KindMask) == FileModes.Folder;

    /// <summary>The file that this name leads to.</summary>
    public FileRecord File => Target ?? this;

    /// <summary>Its name and those of its folders, joined by slashes.</summary>
    public string Path
    {
        get
        {
            string path = Name;
            // A reader's folders may form a cycle, because it reads the pages of the table at different times.
            for (FileRecord? at = Folder; at is { Name.Length: > 0 } && path.Length <= NameTree.PathMax; at = at.Folder)
                path = $"{at.Name}/{path}";
            return path;
        }
    }

    /// <summary>Notes a change now, of its contents or only of its names or mode.</summary>
    public void Stamp(bool contents)
    {
        long now = FileStamps.NsOf(DateTime.UtcNow);
        Stamps = Stamps with { ChangedNs = now, ModifiedNs = contents ? now : Stamps.ModifiedNs };
        HasNewStamps = true;
    }

    public FileFacts Describe()
    {
        long pages = IsTable ? Layout.PagesFor(Length) : 0;
        foreach (FileRun run in Runs.All)
            pages += run.End - run.Start;
        return new()
        {
            Handle = Held.Handle,
            Number = Number,
            Mode = Mode,
            Links = (uint)Links,
            Length = Length,
            StoredBytes = Math.Min(pages << Layout.PageShift, PageEnd(Length)),
            Stamps = Stamps,
        };
    }

    /// <summary>
    /// Up to where to say that something may be written when a write ends there: an eighth more, so that a file that
    /// grows costs few writes of its entry.
    /// </summary>
    public static long ReachFor(long end)
    {
        long step = Math.Clamp(
            (long)BitOperations.RoundUpToPowerOf2((ulong)end) / 8,
            1 << DirectoryFormat.UnitShift,
            Layout.ExtentSize
        );
        return Math.Min((end + step - 1) & -step, DirectoryFormat.FileBytesMax);
    }

    /// <summary>How many units the segment must have for a range to be in it.</summary>
    public uint UnitsFor(long offset, long end)
    {
        long pages = 0;
        for (long page = offset >> Layout.PageShift, last = Layout.PagesFor(end); page < last; )
        {
            FileRun run = Runs.Find(page, out page);
            if (!run.IsNone)
                pages = Math.Max(pages, run.Place + Math.Min(page, last) - run.Start);
        }
        return UnitsOf(pages);
    }

    /// <summary>
    /// The page of the segment that has a byte; -1: none, it is zero. <paramref name="together"/>: the bytes from it on
    /// that lie side by side, in one extent.
    /// </summary>
    public long PageOf(long offset, out long together)
    {
        long at = offset;
        together = long.MaxValue;
        if (!IsTable || Runs.Count > 0)
        {
            FileRun run = Runs.Find(offset >> Layout.PageShift, out long end);
            if (end < DirectoryFormat.FileBytesMax >> Layout.PageShift)
                together = (end << Layout.PageShift) - offset;
            at = offset + ((run.Place - run.Start) << Layout.PageShift);
            // The segment grows only as far as a run is written.
            if (run.IsNone || at >= Directory.BytesMax)
                return -1;
            together = Math.Min(together, Directory.BytesMax - at);
        }
        together = Math.Min(together, Layout.ExtentSize - (at & (Layout.ExtentSize - 1)));
        return at >> Layout.PageShift;
    }

    /// <summary>An offset, rounded up to whole pages.</summary>
    public static long PageEnd(long offset) => (offset + Layout.PageSize - 1) & -Layout.PageSize;

    /// <summary>Units that so many pages need.</summary>
    private static uint UnitsOf(long pages) =>
        (uint)((pages + (1L << DirectoryFormat.UnitOrder) - 1) >> DirectoryFormat.UnitOrder);
}
