using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>What is asked of a file.</summary>
internal enum FileAction : byte
{
    Read,
    Write,

    /// <summary>Whole pages become zeros at the silos.</summary>
    Drop,

    /// <summary>Whole pages become those of <see cref="RemoteDirectory.Source"/>.</summary>
    Clone,

    /// <summary>A page of the table is to be on the silos.</summary>
    Commit,

    /// <summary>A range that has its runs is to be within the segment.</summary>
    Reserve,

    /// <summary>The caller wants the file for itself.</summary>
    Take,

    /// <summary>See <see cref="FastPath.Client.IPageChannel.TryTakeOver"/>; its length is in pages.</summary>
    TakeOver,
}

/// <summary>
/// An operation on a file, from its beginning until its end is told. Made once and used again, as long as there are
/// <see cref="FileEngine.OperationsMax"/> at most. Guarded by the gate until it has ended.
/// </summary>
internal sealed unsafe class FileOperation
{
    public FileAction Action;
    public FileRecord File = null!;
    public long Offset;
    public long Length;
    public byte* Buffer;

    /// <summary>What its length was before a file's end made it less.</summary>
    public long Asked;

    /// <summary>A reader's: when all of it is here it is to be seen whether the file still has these pages.</summary>
    public bool Looks;

    /// <summary>Bytes of it that were begun.</summary>
    public long Next;

    /// <summary>Requests at the silos.</summary>
    public int Requests;

    /// <summary>How it fails; Ok: it doesn't yet.</summary>
    public PageStatus Status;

    /// <summary>The page of the segment that failed.</summary>
    public long FailedPage;

    /// <summary>It has looked whether its file has room.</summary>
    public bool Prepared;

    /// <summary>It is in a queue of the engine.</summary>
    public bool Queued;

    /// <summary>It is one of its file's <see cref="FileRecord.Active"/>.</summary>
    public bool Counted;

    /// <summary>It is by the one who has the file for itself.</summary>
    public bool Own;

    /// <summary>What has to be on the silos before it goes on, or for a commit before it ends.</summary>
    public TablePage? Page;
    public long Version;

    /// <summary>The directory's segment must have so many units before it goes on.</summary>
    public uint Units;

    /// <summary>A C function that hears of its end, and what it is given; 0: a thread waits for it.</summary>
    public nint Done,
        State;

    /// <summary>Only the poller drives the engine for it.</summary>
    public bool Unattended;

    /// <summary>A thread drives the engine for it, and sees by itself that it is <see cref="Over"/>.</summary>
    public bool Watched;

    private bool _over;

    /// <summary>The next one in the queue that it is in.</summary>
    public FileOperation? Following;

    private readonly object _gate = new();

    /// <summary>It has ended. Any thread.</summary>
    public bool Over
    {
        get => Volatile.Read(ref _over);
        set => Volatile.Write(ref _over, value);
    }

    public void Begin(FileAction action, FileRecord file, long offset, long length, byte* buffer)
    {
        (Action, File, Offset, Length) = (action, file, offset, length);
        Asked = length;
        Buffer = buffer;
        Looks = false;
        (Next, Requests, Status, FailedPage, Prepared, Counted, Own) = (0, 0, PageStatus.Ok, 0, false, false, false);
        (Page, Version, Units, Done, State, Unattended, Watched) = (null, 0, 0, 0, 0, false, false);
        Over = false;
    }

    public void Fail(PageStatus status, long page)
    {
        if (Status == PageStatus.Ok)
            (Status, FailedPage) = (status, page);
    }

    /// <summary>Tells the thread that waits.</summary>
    public void End()
    {
        lock (_gate)
        {
            Over = true;
            Monitor.PulseAll(_gate);
        }
    }

    /// <summary>Waits for <see cref="End"/>.</summary>
    public void Wait()
    {
        lock (_gate)
        {
            while (!_over)
                Monitor.Wait(_gate);
        }
    }
}

/// <summary>Operations, the first come first.</summary>
internal struct OperationQueue
{
    private FileOperation? _last;

    public FileOperation? First { get; private set; }

    public void Add(FileOperation operation)
    {
        operation.Following = null;
        if (_last is null)
            First = operation;
        else
            _last.Following = operation;
        _last = operation;
    }

    public FileOperation? Take()
    {
        FileOperation? first = First;
        if (first is null)
            return null;
        First = first.Following;
        if (First is null)
            _last = null;
        first.Following = null;
        return first;
    }

    /// <summary>Moves all of another queue behind its own.</summary>
    public void AddAll(ref OperationQueue other)
    {
        while (other.Take() is { } operation)
            Add(operation);
    }
}
