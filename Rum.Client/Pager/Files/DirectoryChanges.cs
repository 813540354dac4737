using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// What changes files other than by writing them: created, cut, deleted. Each is decided by one write of a page of the
/// table; what has to follow is done by the next writer's opening where this one doesn't come to it. Any thread, which
/// it blocks.
/// </summary>
internal sealed unsafe partial class DirectoryChanges(IFileCalls calls)
{
    /// <summary>The file of a name; null: there is none, and it was not to be created.</summary>
    public FileRecord? Open(RemoteDirectory directory, string name, bool create)
    {
        FileRecord? file;
        Refresh(directory);
        lock (calls.Gate)
        {
            file = directory.Table.Find(name);
            if (file is not null)
                file.Opens++;
            if (file is not null || !create)
                return file;
            if (!directory.Writable)
                throw new CallException(
                    RumError.ReadOnly,
                    $"the directory '{directory.Name}' is open read-only, and has no file '{name}'."
                );
            file = directory.Table.TryCreate(name, Now);
            if (file is not null)
                file.Opens++;
        }
        if (file is null)
        {
            Lengthen(directory);
            return Open(directory, name, create);
        }
        try
        {
            Commit(file, file.Stored);
            return file;
        }
        catch (CallException)
        {
            lock (calls.Gate)
            {
                file.State = FileState.Deleted;
                directory.Table.Clear(file);
                directory.Table.Forget(file);
            }
            throw;
        }
    }

    /// <summary>One opening less. The last one leaves the entry as it should be found.</summary>
    public void Close(FileRecord file)
    {
        lock (calls.Gate)
        {
            if (
                --file.Opens > 0
                || file.Directory.Closed
                || file.State == FileState.Deleted
                || !file.Directory.Writable
                || IsTidy(file)
            )
                return;
        }
        Tidy(file);
    }

    /// <summary>The length of what was written before the call is on the silos, too.</summary>
    public void Flush(FileRecord file)
    {
        long version;
        lock (calls.Gate)
        {
            if (!file.Directory.Writable)
                return;
            FileTable table = file.Directory.Table;
            TablePage page = table.PageOf(file);
            version =
                table.LengthOf(file) != file.Length || (page.Refused >= file.Stored && page.Written < file.Stored)
                    ? table.Store(file)
                    : file.Stored;
        }
        Commit(file, version);
    }

    /// <summary>Makes a file longer, by zeros, or shorter.</summary>
    public void SetLength(FileRecord file, long length)
    {
        Take(file);
        try
        {
            if (length >= file.Length)
            {
                Change(file, () => file.Length = length);
                return;
            }
            Change(file, () => (file.Length, file.State) = (length, FileState.Cut));
            Cut(file);
        }
        finally
        {
            GiveBack(file);
        }
    }

    /// <summary>Makes a range zeros; whole pages of it take no room any more.</summary>
    public void Discard(FileRecord file, long offset, long length)
    {
        CheckWritable(file);
        long end = Math.Min(offset + length, file.Length),
            first = FileRecord.UnitsOf(offset),
            last = end >> DirectoryFormat.UnitShift;
        bool frees;
        lock (calls.Gate)
            frees = file.Runs.HasWithin(first, last);
        if (!frees)
        {
            Clear(file, offset, end - offset, own: false);
            return;
        }
        // Its runs may become another file's: nobody may be on the way to them.
        Take(file);
        try
        {
            Clear(file, offset, end - offset);
            FileRun[] runs = [];
            Change(file, () => runs = file.Runs.TakeOff(first, last));
            lock (calls.Gate)
                file.Directory.Table.GiveRuns(runs);
        }
        finally
        {
            GiveBack(file);
        }
    }

    /// <summary>False: there is no such file.</summary>
    public bool Delete(RemoteDirectory directory, string name)
    {
        FileRecord? file;
        lock (calls.Gate)
            file = directory.Table.Find(name);
        if (file is null)
            return false;
        Take(file);
        try
        {
            lock (calls.Gate)
            {
                if (file.State == FileState.Deleted)
                    return false;
                directory.Table.Delete(file);
            }
            Commit(file, file.Stored);
        }
        finally
        {
            GiveBack(file);
        }
        Finish(file);
        return true;
    }

