using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Files;

/// <summary>Writes and drops of pages, of which only one at a time is under way for a page.</summary>
internal sealed unsafe class FileWrites(
    FileRequestTable requests,
    IPageChannel channel,
    PageBuffers buffers,
    FileDefect defect
)
{
    // One more: a page is locked before it is known whether a request is free.
    private readonly PageLocks _locks = new(channel.Capacity + 1);
    private readonly FileTails _tails = new(buffers);
    private int _drops;

    public FileTurn Begin(FileOperation operation, long page, ref long bytes)
    {
        FileRecord file = operation.File;
        byte* from = operation.Buffer + operation.Next;
        int skip = FileRequestTable.PartOf(
            operation,
            ref bytes,
            channel.PagesPerWrite(file.Directory.Handle, page),
            out int count
        );
        bool whole = bytes >= Layout.PageSize;
        if (count > 1)
            count = Together(file.Directory, page, from, count);
        if (_drops > 0 && requests.IsUnderWay(file.Directory, page, count, drops: true))
            return FileTurn.PageLater;
        count = Lock(file.Directory, page, count);
        if (count == 0)
            return FileTurn.PageLater;
        if (whole)
            bytes = (long)count << Layout.PageShift;
        int index = requests.Take(operation, FileStep.Write, file.Directory, page, 1);
        if (index >= 0)
        {
            ref FileRequest request = ref requests[index];
            request.Buffer = from;
            request.Pages = count;
            long start = operation.Offset + operation.Next - skip;
            if (!whole)
                (request.PartStart, request.PartBytes) = ((ushort)skip, (ushort)bytes);
            if (whole ? BeginWhole(index, file) : BeginPart(index, file, isNew: start >= file.Touched))
            {
                file.Touched = Math.Max(file.Touched, start + ((long)count << Layout.PageShift));
                return FileTurn.Begun;
            }
            requests.TakeBack(index);
        }
        Unlock(file.Directory, page, count);
        return FileTurn.NoRoom;
    }

    public FileTurn BeginDrop(FileOperation operation, long page, ref long bytes)
    {
        if (page < 0 || defect == FileDefect.DropsNothing)
            return FileTurn.Begun;
        int count = (int)(bytes >> Layout.PageShift);
        RemoteDirectory directory = operation.File.Directory;
        _tails.Forget(operation.File);
        if (_locks.Count > 0 && requests.IsUnderWay(directory, page, count, drops: false))
            return FileTurn.PageLater;
        int index = requests.Take(operation, FileStep.Drop, directory, page, 1);
        if (index < 0)
            return FileTurn.NoRoom;
        requests[index].Pages = count;
        bool begun =
            operation.Action == FileAction.Clone
                ? channel.TryClone(directory.Handle, directory.Source, page, count, (ulong)index)
                : channel.TryTrim(directory.Handle, page, count, (ulong)index);
        if (!begun)
            return requests.TakeBack(index);
        _drops++;
        return FileTurn.Begun;
    }

    public bool WritePart(int index)
    {
        ref FileRequest request = ref requests[index];
        Buffer.MemoryCopy(request.Buffer, request.Own + request.PartStart, request.PartBytes, request.PartBytes);
        return Write(index, request.Own);
    }

    /// <summary>A write has ended. A page that was written in part is kept for the next such write.</summary>
    public void EndWrite(ref FileRequest request, bool good)
    {
        Unlock(request.Directory!, request.Page, request.Pages);
        if (good && request.Own != null)
        {
            _tails.Keep(request.Operation!.File, request.Page, request.Own);
            request.Own = null;
        }
    }

    public void EndDrop() => _drops--;

    /// <summary>
    /// How many pages go in one write: those of zeros go alone, since they need no room at the silos.
    /// </summary>
    private static int Together(RemoteDirectory directory, long page, byte* images, int count)
    {
        int pages = 0;
        while (pages < count && !IsHole(directory, page + pages, images + ((long)pages << Layout.PageShift)))
            pages++;
        return Math.Max(1, pages);
    }

    // Most pages show in their first bytes that they are none.
    private static bool IsHole(RemoteDirectory directory, long page, byte* image) =>
        !new ReadOnlySpan<byte>(image, Layout.PageSize).ContainsAnyExcept((byte)0)
        && directory.StoresZeros?.Invoke(page) != true;

    private int Lock(RemoteDirectory directory, long page, int count) =>
        defect == FileDefect.WritesSideBySide ? count : _locks.Take(directory.Handle.Segment, page, count);

    private void Unlock(RemoteDirectory directory, long page, int count)
    {
        if (defect != FileDefect.WritesSideBySide)
            _locks.Give(directory.Handle.Segment, page, count);
    }

    private bool BeginWhole(int index, FileRecord file)
    {
        ref FileRequest request = ref requests[index];
        _tails.Forget(file, request.Page, request.Pages);
        return request.Pages > 1
            ? channel.TryWrite(request.Directory!.Handle, request.Page, request.Pages, request.Buffer, (ulong)index)
            : Write(index, request.Buffer);
    }

    /// <summary>
    /// The rest of the page must be known: it is new, or was written by the last such write, or has to be read.
    /// </summary>
    private bool BeginPart(int index, FileRecord file, bool isNew)
    {
        ref FileRequest request = ref requests[index];
        if (_tails.TryTake(file, request.Page, out request.Own))
            return WritePart(index);
        if (!buffers.TryTake(out request.Own))
            return false;
        if (isNew)
        {
            new Span<byte>(request.Own, Layout.PageSize).Clear();
            return WritePart(index);
        }
        request.Step = FileStep.ReadToWrite;
        return channel.TryRead(request.Directory!.Handle, request.Page, 1, (ulong)index, request.Own);
    }

    private bool Write(int index, byte* image)
    {
        ref FileRequest request = ref requests[index];
        request.Step = FileStep.Write;
        bool isHole = IsHole(request.Directory!, request.Page, image);
        return channel.TryWrite(request.Directory!.Handle, request.Page, isHole ? null : image, (ulong)index);
    }
}
