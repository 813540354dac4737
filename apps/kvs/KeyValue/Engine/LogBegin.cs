using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Moves the beginning of a database's log. Garnet 2.2.13 doesn't write what lies before it, and where that is the rest
/// of a page it takes the whole page for saved: it unmaps the page while the write of the first part still reads from
/// it, and ends a checkpoint without that write. So records are passed over only when all before them are saved.
/// </summary>
internal sealed class LogBegin : IObserver<ITsavoriteScanIterator>
{
    private readonly EngineLogAccessor _log;
    private readonly FlushLocks _locks;

    // Where the log begins, or is about to.
    private long _address;

    private LogBegin(GarnetDatabase database, FlushLocks locks) => (_log, _locks) = (database.Store.Log, locks);

    /// <summary>Before anything is written to a database. The engine has one observer of what it saves.</summary>
    public static void Watch(GarnetDatabase database, FlushLocks locks) =>
        database.Store.Log.Subscribe(new LogBegin(database, locks));

    /// <summary>Gives up what lies before an address between two records. One caller at a time.</summary>
    public static void Move(GarnetDatabase database, long address) =>
        ((LogBegin)Internals.ObserverOf(database)).Move(address);

    /// <summary>The engine is about to save these records or to pass over them, on the calling thread.</summary>
    public void OnNext(ITsavoriteScanIterator value)
    {
        if (value.BeginAddress < Volatile.Read(ref _address))
            OutwaitWrites(value.BeginAddress);
        _locks.LockRecords(value.BeginAddress, value.EndAddress);
    }

    /// <inheritdoc/>
    public void OnCompleted() { }

    /// <inheritdoc/>
    public void OnError(Exception error) { }

    private void Move(long address)
    {
        Interlocked.Exchange(ref _address, address);
        // Records that are read-only by now may have passed OnNext already.
        OutwaitWrites(Math.Min(address, _log.ReadOnlyAddress));
        _log.ShiftBeginAddress(address);
    }

    // Of records that are read-only.
    private void OutwaitWrites(long until) => _log.ShiftReadOnlyAddress(until, wait: true);
}
