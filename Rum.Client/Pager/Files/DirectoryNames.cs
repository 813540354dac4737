using System.Text;
using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// Creates, renames and removes names. A directory has one such change at a time, whose entries go to the silos one
/// after the other, so that every moment leaves a whole tree. Any thread, which it blocks.
/// </summary>
internal sealed class DirectoryNames(IFileCalls calls, DirectoryChanges changes, FileDefect defect = FileDefect.None)
{
    /// <summary>Opens the file of a name or path; null: there is none, and it was not to be created.</summary>
    public FileRecord? Open(RemoteDirectory directory, string path, bool create)
    {
        NameTree tree = directory.Table.Tree;
        changes.Refresh(directory);
        // A reader can miss a name that a rename has replaced while the table was read.
        if (directory.MayChange && Find(directory, path) is null)
            changes.Refresh(directory);
        if (OpenExisting() is var file && (file is not null || !create))
            return file;
        if (!directory.Writable)
            throw new CallException(
                RumError.ReadOnly,
                $"the directory '{directory.Name}' is open read-only, and has no file '{path}'."
            );
        using Lock.Scope turn = Begin(tree.Root);
        FileRecord? folder;
        string name;
        lock (calls.Gate)
            folder = tree.FolderOf(path, out name);
        return OpenExisting()
            ?? Create(folder ?? tree.Root, folder is null ? path : name, FileModes.Default, default, target: null);

        FileRecord? OpenExisting()
        {
            lock (calls.Gate)
                return Hold(Find(directory, path)?.File);
        }
    }

    /// <summary>Deletes a name or path. If it was its file's last, openings fail. False: there is none.</summary>
    public bool Delete(RemoteDirectory directory, string path)
    {
        FileRecord? entry;
        using (directory.Naming.EnterScope())
        {
            if ((entry = Find(directory, path)) is null)
                return false;
            using Lock.Scope turn = Begin(entry);
            Unlink(entry);
            Finish(directory);
        }
        Collect(entry, evenIfOpen: true);
        return true;
    }

    /// <summary>Opens an entry of a folder; null if there is none.</summary>
    public FileRecord? Lookup(FileRecord folder, string name)
    {
        lock (calls.Gate)
            return Hold(NameTree.Find(folder, name)?.File);
    }

    /// <summary>Creates and opens a file or folder. Without a name, it is removed when it is closed.</summary>
    public FileRecord Create(FileRecord folder, string? name, uint mode, FileStamps owner)
    {
        using Lock.Scope turn = Begin(folder);
        if (name is not null)
            FindReplaced(folder, name, mode, replaces: false);
        return Create(folder, name, mode, owner, target: null);
    }

    /// <summary>Gives an open file one more name, or its first.</summary>
    public void Link(FileRecord file, FileRecord folder, string name, bool replaces)
    {
        FileRecord? replaced;
        using (Begin(folder))
        {
            replaced = FindReplaced(folder, name, file.Mode, replaces);
            if (
                file.IsFolder
                || file.Directory != folder.Directory
                || (file.Folder is not null && replaced is not null)
            )
                throw new CallException(RumError.InvalidArgument, $"'{name}' cannot be a link to '{file.Path}'.");
            if (file.Folder is null)
                Move(file, folder, name, replaced);
            else
                Create(folder, name, FileEntry.Link, default, file);
        }
        Collect(replaced, evenIfOpen: false);
    }

    /// <summary>Removes a name. Its file stays while it is open or has others. A folder must be empty.</summary>
    public void Unlink(FileRecord folder, string name)
    {
        FileRecord entry;
        using (Begin(folder))
            Unlink(entry = RequireEmpty(Existing(folder, name)));
        Collect(entry, evenIfOpen: false);
    }

    /// <summary>Moves a name in one step. What it replaces is treated as by <c>Unlink</c>.</summary>
    public void Rename(FileRecord folder, string name, FileRecord to, string newName, bool replaces)
    {
        FileRecord? replaced;
        using (Begin(folder))
        {
            FileRecord entry = Existing(folder, name);
            if (replaces && NameTree.Find(to, newName)?.File == entry.File)
                return;
            replaced = FindReplaced(to, newName, entry.Mode, replaces);
            for (FileRecord? above = to; above is not null; above = above.Folder)
                if (above == entry || above.Directory != entry.Directory)
                    throw new CallException(RumError.InvalidArgument, $"'{entry.Path}' cannot move into '{to.Path}'.");
            Move(entry, to, newName, replaced);
        }
        Collect(replaced, evenIfOpen: false);
    }

    /// <summary>Stores a change of names that has timed out.</summary>
    public static void Settle(RemoteDirectory directory)
    {
        if (directory.NamingSteps.Count > 0)
            Begin(directory.Root).Dispose();
    }

    private FileRecord? Find(RemoteDirectory directory, string path)
    {
        lock (calls.Gate)
            return Regular(directory.Table.Tree.Find(path));
    }

    private static FileRecord? Hold(FileRecord? file)
    {
        file?.Opens += 1;
        return file;
    }

    private static FileRecord? Regular(FileRecord? entry) =>
        entry is null || (entry.File.Mode & FileModes.KindMask) == FileModes.Regular
            ? entry
            : throw new CallException(
                RumError.InvalidArgument,
                $"'{entry.Path}' in {entry.Directory.Title} is not a regular file; mount the directory, or use "
                    + "'rum file cp -r'."
            );

    private static FileRecord Existing(FileRecord folder, string name) =>
        NameTree.Find(folder, name)
        ?? throw new CallException(RumError.NotFound, $"{folder.Directory.Title} has no '{name}' in '{folder.Path}'.");

