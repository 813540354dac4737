using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>A file as this process knows it. Guarded by the driver's gate, but for what says otherwise.</summary>
internal sealed class FileRecord
{
    private long _length;

    /// <summary>Its directory.</summary>
    public required RemoteDirectory Directory { get; init; }

    /// <summary>Its name; empty for the table itself, whose offsets are the segment's.</summary>
    public required string Name { get; init; }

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

    /// <summary>The version of the table's page that has its entry as it was stored last.</summary>
    public long Stored { get; set; }

    /// <summary>Its place in <see cref="FileTails"/>; -1: none.</summary>
    public int Tail { get; set; } = -1;

    /// <summary>Openings that were not closed yet.</summary>
    public int Opens { get; set; }

    /// <summary>Operations that have begun and not ended.</summary>
    public int Active { get; set; }

    /// <summary>Somebody has it for itself, or waits for that: operations wait.</summary>
    public bool Taken { get; set; }

    /// <summary>Whether it is the table itself.</summary>
    public bool IsTable => Name.Length == 0;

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
        uint units = 0;
        for (long unit = UnitOf(offset); unit <= UnitOf(end - 1); )
        {
            FileRun run = Runs.Find(unit, out unit);
            if (!run.IsNone)
                units = Math.Max(units, run.Unit + (1u << run.Order));
        }
        return units;
    }

    /// <summary>
    /// The page of the segment that has a byte; -1: none, it is zero. <paramref name="together"/>: the bytes from it on
    /// that lie side by side, in one extent.
    /// </summary>
    public long PageOf(long offset, out long together)
    {
        long at = offset;
        together = long.MaxValue;
        if (!IsTable)
        {
            FileRun run = Runs.Find(UnitOf(offset), out long end);
            if (end < DirectoryFormat.FileBytesMax >> DirectoryFormat.UnitShift)
                together = (end << DirectoryFormat.UnitShift) - offset;
            if (run.IsNone)
                return -1;
            at = offset + ((run.Unit - run.Start) << DirectoryFormat.UnitShift);
        }
        together = Math.Min(together, Layout.ExtentSize - (at & (Layout.ExtentSize - 1)));
        return at >> Layout.PageShift;
    }

    /// <summary>An offset, rounded up to whole pages.</summary>
    public static long PageEnd(long offset) => (offset + Layout.PageSize - 1) & -Layout.PageSize;

    /// <summary>Units that so many bytes need.</summary>
    public static long UnitsOf(long bytes) =>
        (bytes + (1L << DirectoryFormat.UnitShift) - 1) >> DirectoryFormat.UnitShift;

    private static long UnitOf(long offset) => offset >> DirectoryFormat.UnitShift;
}
