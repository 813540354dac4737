using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Copies records to the end of their log if they are the last of their keys. It is the engine's own way to do so,
/// with a <see cref="CopyLocker{TFunctions, TAllocator}"/>.
/// </summary>
internal sealed class CopySession : IDisposable
{
    // Copies that wait for a look at the silos, whether their keys have newer records.
    private const int PendingMax = 256;

    private readonly EngineScanSession _session;
    private readonly Func<ITsavoriteScanIterator, Status> _copy;
    private readonly Action _complete;
    private int _pending;

    public CopySession(GarnetDatabase database)
    {
        _session = database.Store.NewSession<ITsavoriteScanIterator, Empty, Empty, Empty, NoFunctions>(new());
        (_copy, _complete) = Internals.CopyingOf(database, _session);
    }

    /// <summary>Whether a copy that waited was given up. Nobody knows which: all have to be tried again.</summary>
    public bool HasMissed { get; private set; }

    /// <summary>Copies the record at which a scan stands, now or until <see cref="Complete"/> returns.</summary>
    public void Copy(ITsavoriteScanIterator record)
    {
        Status status = CopyAnyhow(record);
        if (status.IsFaulted || status.IsCanceled)
            throw new InvalidOperationException($"Cannot copy a record of the log: {status}.");
        if (status.IsPending && ++_pending == PendingMax)
            Complete();
    }

    /// <summary>Waits for all copies.</summary>
    public void Complete()
    {
        Drain();
        if (Internals.HasFaults(_session))
            throw new InvalidOperationException("Cannot copy records of the log.");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The engine would go on with them under its own locker.
        Drain();
        _session.Dispose();
    }

    private Status CopyAnyhow(ITsavoriteScanIterator record)
    {
        while (true)
        {
            try
            {
                return _copy(record);
            }
            catch (StaleEntryException)
            {
                // With the index as it is now.
            }
        }
    }

    private void Drain()
    {
        while (_pending > 0)
        {
            try
            {
                _complete();
                _pending = 0;
            }
            catch (StaleEntryException)
            {
                HasMissed = true;
            }
        }
    }
}
