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

    private readonly IDisposable _session;
    private readonly Func<ITsavoriteScanIterator, Status> _copy;
    private readonly Action _complete;
    private int _pending;

    public CopySession(GarnetDatabase database)
    {
        _session = database.Store.NewSession<ITsavoriteScanIterator, Empty, Empty, Empty, NoFunctions>(new());
        // The session's own type arguments, with the locker in front of the store's two.
        Type[] types = _session.GetType().GenericTypeArguments;
        Type functions = Internals
            .TypeOf("SessionFunctionsWrapper`8")
            .MakeGenericType([.. types[..^2], typeof(CopyLocker<EngineFunctions, EngineAllocator>), .. types[^2..]]);
        (_copy, _complete) = ((Func<ITsavoriteScanIterator, Status>, Action))
            Internals.Method(this, nameof(Bind), 1, functions).Invoke(this, [database])!;
    }

    private delegate Status CopyIfLast<TFunctions>(
        TFunctions functions,
        in ITsavoriteScanIterator record,
        long address,
        long nextAddress,
        long maxAddress
    );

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
        if (Internals.Field(Internals.Field(_session, "ctx"), "faultedPendingCount") is not 0L)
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

    private (Func<ITsavoriteScanIterator, Status>, Action) Bind<TFunctions>(GarnetDatabase database)
    {
        var functions = (TFunctions)Activator.CreateInstance(typeof(TFunctions), _session)!;
        LightEpoch epoch = Internals.EpochOf(database);
        var resume = Internals
            .Method(_session, "UnsafeResumeThread", 1, typeof(TFunctions))
            .CreateDelegate<Action<TFunctions>>(_session);
        var complete = Internals
            .Method(_session, "CompletePending", 3, typeof(TFunctions))
            .CreateDelegate<Func<TFunctions, bool, bool, bool>>(_session);
        Type[] types =
        [
            typeof(Empty),
            typeof(Empty),
            typeof(Empty),
            typeof(TFunctions),
            typeof(ITsavoriteScanIterator),
        ];
        var copy = Internals
            .Method(database.Store, "CompactionConditionalCopyToTail", 5, types)
            .CreateDelegate<CopyIfLast<TFunctions>>(database.Store);
        return (CopyOne, () => complete(functions, true, false));

        Status CopyOne(ITsavoriteScanIterator record)
        {
            resume(functions);
            try
            {
                return copy(functions, in record, record.CurrentAddress, record.NextAddress, long.MaxValue);
            }
            finally
            {
                epoch.Suspend();
            }
        }
    }
}
