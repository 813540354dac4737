using System.Collections.Concurrent;
using Garnet.server;
using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Makes checkpoints, so that a start has little to repeat, and cleans logs. One thing after the other, in the
/// background.
/// </summary>
internal sealed class Housekeeper : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private const int FullPauseMs = 1000;

    // What is worth a checkpoint to give back.
    private const long FreedMin = 8L << 20;

    private readonly GarnetEngine _engine;
    private readonly StoreWrapper _databases;
    private readonly ILogger _logger;
    private readonly Func<bool> _isFull;
    private readonly long _appendedMax;
    private readonly TimeSpan _every;
    private readonly ConcurrentDictionary<int, LogCompactor> _compactors = [];
    private readonly EngineGate _gate;
    private readonly Dictionary<int, Checkpoints> _checkpoints = [];
    private readonly ConcurrentDictionary<int, SavedLog> _saved = [];
    private readonly WriteBrake _brake = new();
    private readonly SemaphoreSlim _one = new(1);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>
    /// Checkpoints come so often, and whenever more than <paramref name="appendedMax"/> bytes would have to be read
    /// again.
    /// </summary>
    public Housekeeper(
        GarnetEngine engine,
        TimeSpan every,
        long appendedMax,
        Func<bool> isFull,
        EngineGate gate,
        ILogger logger
    )
    {
        (_engine, _databases) = (engine, engine.Databases);
        _every = every;
        _appendedMax = appendedMax;
        _isFull = isFull;
        _gate = gate;
        _logger = logger;
    }

    // Of one page of the log: then a checkpoint ends it.
    private long ObjectsMax => _appendedMax / 2;

    /// <summary>Between calls: slows down a client that has written so many bytes, if cleaning is behind.</summary>
    public void Brake(int database, int bytes)
    {
        if (ExcessOf(database) is > 0 and double excess)
            _brake.Wait(bytes, excess);
    }

    /// <summary>Begins.</summary>
    public void Start() => _running = Task.Run(RunAsync);

    /// <summary>Makes a checkpoint of a database. False: it didn't come about.</summary>
    public async Task<bool> CheckpointAsync(int database)
    {
        await _one.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!_checkpoints.TryGetValue(database, out Checkpoints? checkpoints))
            {
                if (!_databases.TryGetDatabase(database, out GarnetDatabase found))
                    return false;
                _checkpoints[database] = checkpoints = new Checkpoints(
                    _databases,
                    found,
                    SavedOf(found),
                    _engine.HoldOf(database),
                    _gate,
                    _logger
                );
            }
            bool isMade = await checkpoints.MakeAsync(_stop.Token).ConfigureAwait(false);
            if (isMade)
                _compactors.GetValueOrDefault(database)?.Freed();
            return isMade;
        }
        finally
        {
            _one.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _one.Dispose();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        Dictionary<int, long> last = [],
            begins = [];
        while (!_stop.IsCancellationRequested)
        {
            bool more = false;
            foreach (GarnetDatabase database in _databases.GetDatabasesSnapshot())
            {
                try
                {
                    // Full silos get room back by whatever was deleted, which is looked for now and then.
                    bool full =
                        _isFull() && Environment.TickCount64 - last.GetValueOrDefault(database.Id) > FullPauseMs;
                    bool cleaned = await CleanAsync(database, full).ConfigureAwait(false);
                    long appended = database.AppendOnlyFile.Log.TailAddress.AggregateDiff(
                        database.AppendOnlyFile.Log.BeginAddress
                    );
                    bool isTime =
                        appended > 0
                        && Environment.TickCount64 - last.GetValueOrDefault(database.Id, Environment.TickCount64)
                            > _every.TotalMilliseconds;
                    last.TryAdd(database.Id, Environment.TickCount64);
                    // What was flushed goes back to the silos at a checkpoint, too.
                    SavedLog saved = SavedOf(database);
                    long begin = saved.PlaceOf(database.Store.Log.BeginAddress);
                    bool frees = begin - begins.GetValueOrDefault(database.Id, begin) >= FreedMin;
                    begins.TryAdd(database.Id, begin);
                    bool isMuch = appended >= _appendedMax || saved.ObjectsOfOpenPage >= ObjectsMax;
                    if (!cleaned && !isTime && !frees && !isMuch && ExcessOf(database.Id) <= 0)
                        continue;
                    await CheckpointAsync(database.Id).ConfigureAwait(false);
                    (last[database.Id], begins[database.Id]) = (Environment.TickCount64, begin);
                    more |= cleaned && !full;
                }
                catch (Exception e) when (e is not OutOfMemoryException)
                {
                    // What wasn't done stays to be done; nothing is lost but time at the next start, and room.
                    if (!_stop.IsCancellationRequested)
                        EngineLog.HousekeepingFailed(_logger, database.Id, e);
                }
            }
            if (!more)
                await Task.Delay(Pause, _stop.Token)
                    .ContinueWith(static _ => { }, TaskScheduler.Default)
                    .ConfigureAwait(false);
        }
    }

    // A SAVE waits for it: the engine refuses checkpoints meanwhile.
    private async Task<bool> CleanAsync(GarnetDatabase database, bool full)
    {
        await _one.WaitAsync().ConfigureAwait(false);
        try
        {
            return Clean(database, full);
        }
        finally
        {
            _one.Release();
        }
    }

    private bool Clean(GarnetDatabase database, bool full)
    {
        if (!_compactors.TryGetValue(database.Id, out LogCompactor? compactor))
            _compactors[database.Id] = compactor = new LogCompactor(database, SavedOf(database), ObjectsMax, _gate);
        if (!compactor.IsDue(full) || !_databases.TryPauseCheckpoints(database.Id))
            return false;
        try
        {
            compactor.Clean(_isFull());
            return true;
        }
        finally
        {
            _databases.ResumeCheckpoints(database.Id);
        }
    }

    private SavedLog SavedOf(GarnetDatabase database) =>
        _saved.GetOrAdd(database.Id, static (_, of) => new SavedLog(of), database);

    private double ExcessOf(int database) =>
        _compactors.TryGetValue(database, out LogCompactor? compactor) ? compactor.Excess : 0;
}
