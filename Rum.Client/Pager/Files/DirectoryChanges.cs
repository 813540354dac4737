using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// What changes files other than by writing or naming them: flushed, cut, removed. Each is decided by one write of a
/// page of the table; what has to follow is done by the next writer's opening where this one doesn't come to it. Any
/// thread, which it blocks.
/// </summary>
internal sealed unsafe partial class DirectoryChanges(IFileCalls calls)
{
    /// <summary>So many openings less. The last one leaves the entry as it should be found, or removes it.</summary>
    public void Close(FileRecord file, long openings = 1)
    {
        lock (calls.Gate)
        {
            if ((file.Opens -= openings) > 0 || file.Directory.Closed || !file.Directory.Writable || file.IsTable)
                return;
        }
        if (!RemoveIfUnused(file, evenIfOpen: false))
            Tidy(file);
    }

    /// <summary>The length of what was written before the call is on the silos, too, and its stamps if asked.</summary>
    public void Flush(FileRecord file, bool withStamps = false)
    {
        long version;
        lock (calls.Gate)
        {
            if (!file.Directory.Writable || file.State == FileState.Deleted)
                return;
            FileTable table = file.Directory.Table;
            version =
                table.LengthOf(file) != file.Length || (withStamps && file.HasNewStamps) || WasRefused(file)
                    ? table.Store(file)
                    : file.Stored;
        }
        Commit(file, version);
    }

    /// <summary>
    /// Stores all of a file's entry, so that the next writer need not look for its end. What a write that failed has
    /// left beyond the length goes.
    /// </summary>
    public void Tidy(FileRecord file)
    {
        lock (calls.Gate)
        {
            if (file.State == FileState.Deleted || IsTidy(file))
                return;
        }
        Take(file);
        try
        {
            if (file.State == FileState.Deleted)
                return;
            if (file.Touched > FileRecord.PageEnd(file.Length))
                Clear(file, file.Length, file.Touched - file.Length);
            Change(file, () => file.Touched = file.Reach = FileRecord.PageEnd(file.Length));
        }
        finally
        {
            GiveBack(file);
        }
    }

    /// <summary>Sets some of a file's mode, owner and times.</summary>
    public void Set(FileRecord file, FileChanges what, in FileFacts to)
    {
        CheckWritable(file);
        lock (calls.Gate)
        {
            file.Stamp(contents: false);
            if (what.HasFlag(FileChanges.Mode))
                file.Mode = (file.Mode & FileModes.KindMask) | (to.Mode & FileModes.PermissionMask);
            FileStamps stamps = file.Stamps;
            stamps.User = what.HasFlag(FileChanges.User) ? to.Stamps.User : stamps.User;
            stamps.Group = what.HasFlag(FileChanges.Group) ? to.Stamps.Group : stamps.Group;
            stamps.ModifiedNs = what.HasFlag(FileChanges.Modified) ? to.Stamps.ModifiedNs : stamps.ModifiedNs;
            stamps.AccessedNs = what.HasFlag(FileChanges.Accessed) ? to.Stamps.AccessedNs : stamps.AccessedNs;
            // A lazy change stands for one that was made at the time that it sets.
            stamps.ChangedNs = what.HasFlag(FileChanges.Lazily) ? to.Stamps.ChangedNs : stamps.ChangedNs;
            file.Stamps = stamps;
        }
        if (!what.HasFlag(FileChanges.Lazily))
            Store(file);
    }

    /// <summary>Puts a file's entry on the silos.</summary>
    public void Store(FileRecord file)
    {
        long version;
        lock (calls.Gate)
            version = file.Directory.Table.Store(file);
        Commit(file, version);
    }

    /// <summary>Puts the page that had a file's entry on the silos, as it is now.</summary>
    public void Rewrite(FileRecord file)
    {
        long version;
        lock (calls.Gate)
            version = file.Directory.Table.PageOf(file).Change();
        Commit(file, version);
    }

    /// <summary>Removes an entry that no name leads to, unless it is open. False: it stays.</summary>
    public bool RemoveIfUnused(FileRecord file, bool evenIfOpen)
    {
        bool IsUnused()
        {
            lock (calls.Gate)
                return file is { State: not FileState.Deleted, Folder: null, Links: 0 }
                    && (evenIfOpen || file.Opens <= 0);
        }
        if (!IsUnused())
            return false;
        Take(file);
        try
        {
            if (!IsUnused())
                return false;
            // Readers must learn of it before they find zeros.
            Change(file, () => file.State = FileState.Deleted);
        }
        finally
        {
            GiveBack(file);
        }
        Finish(file);
        return true;
    }

    /// <summary>Makes a file longer, by zeros, or shorter.</summary>
    public void SetLength(FileRecord file, long length)
    {
        Take(file);
        try
        {
            RequireLive(file);
            lock (calls.Gate)
                file.Stamp(contents: true);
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
            first = Layout.PagesFor(offset),
            last = end >> Layout.PageShift;
        bool frees;
        lock (calls.Gate)
        {
            frees = file.State != FileState.Deleted && file.Runs.HasWithin(first, last);
            file.Stamp(contents: true);
        }
        if (!frees)
        {
            Clear(file, offset, end - offset, own: false);
            return;
        }
        // Its runs may become another file's: nobody may be on the way to them.
        Take(file);
        try
        {
            RequireLive(file);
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

    /// <summary>Makes the table longer. One thread at a time.</summary>
    public void Lengthen(RemoteDirectory directory)
    {
        FileTable table = directory.Table;
        int pages;
        lock (calls.Gate)
            pages = table.PlanLonger();
        if (pages == 0)
            throw new CallException(
                RumError.OutOfMemory,
                $"{directory.Title} is full: it has {table.Count:N0} files. Delete some, or use another directory."
            );
        _ = calls.Do(FileAction.Reserve, directory.Pages, (long)pages << Layout.PageShift, Layout.PageSize).Result;
        lock (calls.Gate)
            table.WriteHeader(pages);
        Store(table.Tree.Root);
        lock (calls.Gate)
            table.Lengthen(pages);
    }

    public static void CheckWritable(FileRecord file)
    {
        if (!file.Directory.Writable)
            throw new CallException(RumError.ReadOnly, $"the directory '{file.Directory.Name}' is open read-only.");
    }

    // The slot and the runs of a deleted file may be another's by now.
    private static void RequireLive(FileRecord file)
    {
        if (file.State == FileState.Deleted)
            throw new CallException(RumError.NotFound, file.Directory.Describe(PageStatus.Gone, file, 0));
    }

    private static bool IsTidy(FileRecord file) =>
        file.Reach == FileRecord.PageEnd(file.Length)
        && file.Touched <= file.Reach
        && file.Directory.Table.LengthOf(file) == file.Length
        && !file.HasNewStamps
        && file.Directory.Table.PageOf(file).Written >= file.Stored;

    private static bool WasRefused(FileRecord file) =>
        file.Directory.Table.PageOf(file) is var page && page.Refused >= file.Stored && page.Written < file.Stored;

    /// <summary>Drops what a file has beyond its length.</summary>
    private void Cut(FileRecord file)
    {
        Clear(file, file.Length, Math.Max(file.Reach, file.Touched) - file.Length);
        FileRun[] runs = [];
        Change(file, () =>
        {
            runs = file.Runs.TakeOff(Layout.PagesFor(file.Length), long.MaxValue);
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

    private void GiveBack(FileRecord file)
    {
        lock (calls.Gate)
            file.Taken = false;
        calls.LookAgain();
    }
}
