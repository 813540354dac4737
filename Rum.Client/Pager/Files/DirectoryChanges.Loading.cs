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
        byte[] images = Read(directory);
        if (!directory.Writable)
        {
            lock (calls.Gate)
                table.Renew(images);
            return;
        }
        List<FileRecord> changed = [],
            unfinished = [];
        if (table.Load(images, changed, unfinished) is { } wrong)
            throw Unreadable(directory, wrong);
        if (images.Length == Layout.PageSize)
            Lengthen(directory);
        changed.ForEach(Store);
        unfinished.ForEach(Finish);
    }

    /// <summary>For readers: files as they are now. What a writer knows is so.</summary>
    public void Refresh(RemoteDirectory directory)
    {
        if (directory.MayChange)
            Load(directory, fresh: false);
    }

    /// <summary>Whether a segment holds a directory, and not other bytes.</summary>
    public bool HasTable(RemoteDirectory directory) => FileTable.IsHeader(Read(directory, pages: 1));

    private byte[] Read(RemoteDirectory directory)
    {
        byte[] header = Read(directory, pages: 1);
        int pages;
        lock (calls.Gate)
        {
            if (directory.Table.Locate(header, out pages) is { } wrong)
                throw Unreadable(directory, wrong);
        }
        return pages == 0 ? header : Read(directory, pages + 1);
    }

    private byte[] Read(RemoteDirectory directory, int pages)
    {
        byte[] images = new byte[pages << Layout.PageShift];
        fixed (byte* to = images)
            _ = calls.Do(FileAction.Read, directory.Pages, 0, images.Length, to, own: true).Result;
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
