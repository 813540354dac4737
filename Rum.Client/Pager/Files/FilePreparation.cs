using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Files;

/// <summary>
/// What must be so before the first page of an operation goes: the file is to be had, and its room is in the table on
/// the silos.
/// </summary>
internal sealed unsafe class FilePreparation(
    FileRequestTable requests,
    IPageChannel channel,
    PageBuffers buffers,
    Action grow,
    FileDefect defect
)
{
    public FileTurn Prepare(FileOperation operation)
    {
        FileRecord file = operation.File;
        switch (operation.Action)
        {
            case FileAction.TakeOver:
                return BeginTakeOver(operation);
            case FileAction.Commit:
                operation.Prepared = true;
                return FileTurn.Begun;
            case FileAction.Reserve:
                Require(operation, file.UnitsFor(operation.Offset, operation.Offset + operation.Length));
                (operation.Page, operation.Next, operation.Prepared) = (
                    file.Directory.Table.Header,
                    operation.Length,
                    true
                );
                return FileTurn.Begun;
            case FileAction.Take:
                return Take(operation, file);
        }
        if (file.Taken && !operation.Own)
            return FileTurn.Later;
        if (file.Directory.Closed || (file.State == FileState.Deleted && !operation.Own))
        {
            operation.Fail(PageStatus.Gone, 0);
            return FileTurn.Begun;
        }
        if (operation.Action == FileAction.Write && !file.IsTable && !MakeRoom(operation, file))
            return FileTurn.Begun;
        if (operation.Action == FileAction.Read && !operation.Own)
        {
            operation.Length = Math.Clamp(file.Length - operation.Offset, 0, operation.Asked);
            operation.Looks = file.Directory.MayChange;
        }
        if (!operation.Counted)
            file.Active++;
        operation.Counted = operation.Prepared = true;
        return FileTurn.Begun;
    }

    /// <summary>
    /// Nobody else begins anything on the file from now on; it is there for the caller when what is under way has
    /// ended.
    /// </summary>
    private static FileTurn Take(FileOperation operation, FileRecord file)
    {
        if (!operation.Own)
        {
            if (file.Taken)
                return FileTurn.Later;
            file.Taken = operation.Own = true;
        }
        if (file.Active > 0)
            return FileTurn.Later;
        operation.Prepared = true;
        return FileTurn.Begun;
    }

    /// <summary>
    /// Sees to it that the runs which a write goes to are the file's, and on the silos as such before the write is:
    /// else, after a crash, they would be free and hold something.
    /// </summary>
    private static bool MakeRoom(FileOperation operation, FileRecord file)
    {
        FileTable table = file.Directory.Table;
        TablePage page = table.PageOf(file);
        long end = operation.Offset + operation.Length;
        if (operation.Length == 0)
            return true;
        if (!table.TryTakeRuns(file, operation.Offset, end, out bool changed))
        {
            operation.Fail(PageStatus.OutOfMemory, -1);
            return false;
        }
        if (!operation.Own)
            file.Stamp(contents: true);
        // A reach beyond the stored length's page tells the next writer to look for the true length.
        long stored = FileRecord.PageEnd(table.LengthOf(file));
        if (end > file.Reach || (end > table.LengthOf(file) && file.Reach <= stored))
            (file.Reach, changed) = (FileRecord.ReachFor(Math.Max(end, stored + 1)), true);
        if (changed)
            file.Version = table.Store(file);
        else if (page.Written < file.Version && page.Refused >= file.Version)
            file.Version = page.Change();
        (operation.Page, operation.Version) = (page, file.Version);
        Require(operation, file.UnitsFor(operation.Offset, end));
        return true;
    }

    private static void Require(FileOperation operation, uint units)
    {
        operation.Units = units;
        // It is asked for once more: there may be room now.
        if (units > operation.File.Directory.Units)
            operation.File.Directory.Refusal = null;
    }

    /// <summary>Whether what it needs is on the silos, and the segment large enough.</summary>
    public FileTurn Committed(FileOperation operation, TablePage page)
    {
        RemoteDirectory directory = operation.File.Directory;
        if (operation.Units > 0)
            Place(operation, operation.File);
        if (operation.Units > directory.Units)
        {
            if (directory.Refusal is not null)
            {
                operation.Fail(PageStatus.OutOfMemory, -1);
                return FileTurn.Begun;
            }
            if (directory.Wanted < operation.Units)
            {
                directory.Wanted = operation.Units;
                grow();
            }
            return FileTurn.Later;
        }
        if (
            page.Written >= operation.Version
            || (defect == FileDefect.PagesBeforeEntry && operation.Action == FileAction.Write)
        )
        {
            operation.Page = null;
            return FileTurn.Begun;
        }
        if (page.Refused >= operation.Version)
        {
            operation.Fail(page.Error, page.Page);
            return FileTurn.Begun;
        }
        return page.UnderWay != 0 || TryWriteTable(directory, page) ? FileTurn.Later : FileTurn.NoRoom;
    }

    private static void Place(FileOperation write, FileRecord file)
    {
        if (write.Units > file.Directory.Units && file.Directory.Refusal is not null)
        {
            file.Directory.Table.Lower(file, write.Offset, write.Offset + write.Length);
            write.Units = file.UnitsFor(write.Offset, write.Offset + write.Length);
        }
        // This write or another may have moved its runs.
        write.Version = Math.Max(write.Version, file.MovedIn);
    }

    private bool TryWriteTable(RemoteDirectory directory, TablePage page)
    {
        if (!buffers.TryTake(out byte* buffer))
            return false;
        int index = requests.Take(null, FileStep.Table, directory, page.Page, 1);
        if (index < 0)
        {
            buffers.Give(buffer);
            return false;
        }
        ref FileRequest request = ref requests[index];
        request.Own = buffer;
        request.Table = page;
        page.Image.CopyTo(new Span<byte>(buffer, Layout.PageSize));
        if (!channel.TryWrite(directory.Handle, page.Page, buffer, (ulong)index))
        {
            requests.TakeBack(index);
            return false;
        }
        page.Begin();
        return true;
    }

    private FileTurn BeginTakeOver(FileOperation operation)
    {
        RemoteDirectory directory = operation.File.Directory;
        int index = requests.Take(operation, FileStep.TakeOver, directory, 0, 1);
        if (index < 0)
            return FileTurn.NoRoom;
        if (!channel.TryTakeOver(directory.Handle, operation.Length, (ulong)index))
            return requests.TakeBack(index);
        operation.Prepared = true;
        operation.Next = operation.Length;
        return FileTurn.Begun;
    }
}
