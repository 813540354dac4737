using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Files;

// Takes in what the silos have.
internal sealed partial class FileTable
{
    private static readonly FileRun s_tableOfVersion1 = new(0, Layout.ExtentShift - Layout.PageShift, 0);

    public static bool IsHeader(ReadOnlySpan<byte> image) =>
        MemoryMarshal.Read<DirectoryHeader>(image).Magic == DirectoryFormat.Magic;

    /// <summary>
    /// Learns from a header where the table is, and how many <paramref name="pages"/> follow it. One of zeros is that
    /// of a directory that nobody wrote to. Returns what is wrong with it, or null.
    /// </summary>
    public string? Locate(ReadOnlySpan<byte> image, out int pages)
    {
        DirectoryHeader header = MemoryMarshal.Read<DirectoryHeader>(image);
        pages = (int)Math.Min(header.Pages, DirectoryFormat.TablePagesMax);
        if (header is { Magic: 0, Version: 0, Pages: 0 })
            return null;
        if (header.Magic != DirectoryFormat.Magic)
            return "its first page is not a directory header";
        if (header.Version is 0 or > DirectoryFormat.Version)
            return $"its format version is {header.Version}, and this program supports "
                + $"{DirectoryFormat.Version}. Upgrade the program";
        if (header.Version == 1)
            header.Runs[0] = s_tableOfVersion1;
        _directory.Pages.Runs = new FileRuns(header.Runs);
        return null;
    }

    /// <summary>
    /// For a writer: takes in the table, from its header on. Returns what is wrong with it, or null.
    /// <paramref name="changed"/> gets the entries that must be stored first, and <paramref name="unfinished"/> those
    /// that a writer before has left half done.
    /// </summary>
    public string? Load(ReadOnlySpan<byte> images, List<FileRecord> changed, List<FileRecord> unfinished)
    {
        int pages = (images.Length >> Layout.PageShift) - 1;
        Lengthen(pages);
        for (int index = 0; index <= pages; index++)
            images.Slice(index << Layout.PageShift, Layout.PageSize).CopyTo(_pages[index].Image);
        if (Read(images, changed) is { } wrong)
            return wrong;
        foreach (FileRecord file in _entries.Values.Prepend(_directory.Pages))
        {
            foreach (FileRun run in file.Runs.All)
                if (!_space.TryTakeAt(run.Place, run.Order))
                    return $"'{file.Name}' overlaps another file";
        }
        foreach (FileRecord file in _entries.Values)
        {
            _lastCreated = Math.Max(_lastCreated, file.Created);
            _free.Remove(file.Slot);
            if (file is { State: not FileState.Deleted, Folder: null, Links: 0 })
            {
                file.State = FileState.Deleted;
                changed.Add(file);
            }
            if (file.State != FileState.File || file.Reach > FileRecord.PageEnd(file.Length))
                unfinished.Add(file);
        }
        if (MemoryMarshal.Read<DirectoryHeader>(images).Version == 1)
        {
            WriteHeader(pages);
            changed.Insert(0, Tree.Root);
        }
        return null;
    }

    /// <summary>
    /// For a reader: takes over what the entries say now. Pages of different moments may be among them, so an entry
    /// that does not fit the others is left out.
    /// </summary>
    public void Renew(ReadOnlySpan<byte> images) => Read(images, []);

    private static void Take(FileRecord file, in FileEntry entry)
    {
        (file.State, file.Mode, file.Stamps) = (entry.State, entry.Mode, entry.Stamps);
        (file.Length, file.Reach, file.Touched) = (
            entry.Mode == FileEntry.Link ? 0 : entry.Length,
            entry.Reach,
            entry.Reach
        );
        (file.Name, file.Generation, file.Runs) = (entry.Name, entry.Generation, new FileRuns(entry.Runs));
        (file.Folder, file.Target) = (null, null);
    }

    private string? Read(ReadOnlySpan<byte> images, List<FileRecord> replaced)
    {
        string? wrong = null;
        ReadOnlySpan<FileEntry> entries = MemoryMarshal.Cast<byte, FileEntry>(images);
        if (
            entries[PerPage - 1] is { State: FileState.File } root
            && (root.Mode & FileModes.KindMask) == FileModes.Folder
        )
            (Tree.Root.Mode, Tree.Root.Stamps) = (root.Mode, root.Stamps);
        entries = entries[PerPage..];
        var known = _entries.Values.ToDictionary(static file => (file.Slot, file.Created));
        _entries.Clear();
        for (int slot = 0; slot < entries.Length; slot++)
        {
            ref readonly FileEntry entry = ref entries[slot];
            if (!entry.IsSound && entry.State != FileState.Free)
                wrong ??= $"entry {slot} is invalid";
            else if (entry.State != FileState.Free)
            {
                if (!known.Remove((slot, entry.Created), out FileRecord? file))
                    file = new()
                    {
                        Directory = _directory,
                        Slot = slot,
                        Created = entry.Created,
                    };
                Take(_entries[slot] = file, entry);
            }
        }
        foreach (FileRecord gone in known.Values)
            gone.State = FileState.Deleted;
        foreach (FileRecord file in Files.Where(static it => it.Name.Length > 0))
        {
            if (!TryConnect(file, entries[file.Slot]))
                wrong ??= $"the folder or the file of '{file.Name}' is missing";
        }
        replaced.AddRange(Tree.Build(_entries.Values));
        return wrong;
    }

    private bool TryConnect(FileRecord file, in FileEntry entry)
    {
        FileRecord? folder = entry.FolderSlot == FileRecord.RootSlot ? Tree.Root : Live(entry.FolderSlot);
        if (entry.Mode == FileEntry.Link)
        {
            if (Live(entry.Length) is not { IsFolder: false, Mode: not FileEntry.Link } target)
                return false;
            file.Target = target;
        }
        file.Folder = folder is { IsFolder: true } ? folder : null;
        return file.Folder is not null;
    }

    private FileRecord? Live(long slot) =>
        slot <= int.MaxValue && _entries.GetValueOrDefault((int)slot) is { State: not FileState.Deleted } file
            ? file
            : null;
}
