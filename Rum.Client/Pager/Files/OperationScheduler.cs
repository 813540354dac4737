using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// The operations on files from their beginning to their end: whose turn it is, and what the others wait for.
/// </summary>
internal sealed class OperationScheduler
{
    /// <summary>Operations at a time. Who begins another one waits.</summary>
    public const int OperationsMax = 4096;

    public const int PagesPerTurn = 128;

    private OperationQueue _ready; // have something to begin, in turn
    private OperationQueue _pageWaits; // for a page that another writes
    private OperationQueue _waits; // for the table, for a file, for a larger segment
    private OperationQueue _ended;
    private OperationQueue _spare;
    private bool _pageGiven;
    private bool _changed;
    private int _made;

    /// <summary>Operations that have not ended.</summary>
    public int Outstanding { get; private set; }

    /// <summary>Whose turn it is; null: nobody's.</summary>
    public FileOperation? Next => _ready.First;

    /// <summary>An operation to begin; null: there are too many.</summary>
    public FileOperation? TryTake()
    {
        if (_spare.Take() is { } spare)
            return spare;
        if (_made == OperationsMax)
            return null;
        _made++;
        return new FileOperation();
    }

    /// <summary>An operation that ended, and whose end was told, may be used again.</summary>
    public void Give(FileOperation operation) => _spare.Add(operation);

    public void Begin(FileOperation operation)
    {
        Outstanding++;
        operation.Queued = true;
        _ready.Add(operation);
    }

    /// <summary>One that ended; null: none has.</summary>
    public FileOperation? TakeEnded() => _ended.Take();

    /// <summary>Something changed that operations may wait for, and that this doesn't see itself.</summary>
    public void LookAgain() => _changed = true;

    /// <summary>A page that operations may wait for isn't being written or dropped any more.</summary>
    public void PageReleased() => _pageGiven = true;

    /// <summary>Those for whom something has changed stand in line again.</summary>
    public void WakeWaiting()
    {
        if (_changed)
            _ready.AddAll(ref _waits);
        if (_pageGiven)
            _ready.AddAll(ref _pageWaits);
        _changed = _pageGiven = false;
    }

    /// <summary><see cref="Next"/> has had its turn.</summary>
    public void EndTurn(FileTurn turn)
    {
        FileOperation operation = _ready.Take()!;
        if (turn == FileTurn.Later)
            _waits.Add(operation);
        else if (turn == FileTurn.PageLater)
            _pageWaits.Add(operation);
        else if (turn == FileTurn.More)
            _ready.Add(operation);
        else
        {
            operation.Queued = false;
            EndIfDone(operation);
        }
    }

    public void EndIfDone(FileOperation operation)
    {
        if (operation.Queued || operation.Requests > 0)
            return;
        if (operation.Looks && operation.Status == PageStatus.Ok)
        {
            // All of it is here: next comes the entry.
            operation.Queued = true;
            _ready.Add(operation);
            return;
        }
        FileRecord file = operation.File;
        if (operation.Counted && --file.Active == 0 && file.Taken)
            _changed = true;
        operation.Counted = false;
        if (operation.Action == FileAction.Write && !operation.Own && operation.Status == PageStatus.Ok)
            file.Length = Math.Max(file.Length, operation.Offset + operation.Length);
        Outstanding--;
        _ended.Add(operation);
    }
}
