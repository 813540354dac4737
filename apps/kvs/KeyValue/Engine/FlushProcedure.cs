using Garnet.common;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Empties a database, by an entry of its append-only log. Garnet's own FLUSHALL cuts that log off instead: a server
/// that is killed before the next checkpoint then starts from the last one, with all the keys that were deleted.
/// </summary>
/// <remarks>
/// Its arguments are the database, its <see cref="StoreVersion"/> (not in older logs) and any key of this server's.
/// </remarks>
internal sealed class FlushProcedure(GarnetEngine engine) : CustomTransactionProcedure
{
    /// <summary>
    /// What the engine calls it. Its number, by order of registration, is in stored logs: it must stay the first.
    /// </summary>
    public const string Name = "RUM.FLUSH";

    /// <inheritdoc/>
    public override bool Prepare<TGarnetReadApi>(TGarnetReadApi api, ref CustomProcedureInput procInput)
    {
        // Only a transaction that locks a key for writing goes into the log. In a cluster it must be one of this
        // server's.
        AddKey(
            procInput.parseState.GetArgSliceByRef(procInput.parseState.Count - 1),
            LockType.Exclusive,
            StoreType.Main
        );
        return true;
    }

    /// <inheritdoc/>
    public override void Main<TGarnetApi>(
        TGarnetApi api,
        ref CustomProcedureInput procInput,
        ref MemoryResult<byte> output
    )
    {
        if (!engine.Databases.TryGetDatabase(procInput.parseState.GetInt(0), out GarnetDatabase database))
            return;
        // A kill can leave entries in the append-only log that the last checkpoint holds. Garnet 2.2.13 passes over
        // the writes among them but repeats procedures: this one would delete what was written after it.
        if (procInput.parseState.Count > 2 && procInput.parseState.GetLong(1) < database.Store.CurrentVersion)
            return;
        // The log begins anew with a page. Scans and starts read pages from their first byte, and what is flushed is
        // never saved: they would take the end of its last value for a record.
        var log = database.Store.Log;
        if (log.TailAddress % log.PageSizeBytes is > PageHeader.Size and long used)
            Internals.TakeRoom(database, log.PageSizeBytes - used);
        LogBegin.Move(database, log.TailAddress);
        GarnetEngine.EvictReadCache(database);
    }
}
