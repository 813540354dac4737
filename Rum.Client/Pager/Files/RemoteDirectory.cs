using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// A directory that this process has open: its segment and its table. What it holds is guarded by the driver's gate.
/// The operations that change it: <see cref="DirectoryChanges"/> and <see cref="DirectoryNames"/>.
/// </summary>
internal sealed class RemoteDirectory
{
    private readonly IClusterNews _news;

    /// <summary>An open directory.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="handle">Its segment; token 0: for reading.</param>
    /// <param name="bytes">The segment's size.</param>
    /// <param name="news">What is said of the cluster where something fails.</param>
    public RemoteDirectory(string name, in SegmentHandle handle, long bytes, IClusterNews news)
    {
        _news = news;
        (Name, Handle, Units) = (name, handle, (uint)(bytes >> DirectoryFormat.UnitShift));
        Table = new FileTable(this);
        Pages = new FileRecord
        {
            Directory = this,
            IsTable = true,
            Links = 1,
            Stamps = Table.Tree.Root.Stamps,
        };
    }

    public string Name { get; }

    public SegmentHandle Handle { get; }

    public bool Writable => Handle.Token != 0;

    /// <summary>It has no table: <see cref="Pages"/> is the whole segment.</summary>
    public bool IsVolume { get; private set; }

    public bool IsPublished => (Handle.Flags & VersionFlags.Published) != 0;

    /// <summary>It is a draft or a job's, and is freed when it is closed.</summary>
    public bool IsAnonymous { get; init; }

    /// <summary>Whether another process can change it.</summary>
    public bool MayChange => !Writable && !IsPublished;

    /// <summary>No byte of the segment from here on was ever written.</summary>
    public long BytesMax => MayChange ? Layout.MaxSegmentSize : (long)Units << DirectoryFormat.UnitShift;

    /// <summary>Of a draft: what publishes it.</summary>
    public PublishDraft? Publication { get; set; }

    /// <summary>Of a clone: the segment whose pages it shares.</summary>
    public SegmentId Source { get; set; }

    /// <summary>Held during a change of names. A thread that has it may read the tree without the gate.</summary>
    public Lock Naming { get; } = new();

    /// <summary>The writes that the last change of names still needs, at most two.</summary>
    public Queue<Action> NamingSteps { get; } = new();

    /// <summary>The root folder, or the one file that a volume is.</summary>
    public FileRecord Root => IsVolume ? Pages : Table.Tree.Root;

    /// <summary>What messages call it.</summary>
    public string Title =>
        Name.Length == 0 ? (IsVolume ? "the disk" : "the job's shared memory")
        : IsPublished ? $"version {Handle.Segment.Value} of '{UserText.Printable(Name)}'"
        : $"the {(IsAnonymous ? "draft of" : IsVolume ? "disk" : "directory")} '{UserText.Printable(Name)}'";

    /// <summary>Whether a page keeps its memory when zeros are written to it; null: none does.</summary>
    public Func<long, bool>? StoresZeros { get; set; }

    public FileTable Table { get; }

    /// <summary>The table as a file.</summary>
    public FileRecord Pages { get; }

    /// <summary>Units that the segment has.</summary>
    public uint Units { get; set; }

    /// <summary>Units that it should have.</summary>
    public uint Wanted { get; set; }

    /// <summary>Why the segment could not be made larger when that was asked for last; null: it could.</summary>
    public CallException? Refusal { get; set; }

    /// <summary>The silo by which opening it failed; 0: none.</summary>
    public Incarnation Silent { get; set; }

    /// <summary>It was closed: others may write it now, and nothing is done with its files here any more.</summary>
    public bool Closed { get; set; }

    /// <summary>The council has taken it from this session. Set by another thread, before the newer view.</summary>
    public bool IsRevoked { get; set; }

    /// <summary>Openings that were not closed yet.</summary>
    public int Opens { get; set; } = 1;

    /// <summary>From now on, <see cref="Pages"/> is one file of so many bytes.</summary>
    public void BecomeVolume(long bytes)
    {
        IsVolume = true;
        Pages.Length = Pages.Touched = bytes;
    }

    /// <summary>The code of a failure; <paramref name="page"/> less than 0: it is no page's.</summary>
    public RumError ErrorOf(PageStatus status, long page) =>
        status switch
        {
            PageStatus.Ok or PageStatus.Zero => RumError.None,
            PageStatus.OutOfMemory => page < 0 && Refusal is { } refusal ? refusal.Error : RumError.OutOfMemory,
            PageStatus.Lost => RumError.ShardLost,
            PageStatus.Gone => RumError.NotFound,
            PageStatus.Fenced when IsRevoked && Grant.IsAddress(Name) => RumError.Forbidden,
            PageStatus.Fenced or PageStatus.Superseded => RumError.Fenced,
            PageStatus.SessionExpired => RumError.SessionExpired,
            PageStatus.TimedOut => RumError.Timeout,
            _ => RumError.Internal,
        };

    /// <summary>The same in words. May ask the silos.</summary>
    public string Describe(PageStatus status, FileRecord file, long page)
    {
        string what =
            file.IsTable || file == Root ? Title
            : file.Name.Length == 0 ? $"a file in {Title}"
            : $"the file '{file.Path}' in {Title}";
        return status switch
        {
            PageStatus.OutOfMemory when page < 0 => $"{what} cannot grow: "
                + $"{Refusal?.Message ?? $"a directory holds at most {Layout.MaxSegmentSize >> 40} TiB."}",
            PageStatus.OutOfMemory => $"cannot write {what}: there is no free memory on {_news.Place(Handle, page)}: "
                + $"{_news.Room()}. Delete or discard data, or add a silo, and retry; existing data is "
                + $"unchanged.",
            PageStatus.Lost => $"{what} has lost a page: {_news.Place(Handle, page)}.",
            PageStatus.Gone when Closed => $"{what} is no longer usable: the directory was closed.",
            PageStatus.Gone when file.State == FileState.Deleted => $"{what} was deleted.",
            PageStatus.Gone => $"{what} is gone: its segment was freed.",
            PageStatus.Fenced when IsRevoked && !Writable =>
                $"{what} is no longer readable: its grant was revoked, or it was deleted.",
            PageStatus.Fenced or PageStatus.Superseded =>
                $"{what} has another writer now; this process can no longer write to it.",
            PageStatus.SessionExpired => $"{what} is no longer accessible: the session ended.",
            PageStatus.TimedOut when Silent.Value != 0 =>
                $"cannot open {what} for writing: silo {_news.Name(Silent)} holds part of it and does "
                    + $"not answer, so its previous writer cannot be fenced. Retry when 'rum status' shows "
                    + $"that the silo is back or replaced, or open it read-only.",
            PageStatus.TimedOut =>
                $"{what}: no answer within the fault timeout (RUM_FAULT_TIMEOUT) from {_news.Place(Handle, page)}.",
            _ => $"{what}: {status}.",
        };
    }
}
