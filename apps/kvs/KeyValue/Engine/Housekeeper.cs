using System.Collections.Concurrent;
using Garnet.server;
using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Sees to the <see cref="DatabaseUpkeep"/> of all databases: one thing after the other, in the background.
/// </summary>
internal sealed class Housekeeper(StoreWrapper databases, UpkeepPlan plan, EngineGate gate, ILogger logger)
    : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<int, DatabaseUpkeep> _all = [];
    private readonly WriteBrake _brake = new();

    // The engine refuses checkpoints during another, and during a cleaning: so a SAVE waits for those.
    private readonly SemaphoreSlim _one = new(1);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Before anything is written to a database or read from it.</summary>
    public void Add(GarnetDatabase database) =>
        _all[database.Id] = new DatabaseUpkeep(databases, database, plan, gate, logger);

    /// <summary>Begins.</summary>
    public void Start() => _running = Task.Run(RunAsync);

    /// <summary>Between calls: slows down a client that has written so many bytes, if cleaning is behind.</summary>
    public void Brake(int database, int bytes)
    {
        if (_all.TryGetValue(database, out DatabaseUpkeep? upkeep) && upkeep.Excess is > 0 and double excess)
            _brake.Wait(bytes, excess);
    }

    /// <summary>Makes a checkpoint of a database. False: it didn't come about.</summary>
    public async Task<bool> CheckpointAsync(int database) =>
        _all.TryGetValue(database, out DatabaseUpkeep? upkeep)
        && await InTurnAsync(upkeep.CheckpointAsync).ConfigureAwait(false);

    /// <summary>Ends the cleaning of a database that is under way, and does something before the next.</summary>
    public void WithoutCleaning(int database, Action action)
    {
        if (_all.TryGetValue(database, out DatabaseUpkeep? upkeep))
            upkeep.WithoutCleaning(action);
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
        while (!_stop.IsCancellationRequested)
        {
            bool more = false;
            foreach ((int database, DatabaseUpkeep upkeep) in _all)
            {
                try
                {
                    more |= await InTurnAsync(upkeep.DoWhatIsDueAsync).ConfigureAwait(false);
                }
                catch (Exception e) when (e is not OutOfMemoryException)
                {
                    // What wasn't done stays to be done; nothing is lost but time at the next start, and room.
                    if (!_stop.IsCancellationRequested)
                        EngineLog.HousekeepingFailed(logger, database, e);
                }
            }
            if (!more)
                await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> InTurnAsync(Func<CancellationToken, Task<bool>> work)
    {
        await _one.WaitAsync().ConfigureAwait(false);
        try
        {
            return await work(_stop.Token).ConfigureAwait(false);
        }
        finally
        {
            _one.Release();
        }
    }
}
