using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Is shown a key, its value if that is a collection, and when it expires, or 0. True: it counts as found.
/// </summary>
internal delegate bool KeyVisitor(ReadOnlySpan<byte> key, IHeapObject? collection, long expiresTicks);

/// <summary>
/// Goes through the keys of a database, step by step; a cursor is an address of its log. The scans of Garnet 2.2.13 run
/// on into the <see cref="LogTail"/>, and take as long as it takes to find enough.
/// </summary>
internal sealed class KeyScan(GarnetDatabase database, EngineGate gate)
{
    // Of one step. Fewer wouldn't pay: each step reads a page of the log anew.
    private const int ShownMax = 10_000;

    private readonly LogTail _tail = new(database.Store.Log, Internals.EpochOf(database));

    // Any other cursor is a client's word, and may be within a record.
    private long _lastCursor;

    /// <summary>Shows all keys; one that is written meanwhile may come twice. Between calls of the engine.</summary>
    public void All(KeyVisitor visitor) => Until(static () => false, visitor);

    /// <summary>Shows the keys whose records were appended since the log ended at an address.</summary>
    public void Since(long address, KeyVisitor visitor) =>
        TryReachEnd(ref address, long.MaxValue, new Reader(visitor, long.MaxValue));

    /// <summary>
    /// Shows keys from a cursor on, in steps that find about <paramref name="count"/>, until one has made it
    /// <paramref name="enough"/>.
    /// </summary>
    public void Until(Func<bool> enough, KeyVisitor visitor, long count = ShownMax, long cursor = 0)
    {
        do cursor = Step(cursor, count, visitor);
        while (cursor != 0 && !enough());
    }

    /// <summary>
    /// Shows keys until about so many are found, and returns the next cursor, or 0 at the end. Between calls of the
    /// engine.
    /// </summary>
    public long Step(long cursor, long count, KeyVisitor visitor)
    {
        if (!TryReachEnd(ref cursor, count, new Reader(visitor, ShownMax)))
            return _lastCursor = cursor;
        if (cursor == database.Store.Log.TailAddress)
            return 0;
        // A key that was written meanwhile has moved behind that end, and writers may never pause by themselves.
        using EngineGate.Alone alone = gate.EnterAlone();
        TryReachEnd(ref cursor, long.MaxValue, new Reader(visitor, long.MaxValue));
        return 0;
    }

    private bool TryReachEnd(ref long cursor, long count, Reader reader)
    {
        gate.Enter();
        try
        {
            using var session = database.Store.NewSession<ITsavoriteScanIterator, Empty, Empty, Empty, NoFunctions>(
                new()
            );
            long end = _tail.Settle();
            if (session.ScanCursor(ref cursor, count, reader, end, validateCursor: cursor != _lastCursor))
                return false;
            _lastCursor = cursor = end;
            return true;
        }
        finally
        {
            gate.Exit();
        }
    }

    private sealed class Reader(KeyVisitor visitor, long shownMax) : IScanIteratorFunctions
    {
        private long _shown;

        public bool OnStart(long beginAddress, long endAddress) => true;

        bool IScanIteratorFunctions.Reader<TRecord>(
            in TRecord logRecord,
            RecordMetadata recordMetadata,
            long numberOfRecords,
            out CursorRecordResult cursorRecordResult
        )
        {
            // Records with a namespace are parts of other keys' values.
            bool isFound =
                !logRecord.HasNamespace
                && !LogCopy.IsExpired(in logRecord)
                && visitor(
                    logRecord.Key,
                    logRecord.DataHeader.ValueIsObject ? logRecord.ValueObject : null,
                    logRecord.DataHeader.HasExpiration ? logRecord.Expiration : 0
                );
            cursorRecordResult = isFound ? CursorRecordResult.Accept : CursorRecordResult.Skip;
            if (++_shown >= shownMax)
                cursorRecordResult |= CursorRecordResult.EndBatch;
            return true;
        }

        public void OnStop(bool completed, long numberOfRecords) { }

        public void OnException(Exception exception, long numberOfRecords) { }
    }
}
