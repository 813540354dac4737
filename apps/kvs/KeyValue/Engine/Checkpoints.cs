using Garnet.server;
using Microsoft.Extensions.Logging;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Makes a database's checkpoints, each while nobody writes for the moment in which it begins. Garnet 2.2.13 needs
/// that: a checkpoint that holds records of the next version beside a collection or a long value can't be started from,
/// and one that begins among the pieces of a large value leaves an append-only log without the first of them.
/// </summary>
internal sealed class Checkpoints : IStateMachineCallback
{
    private const int Tries = 8;

    // How long clients may be held up while it begins, without the index and for each byte of it.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(50),
        HeldMax = TimeSpan.FromSeconds(1);

    // Full silos take no writes, and clients must be able to delete.
    private static readonly TimeSpan SavingMax = TimeSpan.FromSeconds(10);
    private const double IndexBytesPerSecond = 128 << 20;

    // Between two tries clients have so many times as long as they were held up.
    private const int Share = 10;

    private readonly StoreWrapper _databases;
    private readonly GarnetDatabase _database;
    private readonly SavedLog _saved;
    private readonly ReadCacheHold _hold;
    private readonly EngineGate _gate;
    private readonly ILogger _logger;
    private long _begin,
        _indexedUntil,
        _tail = -1;
    private int _sections;
    private bool _isDisturbed;

    /// <summary>Before anything is read from the database.</summary>
    public Checkpoints(StoreWrapper databases, GarnetDatabase database, SavedLog saved, EngineGate gate, ILogger logger)
    {
        (_databases, _database, _saved, _gate, _logger) = (databases, database, saved, gate, logger);
        _hold = new ReadCacheHold(database);
        // Before the first checkpoint: nobody else goes through the list.
        database.StateMachineDriver.UnsafeRegisterCallback(this);
    }

    /// <summary>Makes one. False: it didn't come about.</summary>
    public async Task<bool> MakeAsync(CancellationToken end)
    {
        TimeSpan patience = Patience;
        for (int i = 0; i < Tries && !end.IsCancellationRequested; i++, patience *= 2)
        {
            if (i > 0)
                await Task.Delay(patience * Share, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await SaveIndexAsync().ConfigureAwait(false);
            if (await TryMakeAsync(patience).ConfigureAwait(false))
            {
                _saved.DiscardObjectsBefore(_begin);
                return true;
            }
            // Other failures, as of full silos, are for the caller: he has more to do than to try again.
            if (!_isDisturbed)
                return false;
        }
        return false;
    }

    /// <summary>
    /// Looks at each step of the engine's: whether the log grew or was flushed while the version changed, and when
    /// clients may go on.
    /// </summary>
    public void BeforeEnteringState(SystemState next)
    {
        if (next.Phase == Phase.PREPARE)
        {
            // The one before may have been given up on its way.
            _tail = -1;
        }
        else if (next.Phase == Phase.IN_PROGRESS)
        {
            (_tail, _sections) = (_database.Store.Log.TailAddress, _gate.Sections);
        }
        else if (next.Phase == Phase.WAIT_FLUSH && _tail >= 0)
        {
            _isDisturbed = _tail != _database.Store.Log.TailAddress || _begin != _database.Store.Log.BeginAddress;
            // The gate opens early for a slow beginning, and the checkpoint must not hold half of a script.
            _isDisturbed |= _gate.HasSection || _sections != _gate.Sections;
            _gate.Open();
            // The engine gives it up, and keeps the one before.
            if (_isDisturbed)
                GiveUp();
            // It waits only for records that it has made read-only itself, not where the trimmer was before it.
            Internals.Await(_database.StateMachineDriver, SavedAsync(_tail));
        }
        else if (next.Phase == Phase.WAIT_FLUSH)
        {
            Internals.SetIndexStart(_database, _indexedUntil);
        }
    }

    // Its records are being saved without locks, and are kept from being freed only while it lasts.
    private void GiveUp()
    {
        long until = _database.Store.Log.ReadOnlyAddress;
        SpinWait.SpinUntil(() => _database.Store.Log.FlushedUntilAddress >= until, SavingMax);
        throw new InvalidOperationException("A client wrote while the checkpoint began.");
    }

    private async Task SavedAsync(long until)
    {
        while (_database.Store.Log.FlushedUntilAddress < until)
            await Task.Delay(1).ConfigureAwait(false);
    }

    // An index is large, and may be written while clients go on. Only a cluster's server wants it in the same
    // checkpoint.
    private async Task SaveIndexAsync()
    {
        long tail = _database.Store.Log.TailAddress,
            last = _database.LastSaveStoreTailAddress;
        if (
            _databases.serverOptions.EnableCluster
            || (last != 0 && tail - last < _databases.serverOptions.FullCheckpointLogInterval)
        )
            return;
        // A start adds records to the index from here on. The engine would note the tail, and lose those before it
        // whose writers come to the index after it was copied.
        _indexedUntil = new LogTail(_database.Store.Log, Internals.EpochOf(_database)).Settle();
        IStateMachine steps = Checkpoint.IndexOnly(_database.Store, out _);
        if (await _hold.BeginAsync(() => _database.StateMachineDriver.RunAsync(steps)).ConfigureAwait(false))
            _database.LastSaveStoreTailAddress = tail;
    }

    private async Task<bool> TryMakeAsync(TimeSpan patience)
    {
        _isDisturbed = !_gate.TryClose(patience);
        if (_isDisturbed)
            return false;
        try
        {
            _saved.EndHeavyPage();
            _begin = _database.Store.Log.BeginAddress;
            Task<CheckpointStatus> made = _hold.BeginAsync(() =>
                _databases.TakeCheckpointAsync(background: false, _database.Id, CancellationToken.None, _logger)
            );
            TimeSpan held = HeldMax;
            if (_databases.serverOptions.EnableCluster)
                held += TimeSpan.FromSeconds(_database.Store.IndexTotalSizeBytes / IndexBytesPerSecond);
            if (await Task.WhenAny(made, Task.Delay(held)).ConfigureAwait(false) != made)
                _gate.Open();
            return await made.ConfigureAwait(false) == CheckpointStatus.Success;
        }
        finally
        {
            _gate.Open();
        }
    }
}
