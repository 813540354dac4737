using Garnet.server;
using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Makes a database's checkpoints, so that a start has little to repeat, and cleans its log. One of these at a time.
/// </summary>
internal sealed class DatabaseUpkeep
{
    private const int FullPauseMs = 1000;

    // What is worth a checkpoint to give back.
    private const long FreedMin = 8L << 20;

    private readonly StoreWrapper _databases;
    private readonly GarnetDatabase _database;
    private readonly UpkeepPlan _plan;
    private readonly EngineGate _gate;
    private readonly SavedLog _saved;
    private readonly Checkpoints _checkpoints;
    private readonly Lock _cleaning = new();

    // From the first look on: the log isn't recovered before.
    private LogCompactor? _compactor;
    private int _waiting;

    // Of the last checkpoint that was due: when, and the place at which the log began.
    private long _lastMs = Environment.TickCount64;
    private long? _begin;

    /// <summary>Before anything is written to the database or read from it.</summary>
    public DatabaseUpkeep(
        StoreWrapper databases,
        GarnetDatabase database,
        UpkeepPlan plan,
        EngineGate gate,
        ILogger logger
    )
    {
        (_databases, _database, _plan, _gate) = (databases, database, plan, gate);
        _saved = new SavedLog(database);
        _checkpoints = new Checkpoints(databases, database, _saved, gate, logger);
    }

    /// <summary>See <see cref="LogCompactor.Excess"/>; any thread may ask.</summary>
    public double Excess => _compactor?.Excess ?? 0;

    /// <summary>Makes a checkpoint. False: it didn't come about.</summary>
    public async Task<bool> CheckpointAsync(CancellationToken end)
    {
        bool isMade = await _checkpoints.MakeAsync(end).ConfigureAwait(false);
        if (isMade)
            _compactor?.Freed();
        return isMade;
    }

    /// <summary>True: there is more to do at once.</summary>
    public async Task<bool> DoWhatIsDueAsync(CancellationToken end)
    {
        long sinceMs = Environment.TickCount64 - _lastMs;
        // Full silos get room back by whatever was deleted, which is looked for now and then.
        bool full = _plan.SilosAreFull() && sinceMs > FullPauseMs,
            cleaned = Clean(full);
        var appendLog = _database.AppendOnlyFile.Log;
        long appended = appendLog.TailAddress.AggregateDiff(appendLog.BeginAddress),
            begin = _saved.PlaceOf(_database.Store.Log.BeginAddress);
        // What was flushed goes back to the silos at a checkpoint, too, and so does the append-only log.
        bool frees = begin - (_begin ??= begin) >= FreedMin || (full && appended >= FreedMin),
            isTime = appended > 0 && sinceMs > _plan.Every.TotalMilliseconds,
            isMuch = appended >= _plan.AppendedMax || _saved.ObjectsOfOpenPage >= _plan.ObjectsMax;
        if (!cleaned && !isTime && !frees && !isMuch && Excess <= 0)
            return false;
        await CheckpointAsync(end).ConfigureAwait(false);
        (_lastMs, _begin) = (Environment.TickCount64, begin);
        return cleaned && !full;
    }

    /// <summary>Ends the cleaning that is under way, and does something before the next. Any thread.</summary>
    public void WithoutCleaning(Action action)
    {
        Interlocked.Increment(ref _waiting);
        lock (_cleaning)
        {
            Interlocked.Decrement(ref _waiting);
            action();
        }
    }

    private bool Clean(bool full)
    {
        // The estimate, too, needs the log to begin where it did.
        lock (_cleaning)
        {
            _compactor ??= new LogCompactor(_database, _saved, _plan.ObjectsMax, _gate);
            if (!_compactor.IsDue(full) || !_databases.TryPauseCheckpoints(_database.Id))
                return false;
            try
            {
                _compactor.Clean(_plan.SilosAreFull(), () => Volatile.Read(ref _waiting) > 0);
                return true;
            }
            finally
            {
                _databases.ResumeCheckpoints(_database.Id);
            }
        }
    }
}
