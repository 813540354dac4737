using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;

namespace Rum.Pager.Files;

// Whole segments as files, and the write tokens of segments.
internal sealed unsafe partial class FileService
{
    public ClusterView View => _council.View;

    /// <summary>
    /// The token of a directory's last writer; what a reader reads between two equal results is consistent. Throws
    /// SegmentBusy while another session writes it.
    /// </summary>
    public ulong LastToken(RemoteDirectory directory)
    {
        if (directory.Writable)
            return directory.Handle.Token;
        SegmentDetails details = _council.Show(directory.Handle.Segment);
        return details.Info.Writer == default
            ? details.Token
            : throw new CallException(
                RumError.SegmentBusy,
                $"the directory '{directory.Name}' is open for writing by session {details.Info.Writer.Value}; "
                    + "retry when that has closed it."
            );
    }

    /// <summary>
    /// Opens a volume until the session ends; see <see cref="VolumeOpener.Open"/>. An empty name makes it anonymous.
    /// </summary>
    public RemoteDirectory OpenVolume(
        string name,
        long bytes,
        SegmentFlags flags,
        int copies,
        TimeSpan wait,
        out LastWriter previous
    )
    {
        SegmentResult segment = new VolumeOpener(_council, _copies).Open(
            name,
            bytes,
            flags,
            copies,
            wait,
            out previous
        );
        var handle = new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags);
        var volume = new RemoteDirectory(name, handle, segment.Size, _news);
        volume.BecomeVolume(segment.Size);
        lock (_gate)
            _volumes.Add(volume);
        _upkeep.MakeWays();
        if (previous.Token != 0)
            _ = _driver.Do(FileAction.TakeOver, volume.Pages, length: Layout.PagesFor(segment.Size)).Result;
        return volume;
    }
}
