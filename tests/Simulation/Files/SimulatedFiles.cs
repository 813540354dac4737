using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Files;

namespace Rum.Simulation.Files;

/// <summary>
/// A process with files: the real engine and what changes directories. Who waits has the world go on meanwhile.
/// </summary>
internal sealed unsafe class SimulatedFiles : IFileCalls, IDisposable
{
    private readonly PageClient _client;
    private readonly FileEngine _engine;
    private readonly Action _goOn;
    private readonly Dictionary<FileOperation, Action<FileEnd>> _started = [];

    /// <summary>A process that has a client of the silos.</summary>
    /// <param name="client">The client, this one's alone.</param>
    /// <param name="goOn">Lets time pass; throws when this process dies.</param>
    /// <param name="defect">A rule that it doesn't keep.</param>
    public SimulatedFiles(PageClient client, Action goOn, FileDefect defect)
    {
        (_client, _goOn) = (client, goOn);
        _engine = new FileEngine(client, () => Grows = true, defect);
        Changes = new DirectoryChanges(this);
        Names = new DirectoryNames(this, Changes, defect);
    }

    public Lock Gate { get; } = new();

    public DirectoryChanges Changes { get; }

    public DirectoryNames Names { get; }

    public PageClient Client => _client;

    /// <summary>A directory wants a larger segment.</summary>
    public bool Grows { get; set; }

    /// <summary>Operations that nobody waits for.</summary>
    public int Started => _started.Count;

    public long NextDeadlineNs => _client.NextDeadlineNs;

    public void Step(long nowNs)
    {
        for (int i = 0; i < 4 && _engine.Step(nowNs); i++) { }
        while (_engine.TakeEnded() is { } ended)
        {
            if (_started.Remove(ended, out Action<FileEnd>? told))
                told(new FileEnd(ended));
            else
                ended.End();
        }
    }

    public void Start(FileAction action, FileRecord file, long offset, long length, byte* buffer, Action<FileEnd> told)
    {
        FileOperation operation = _engine.TryTake()!;
        operation.Begin(action, file, offset, length, buffer);
        _started.Add(operation, told);
        _engine.Begin(operation);
    }

    public FileEnd Do(
        FileAction action,
        FileRecord file,
        long offset = 0,
        long length = 0,
        byte* buffer = null,
        bool own = false,
        TablePage? page = null,
        long version = 0
    )
    {
        FileOperation operation = _engine.TryTake()!;
        operation.Begin(action, file, offset, length, buffer);
        (operation.Own, operation.Page, operation.Version) = (own, page, version);
        _engine.Begin(operation);
        while (!operation.Over)
            _goOn();
        return new FileEnd(operation);
    }

    public void LookAgain() => _engine.LookAgain();

    public void Dispose()
    {
        _client.Dispose();
        _engine.Dispose();
    }
}
