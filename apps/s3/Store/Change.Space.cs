using Microsoft.Data.Sqlite;

namespace Rum.S3.Store;

// The list of the data file's free ranges, which changes with what is stored.
internal sealed partial class Change
{
    /// <summary>The parts of the file that are marked as a whole, in bytes.</summary>
    public const long ZoneBytes = 256L << 20;

    /// <summary>
    /// Notes that something is going to be written to free ranges here, before it is: a crash would leave it there, and
    /// the next start has to look.
    /// </summary>
    public void Mark(Run run)
    {
        for (long zone = run.Start / ZoneBytes; zone * ZoneBytes < run.End; zone++)
            if (_zones.Add(zone))
                Database.Do("INSERT OR IGNORE INTO zone VALUES (?1)", zone);
    }

    /// <summary>Notes that all free ranges hold nothing.</summary>
    public void UnmarkAll()
    {
        Database.Do("DELETE FROM zone");
        _zones.Clear();
    }

    /// <summary>Makes a range free that was never used.</summary>
    public void AddFree(Run range) => Database.Do("INSERT INTO free VALUES (?1, ?2)", range.Start, range.Length);

    private void Take(Run range)
    {
        if (range.Length == 0)
            return;
        Run free = Database.First(
            "SELECT start, length FROM free WHERE start <= ?1 ORDER BY start DESC LIMIT 1",
            ReadRun,
            range.Start
        );
        if (free.Length == 0 || free.End < range.End)
            throw new InvalidOperationException(
                $"The range {range} cannot be allocated because it is not free: {free}."
            );
        if (free.Start < range.Start)
            Database.Do("UPDATE free SET length = ?2 WHERE start = ?1", free.Start, range.Start - free.Start);
        else
            Database.Do("DELETE FROM free WHERE start = ?1", free.Start);
        if (free.End > range.End)
            AddFree(new Run(range.End, free.End - range.End));
    }

    private void Free(long version, IReadOnlyList<Run> runs)
    {
        if (runs.Count == 0)
            return;
        foreach (Run run in runs)
            Give(run.Taken);
        _freed.Add((version, runs));
    }

    private void Give(Run range)
    {
        Mark(range);
        (long start, long end) = (range.Start, range.End);
        Run before = Database.First(
            "SELECT start, length FROM free WHERE start < ?1 ORDER BY start DESC LIMIT 1",
            ReadRun,
            start
        );
        if (before.End > start)
            throw new InvalidOperationException($"The range {range} cannot be released because it is free: {before}.");
        Run behind = Database.First("SELECT start, length FROM free WHERE start = ?1", ReadRun, end);
        if (behind.Length > 0)
        {
            Database.Do("DELETE FROM free WHERE start = ?1", end);
            end = behind.End;
        }
        if (before.Length > 0 && before.End == start)
            Database.Do("UPDATE free SET length = ?2 WHERE start = ?1", before.Start, end - before.Start);
        else
            AddFree(new Run(start, end - start));
    }

    private static Run ReadRun(SqliteDataReader row) => new(row.GetInt64(0), row.GetInt64(1));
}