    private static FileRecord RequireEmpty(FileRecord entry) =>
        entry.Children is { Count: > 0 }
            ? throw new CallException(RumError.SegmentBusy, $"the folder '{entry.Path}' is not empty.")
            : entry;

    /// <summary>The entry that has a name which something with this mode is to get.</summary>
    private static FileRecord? FindReplaced(FileRecord folder, string name, uint mode, bool replaces)
    {
        if (!folder.IsFolder || folder.Links == 0)
            throw new CallException(RumError.NotFound, $"the folder for '{name}' does not exist.");
        if (name.Length == 0 || NameTree.Show(name) != name)
            throw new CallException(RumError.InvalidArgument, $"'{name}' cannot be the name of a file in a folder.");
        FileRecord? other = NameTree.Find(folder, name);
        if (other is null)
            return RequireStorable(name);
        return replaces && other.IsFolder == ((mode & FileModes.KindMask) == FileModes.Folder)
            ? RequireEmpty(other)
            : throw new CallException(RumError.AlreadyExists, $"'{other.Path}' exists in {folder.Directory.Title}.");
    }

    private static FileRecord? RequireStorable(string name) =>
        Encoding.UTF8.GetByteCount(name) is > FileName.BytesMax and int bytes
            ? throw new CallException(
                RumError.InvalidArgument,
                $"a file name must have 1 to {FileName.BytesMax} bytes, not {bytes}."
            )
            : null;

    /// <summary>Takes the directory's turn, and first finishes a change that has failed halfway.</summary>
    private static Lock.Scope Begin(FileRecord any)
    {
        DirectoryChanges.CheckWritable(any);
        Lock.Scope turn = any.Directory.Naming.EnterScope();
        try
        {
            Finish(any.Directory);
            return turn;
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    private static void Finish(RemoteDirectory directory)
    {
        for (; directory.NamingSteps.TryPeek(out Action? step); directory.NamingSteps.Dequeue())
            step();
    }

    // The tree has changed, so the caller must not be told that it has not. The next change or flush stores the rest.
    private static void FinishOrLeave(RemoteDirectory directory)
    {
        try
        {
            Finish(directory);
        }
        catch (CallException late) when (late.Error == RumError.Timeout) { }
    }

    private FileRecord Create(FileRecord folder, string? name, uint mode, FileStamps owner, FileRecord? target)
    {
        RequireStorable(name ?? "");
        FileTable table = folder.Directory.Table;
        if (table.IsFull)
            changes.Lengthen(folder.Directory);
        FileStamps stamps = FileStamps.At(FileStamps.NsOf(DateTime.UtcNow));
        FileRecord entry;
        lock (calls.Gate)
        {
            entry = table.Create(mode, stamps with { User = owner.User, Group = owner.Group });
            (entry.Folder, entry.Name, entry.Target) = (name is null ? null : folder, name ?? "", target);
        }
        try
        {
            changes.Store(entry);
        }
        catch (CallException failure)
        {
            lock (calls.Gate)
            {
                entry.State = FileState.Deleted;
                table.Clear(entry);
                table.Forget(entry);
            }
            // The silos may have the entry, unless they have refused it.
            if (failure.Error != RumError.OutOfMemory)
                folder.Directory.NamingSteps.Enqueue(() => changes.Rewrite(entry));
            throw;
        }
        lock (calls.Gate)
        {
            entry.Opens = target is null ? 1 : 0;
            if (name is null)
                return entry;
            NameTree.Attach(entry, folder, name);
            entry.File.Links++;
            target?.Stamp(contents: false);
            folder.Stamp(contents: true);
        }
        return entry;
    }

    private void Move(FileRecord entry, FileRecord folder, string name, FileRecord? replaced)
    {
        if (replaced is not null && defect == FileDefect.UnlinksBeforeRename)
            Unlink(replaced);
        lock (calls.Gate)
        {
            entry.Folder?.Stamp(contents: true);
            folder.Stamp(contents: true);
            entry.File.Stamp(contents: false);
            entry.Links += entry.Folder is null ? 1 : 0;
            entry.Generation = (byte)((replaced?.Generation ?? 0) + 1);
            NameTree.Hide(entry);
            NameTree.Attach(entry, folder, replaced is { Name.Length: > 0 } ? replaced.Name : name);
        }
        folder.Directory.NamingSteps.Enqueue(() => changes.Store(entry));
        if (replaced is { Folder: not null })
            folder.Directory.NamingSteps.Enqueue(Unnaming(replaced));
        FinishOrLeave(folder.Directory);
    }

    private void Unlink(FileRecord entry)
    {
        lock (calls.Gate)
        {
            NameTree.Hide(entry);
            entry.Folder!.Stamp(contents: true);
        }
        entry.Directory.NamingSteps.Enqueue(Unnaming(entry));
        FinishOrLeave(entry.Directory);
    }

    private Action Unnaming(FileRecord entry) =>
        () =>
        {
            lock (calls.Gate)
            {
                (entry.Folder, entry.Name) = (null, "");
                entry.File.Stamp(contents: false);
            }
            changes.Store(entry);
            lock (calls.Gate)
                entry.File.Links--;
        };

    // Dropping pages takes long, so the directory's turn is over by now.
    private void Collect(FileRecord? entry, bool evenIfOpen)
    {
        if (entry?.Target is not null)
            changes.RemoveIfUnused(entry, evenIfOpen);
        if (entry is not null)
            changes.RemoveIfUnused(entry.File, evenIfOpen);
    }
}
