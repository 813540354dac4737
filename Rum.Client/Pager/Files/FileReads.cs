using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Files;

/// <summary>
/// Reads of files. Readers know of a file what its entry said when they looked last. Its writer may have deleted it
/// since, and given its pages to another one: so each read is followed by a look at the entry, and counts if that is
/// still the same.
/// </summary>
internal sealed unsafe class FileReads(FileRequestTable requests, IPageChannel channel, PageBuffers buffers)
{
    // A longer one would keep others from the gate.
    private const long DirectBytesMax = 16 * Layout.PageSize;

    private readonly byte* _scratch = buffers.TryTake(out byte* spare) ? spare : null;

    /// <summary>
    /// Reads a range now. False: it must be begun as an operation; what the buffer holds then is of no use.
    /// </summary>
    public bool TryReadDirectly(FileRecord file, long offset, byte* to, long length, out long bytes)
    {
        bytes = Math.Clamp(file.Length - offset, 0, length);
        if (
            bytes > DirectBytesMax
            || (file.IsTable && !file.Directory.IsVolume)
            || file.Taken
            || file.State == FileState.Deleted
            || file.Directory.Closed
            || file.Directory.IsRevoked
        )
            return false;
        for (long done = 0; done < bytes; )
        {
            long page = file.PageOf(offset + done, out long together);
            int skip = (int)((offset + done) & (Layout.PageSize - 1));
            int part = (int)Math.Min(Math.Min(together, Layout.PageSize - skip), bytes - done);
            byte* at = to + done;
            PageStatus status =
                page < 0 ? PageStatus.Zero : channel.ReadNow(file.Directory.Handle, page, skip, part, at);
            if (status == PageStatus.Zero)
                new Span<byte>(at, part).Clear();
            else if (status != PageStatus.Ok)
                return false;
            done += part;
        }
        if (!file.Directory.MayChange)
            return true;
        PageStatus looked = channel.ReadNow(
            file.Directory.Handle,
            file.Directory.Table.PlaceOf(file),
            0,
            Layout.PageSize,
            _scratch
        );
        return looked == PageStatus.Ok
            && Renew(file, new Span<byte>(_scratch, Layout.PageSize))
            && Math.Clamp(file.Length - offset, 0, length) == bytes;
    }

    public FileTurn Begin(FileOperation operation, long page, ref long bytes)
    {
        byte* to = operation.Buffer + operation.Next;
        if (page < 0)
        {
            bytes = Math.Min(bytes, OperationScheduler.PagesPerTurn << Layout.PageShift);
            new Span<byte>(to, (int)bytes).Clear();
            return FileTurn.Begun;
        }
        int skip = FileRequestTable.PartOf(operation, ref bytes, PageClient.ReadPagesMax, out int count);
        int index = requests.Take(operation, FileStep.Read, operation.File.Directory, page, count);
        if (index < 0)
            return FileTurn.NoRoom;
        ref FileRequest request = ref requests[index];
        request.Buffer = to;
        bool whole = bytes >= Layout.PageSize;
        if (!whole)
            (request.PartStart, request.PartBytes) = ((ushort)skip, (ushort)bytes);
        return channel.TryRead(request.Directory!.Handle, page, count, (ulong)index, whole ? to : null)
            ? FileTurn.Begun
            : requests.TakeBack(index);
    }

    public static void Fill(ref FileRequest request, ref PageCompletion completion)
    {
        int bytes = request.PartBytes == 0 ? Layout.PageSize : request.PartBytes;
        byte* to = request.Buffer + ((completion.Page - request.Page) << Layout.PageShift);
        if (completion.Image == null)
            new Span<byte>(to, bytes).Clear();
        else if (completion.Image != to)
            Buffer.MemoryCopy(completion.Image + request.PartStart, to, bytes, bytes);
    }

    public FileTurn BeginLook(FileOperation operation)
    {
        FileRecord file = operation.File;
        if (!buffers.TryTake(out byte* buffer))
            return FileTurn.NoRoom;
        long page = file.Directory.Table.PlaceOf(file);
        int index = requests.Take(operation, FileStep.Look, file.Directory, page, 1);
        if (index < 0)
        {
            buffers.Give(buffer);
            return FileTurn.NoRoom;
        }
        requests[index].Own = buffer;
        if (!channel.TryRead(file.Directory.Handle, page, 1, (ulong)index, buffer))
            return requests.TakeBack(index);
        operation.Looks = false;
        return FileTurn.Begun;
    }

    /// <summary>Whether what was read is the file's; else it is read again, or the file is gone.</summary>
    public static void Judge(FileOperation operation, Span<byte> image)
    {
        FileRecord file = operation.File;
        bool same = Renew(file, image);
        if (file.State == FileState.Deleted)
            operation.Fail(PageStatus.Gone, 0);
        else if (!same || Math.Clamp(file.Length - operation.Offset, 0, operation.Asked) != operation.Length)
            (operation.Next, operation.Prepared, operation.Looks) = (0, false, true);
    }

    /// <summary>Takes over what an entry says now; true: its pages are where they were.</summary>
    private static bool Renew(FileRecord file, Span<byte> image)
    {
        ref readonly FileEntry entry = ref FileTable.EntryIn(image, file.Slot);
        if (entry.State is FileState.Free or FileState.Deleted || entry.Created != file.Created)
        {
            file.State = FileState.Deleted;
            return false;
        }
        file.Length = entry.Length;
        FileRunSlots runs = entry.Runs;
        if (((ReadOnlySpan<FileRun>)runs).SequenceEqual(file.Runs.Slots))
            return true;
        file.Runs = new FileRuns(runs);
        return false;
    }
}