    /// <summary>Makes the table longer.</summary>
    public void Lengthen(RemoteDirectory directory)
    {
        FileTable table = directory.Table;
        long version;
        lock (calls.Gate)
        {
            if (!table.Lengthen())
                throw new CallException(
                    RumError.OutOfMemory,
                    $"the directory '{directory.Name}' is full: it has {table.Count:N0} files. "
                        + "Delete some, or use another directory."
                );
            table.WriteHeader();
            version = table.Header.Changed;
        }
        _ = calls.Do(FileAction.Commit, directory.Pages, page: table.Header, version: version).Result;
    }

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    // What a write that failed left beyond the length is to go, too.
    private static bool IsTidy(FileRecord file) =>
        file.Reach == FileRecord.PageEnd(file.Length)
        && file.Touched <= file.Reach
        && file.Directory.Table.LengthOf(file) == file.Length;

    private void Tidy(FileRecord file)
    {
        Take(file);
        try
        {
            if (file.Touched > FileRecord.PageEnd(file.Length))
                Clear(file, FileRecord.PageEnd(file.Length), file.Touched - FileRecord.PageEnd(file.Length));
            Change(file, () => file.Touched = file.Reach = FileRecord.PageEnd(file.Length));
        }
        finally
        {
            GiveBack(file);
        }
    }

    /// <summary>Drops what a file has beyond its length.</summary>
    private void Cut(FileRecord file)
    {
        Clear(file, file.Length, Math.Max(file.Reach, file.Touched) - file.Length);
        FileRun[] runs = [];
        Change(file, () =>
        {
            runs = file.Runs.TakeOff(FileRecord.UnitsOf(file.Length), long.MaxValue);
            (file.State, file.Touched, file.Reach) = (
                FileState.File,
                FileRecord.PageEnd(file.Length),
                FileRecord.PageEnd(file.Length)
            );
        });
        lock (calls.Gate)
            file.Directory.Table.GiveRuns(runs);
    }

    /// <summary>Drops the pages of a deleted file; then its place is free.</summary>
    private void Remove(FileRecord file)
    {
        Clear(file, 0, Math.Max(file.Reach, file.Touched));
        long version;
        lock (calls.Gate)
            version = file.Directory.Table.Clear(file);
        Commit(file, version);
        lock (calls.Gate)
            file.Directory.Table.Forget(file);
    }

    /// <summary>Makes a range zeros: parts of pages by writing them, where there is anything.</summary>
    private void Clear(FileRecord file, long offset, long length, bool own = true)
    {
        if (length <= 0)
            return;
        long end = offset + length,
            first = Math.Min(FileRecord.PageEnd(offset), end),
            last = Math.Max(end & -Layout.PageSize, first);
        byte* zeros = stackalloc byte[Layout.PageSize];
        new Span<byte>(zeros, Layout.PageSize).Clear();
        if (first > offset && HasPage(file, offset))
            _ = calls.Do(FileAction.Write, file, offset, first - offset, zeros, own: own).Result;
        if (last > first)
            _ = calls.Do(FileAction.Drop, file, first, last - first, own: own).Result;
        if (end > last && HasPage(file, last))
            _ = calls.Do(FileAction.Write, file, last, end - last, zeros, own: own).Result;
    }

    private bool HasPage(FileRecord file, long offset)
    {
        lock (calls.Gate)
            return file.PageOf(offset, out _) >= 0;
    }

    private void Change(FileRecord file, Action change)
    {
        long version;
        lock (calls.Gate)
        {
            change();
            version = file.Version = file.Directory.Table.Store(file);
        }
        Commit(file, version);
    }

    private void Commit(FileRecord file, long version) =>
        _ = calls.Do(FileAction.Commit, file, page: file.Directory.Table.PageOf(file), version: version).Result;

    private void Take(FileRecord file)
    {
        CheckWritable(file);
        _ = calls.Do(FileAction.Take, file).Result;
    }

    private static void CheckWritable(FileRecord file)
    {
        if (!file.Directory.Writable)
            throw new CallException(RumError.ReadOnly, $"the directory '{file.Directory.Name}' is open read-only.");
    }

    private void GiveBack(FileRecord file)
    {
        lock (calls.Gate)
            file.Taken = false;
        calls.LookAgain();
    }
}
