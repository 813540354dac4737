using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;
using Rum.Pager.Files;

namespace Rum.Pager.Session;

/// <summary>Drafts that are written as a directory or as one file, without page faults. Any thread.</summary>
internal sealed class FileDrafts(CouncilSession council, FileService files)
{
    private readonly DraftCommands _commands = new(council);

    /// <summary>
    /// Begins a directory, or a file of so many bytes if they are not 0. It is a clone of the name's version if that is
    /// whole and of the same kind, and otherwise empty.
    /// </summary>
    public RemoteDirectory Begin(string name, UInt128 key, SegmentTag? tag, long bytes, int copies)
    {
        DraftBase current = _commands.Begin(key, tag);
        RemoteDirectory draft = (current == default ? null : TryClone(name, key, tag, bytes, copies))
            ?? files.OpenAnonymous(name, bytes, copies);
        draft.Publication = new PublishDraft(council.Session, draft.Handle.Segment, key, current) { Tag = tag };
        return draft;
    }

    /// <summary>The caller closes the draft afterwards, which frees it unless it was published.</summary>
    public void Publish(RemoteDirectory draft)
    {
        files.Seal(draft);
        _commands.Commit(draft.Publication!);
    }

    private RemoteDirectory? TryClone(string name, UInt128 key, SegmentTag? tag, long bytes, int copies)
    {
        RemoteDirectory? version = null;
        try
        {
            version = files.OpenVersion(name, key, tag);
            return version?.IsVolume == bytes > 0 ? files.Clone(version, bytes, copies) : null;
        }
        catch (CallException damaged) when (damaged.Error is RumError.ShardLost or RumError.Incompatible)
        {
            return null;
        }
        finally
        {
            if (version is not null)
                files.Close(version);
        }
    }
}
