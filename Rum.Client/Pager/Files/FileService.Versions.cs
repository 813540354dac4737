using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

// Anonymous directories and published versions. Each opening is one of its own, and holds a directory or one file.
internal sealed unsafe partial class FileService
{
    /// <summary>A new anonymous directory, or a volume of so many bytes if they are not 0.</summary>
    public RemoteDirectory OpenAnonymous(string name, long bytes, int copies)
    {
        Result made =
            bytes == 0
                ? Allocate(UInt128.Zero, null, SegmentBytes, SegmentFlags.Sparse, copies)
                : Allocate(UInt128.Zero, null, bytes, SegmentFlags.None, copies);
        return Adopt(name, made, directory => Interpret(directory, bytes));
    }

    /// <summary>The version that is published under a name; null if its segment is an ordinary one.</summary>
    public RemoteDirectory? OpenVersion(string name, UInt128 key, SegmentTag? tag)
    {
        Result opened = _council.Execute(new Open(_council.Session, key, OpenMode.Read) { Tag = tag });
        if (opened is SegmentResult { Error: RumError.None } ordinary && (ordinary.Flags & VersionFlags.Published) == 0)
        {
            _council.Execute(new Close(_council.Session, ordinary.Segment));
            return null;
        }
        return Adopt(name, opened, it => Interpret(it, _changes.HasTable(it) ? 0 : ((SegmentResult)opened).Size));
    }

    /// <summary>An anonymous copy-on-write clone of a version. That of a volume gets so many bytes.</summary>
    public RemoteDirectory Clone(RemoteDirectory version, long bytes, int copies)
    {
        Result begun = _council.Execute(new BeginClone(_council.Session, version.Handle.Segment, UInt128.Zero));
        return Adopt(version.Name, begun, clone =>
        {
            SegmentId id = clone.Handle.Segment;
            long size = ((SegmentResult)begun).Size,
                end = FileRecord.PageEnd(size);
            clone.Source = version.Handle.Segment;
            // A silo serves no other request while it shares an extent.
            for (long at = 0; at < end; at += Layout.ExtentSize)
                _ = _driver.Do(FileAction.Clone, clone.Pages, at, Math.Min(Layout.ExtentSize, end - at)).Result;
            Checked(_council.Execute(new CommitClone(_council.Session, id, UInt128.Zero)));
            if (version.IsVolume && bytes != size)
                Resize(clone, bytes, isShorter: bytes < size);
            Interpret(clone, version.IsVolume ? bytes : 0);
            if (_council.ChangeCopies(id, copies) is { } refusal)
                Checked(refusal);
        });
    }

    private static Result Checked(Result result) =>
        result.Error == RumError.None ? result : throw new CallException(result.Error, result.Message);

    private void Interpret(RemoteDirectory directory, long bytesOfVolume)
    {
        if (bytesOfVolume == 0)
            _changes.Load(directory, fresh: true);
        else
            directory.BecomeVolume(bytesOfVolume);
    }

    private void Resize(RemoteDirectory volume, long bytes, bool isShorter)
    {
        // A program that maps the version can read all of its last page.
        if (isShorter)
        {
            volume.Pages.Touched = bytes;
            fixed (byte* zeros = new byte[Layout.PageSize])
                _ = _driver.Do(FileAction.Write, volume.Pages, bytes, -bytes & (Layout.PageSize - 1), zeros).Result;
        }
        Checked(_council.Execute(new Resize(_council.Session, volume.Handle.Segment, bytes)));
        _upkeep.MakeWays();
    }

    private RemoteDirectory Adopt(string name, Result opened, Action<RemoteDirectory> load)
    {
        var segment = (SegmentResult)Checked(opened);
        var handle = new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags);
        var directory = new RemoteDirectory(name, handle, segment.Size, _news) { IsAnonymous = segment.Token != 0 };
        lock (_gate)
            _adopted.Add(directory);
        try
        {
            _upkeep.MakeWays();
            load(directory);
            return directory;
        }
        catch
        {
            CloseAdopted(directory);
            throw;
        }
    }

    private void CloseAdopted(RemoteDirectory directory)
    {
        lock (_gate)
        {
            // The council counts a session once among a version's readers.
            _adopted.Remove(directory);
            if (_adopted.Exists(other => other.Handle.Segment == directory.Handle.Segment))
                return;
        }
        Leave(directory);
    }
}
