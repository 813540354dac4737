using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Memory;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

// As a directory is opened.
internal sealed unsafe partial class DirectoryChanges
{
    /// <summary>
    /// Reads a directory's table; a writer takes it over from the one before, and finishes what that left half done.
    /// </summary>
    public void Load(RemoteDirectory directory, bool fresh)
    {
        FileTable table = directory.Table;
        if (directory.Writable && !fresh)
            _ = calls
                .Do(
                    FileAction.TakeOver,
                    directory.Pages,
                    length: (long)directory.Units << (DirectoryFormat.UnitShift - Layout.PageShift)
                )
                .Result;
        byte[] images = Read(directory, out int pages);
        if (!directory.Writable)
        {
            lock (calls.Gate)
                table.Renew(MemoryMarshal.Cast<byte, FileEntry>(images));
            return;
        }
        table.Lengthen(pages);
        for (int i = 0; i < pages; i++)
            if (table.Load(i, images.AsSpan(i << Layout.PageShift, Layout.PageSize)) is { } wrong)
                throw Unreadable(directory, wrong);
        if (pages == 0)
            Lengthen(directory);
        foreach (FileRecord file in table.Unfinished)
            Finish(file);
        table.Unfinished.Clear();
    }

    /// <summary>For readers: files as they are now. What a writer knows is so.</summary>
    public void Refresh(RemoteDirectory directory)
    {
        if (!directory.Writable)
            Load(directory, fresh: false);
    }

    private byte[] Read(RemoteDirectory directory, out int pages)
    {
        using var memory = new NativeRegion(DirectoryFormat.TablePagesStep * Layout.PageSize);
        _ = calls.Do(FileAction.Read, directory.Pages, 0, Layout.PageSize, memory.Start).Result;
        if (FileTable.Check(new ReadOnlySpan<byte>(memory.Start, Layout.PageSize), out pages) is { } wrong)
            throw Unreadable(directory, wrong);
        byte[] images = new byte[pages << Layout.PageShift];
        for (int first = 0; first < pages; first += DirectoryFormat.TablePagesStep)
        {
            int bytes = Math.Min(DirectoryFormat.TablePagesStep, pages - first) << Layout.PageShift;
            _ = calls
                .Do(FileAction.Read, directory.Pages, (first + 1L) << Layout.PageShift, bytes, memory.Start)
                .Result;
            new ReadOnlySpan<byte>(memory.Start, bytes).CopyTo(images.AsSpan(first << Layout.PageShift));
        }
        return images;
    }

    private static CallException Unreadable(RemoteDirectory directory, string why) =>
        new(RumError.Incompatible, $"cannot read the directory '{directory.Name}': {why}.");

    /// <summary>
    /// Finishes what a writer before left half done. What can't be, because pages are lost, is left: such pages can't
    /// be used again.
    /// </summary>
    public void Finish(FileRecord file)
    {
        try
        {
            if (file.State == FileState.Deleted)
                Remove(file);
            else if (file.State == FileState.Cut)
                Cut(file);
            else
                Measure(file);
        }
        catch (CallException lost) when (lost.Error == RumError.ShardLost) { }
    }

    /// <summary>
    /// A writer ended without a word: a file is as long as it said last, or up to the last byte behind that isn't zero.
    /// </summary>
    private void Measure(FileRecord file)
    {
        const int Chunk = 64 * Layout.PageSize;
        using var memory = new NativeRegion(Chunk);
        long length = file.Length;
        for (long end = FileRecord.PageEnd(file.Reach); end > length; )
        {
            long start = Math.Max(end - Chunk, length & -Layout.PageSize);
            _ = calls.Do(FileAction.Read, file, start, end - start, memory.Start, own: true).Result;
            int last = new ReadOnlySpan<byte>(memory.Start, (int)(end - start)).LastIndexOfAnyExcept((byte)0);
            if (last >= 0)
                length = Math.Max(length, start + last + 1);
            if (last >= 0)
                break;
            end = start;
        }
        Change(file, () =>
            (file.Length, file.Reach, file.Touched) = (length, FileRecord.PageEnd(length), FileRecord.PageEnd(length))
        );
    }
}
