using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>WATCH for the keys of a database. Any thread.</summary>
/// <remarks>
/// For a change in place, Garnet 2.2.13 raises the key's version only if the record is not marked as modified, and
/// then marks it. Its own WATCH reads the version and clears the mark without the key's lock. Between a writer's two
/// steps, that leaves the newest version with a mark, which hides all later changes in place. It also takes an address
/// of the read cache for one of the log. So both steps are done here, under the lock.
/// </remarks>
internal sealed unsafe class Watches(GarnetDatabase database, EngineGate gate)
{
    private readonly IndexBuckets _index = new(database);
    private readonly LightEpoch _epoch = Internals.EpochOf(database);
    private readonly Func<long, LogRecord> _inLog = Internals.RecordsOf(database.Store.Log),
        _inCache = Internals.RecordsOf(database.Store.ReadCache);

    /// <summary>Has the next transaction of a session fail if a key changes.</summary>
    public void Add(TransactionManager session, ReadOnlySpan<byte> key)
    {
        long bucket = _index.Of(key);
        gate.Enter();
        // Outside of the epoch, for which the lock's holder may be waiting.
        for (SpinWait spin = default; !_index.TryLock(bucket); )
            spin.SpinOnce();
        try
        {
            fixed (byte* at = key)
                Internals.Watch(session, PinnedSpanByte.FromPinnedPointer(at, key.Length));
            ClearMark(key);
        }
        finally
        {
            _index.Unlock(bucket);
            gate.Exit();
        }
    }

    /// <summary>Fails the next transaction of every session that watches a key.</summary>
    public void ChangeAll()
    {
        // The engine keeps so many versions, by the low bits of a key's hash.
        const int Versions = 1 << 16;
        for (int hash = 0; hash < Versions; hash++)
            Internals.IncrementVersion(database.VersionMap, hash);
    }

    // A key whose record is read-only gets a new record when it changes, which always raises its version.
    private void ClearMark(ReadOnlySpan<byte> key)
    {
        _epoch.Resume();
        try
        {
            long address = FirstInLog(SpanByteComparer.StaticGetHashCode64(key));
            while (address >= database.Store.Log.ReadOnlyAddress)
            {
                LogRecord record = _inLog(address);
                if (record.Info.Valid && record.Key.SequenceEqual(key))
                {
                    Internals.ClearMark(ref record.InfoRef);
                    return;
                }
                address = record.Info.PreviousAddress;
            }
        }
        finally
        {
            _epoch.Suspend();
        }
    }

    // A chain of the index begins with its records in the read cache, whose addresses have a flag.
    private long FirstInLog(long hash)
    {
        long address = Internals.ChainOf(database, hash);
        while (LogAddress.AbsoluteAddress(address) is var cached && cached != address)
        {
            if (cached >= database.Store.ReadCache.HeadAddress)
            {
                address = _inCache(cached).Info.PreviousAddress;
                continue;
            }
            // Its eviction is under way, and takes it out of the chain.
            _epoch.ProtectAndDrain();
            Thread.Yield();
            address = Internals.ChainOf(database, hash);
        }
        return address;
    }
}
