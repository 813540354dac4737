using Rum.Core;
using Tsavorite.core;

namespace Rum.KeyValue.Devices;

/// <summary>
/// A file on remote memory as the engine wants its devices. What it calls segments are ranges of the one file: they
/// cost nothing of their own, and what is truncated is discarded by pages of the engine's.
/// </summary>
internal sealed class SiloDevice(SiloStore store, RumFile file) : StorageDeviceBase(file.Name, SectorOf(file.Name), -1)
{
    /// <summary>The largest page that a log of the engine's has.</summary>
    public const long Part = 16L << 20;

    // What the engine calls a database's log, and the file with its collections and large values, whose places are in
    // records of the log.
    private const string Log = "/hlog.",
        Objects = "/hlog_objs.";

    // The append-only log is written by whole pages, since a part of one must be read before it can be written. The
    // other log is read record by record, and what is copied with a record is most of what it costs.
    private const string AppendLog = "/aof.log.";
    private const uint Sector = 512;

    // Only while an older store is recovered does the engine name another segment of objects than the first.
    private const long OldObjectSegment = 64L << 20;

    private readonly bool _isLog = file.Name.Contains(Log, StringComparison.Ordinal),
        _hasObjects = file.Name.Contains(Objects, StringComparison.Ordinal);
    private readonly WriteOrder _order = new();
    private long _truncated,
        _logEnd = long.MaxValue,
        _writtenUntil = file.Length;

    /// <summary>Opens one.</summary>
    public static SiloDevice Of(SiloStore store, RumFile file)
    {
        var device = new SiloDevice(store, file);
        if (device._hasObjects && file.Length > 0)
            store.HasObjects = true;
        return device;
    }

    /// <summary>
    /// The least that is read or written of a file. The engine reads its log by the largest sector among the files that
    /// belong to it, those of checkpoints too.
    /// </summary>
    public static uint SectorOf(string name) => NamesAppendLog(name) ? Layout.PageSize : Sector;

    /// <summary>The file.</summary>
    public RumFile File => file;

    /// <summary>Whether it is a database's append-only log.</summary>
    public bool IsAppendLog => Barrier is not null;

    /// <summary>Null unless it is one.</summary>
    public CommitBarrier? Barrier { get; } = NamesAppendLog(file.Name) ? new() : null;

    /// <summary>Whether each write stays behind all before it, see <see cref="WriteOrder"/>.</summary>
    public bool WritesInOrder => _isLog || IsAppendLog;

    /// <summary>
    /// Whether the engine may wait, when a read or write ends, for others: those of its collections and large values,
    /// once there are any.
    /// </summary>
    public bool CallbacksWait => _isLog && store.HasObjects;

    /// <summary>Where the last write ends; before the first one, the file.</summary>
    public long WrittenUntil => Volatile.Read(ref _writtenUntil);

    /// <summary>In which order reads and writes are sent.</summary>
    public WriteOrder Order => _isLog || _hasObjects ? store.OrderOfLogs : _order;

    /// <summary>Reads that wait for records which are not written yet.</summary>
    public HeldReads Held { get; } = new();

    /// <summary>Gets the offset, the memory and the length of each write before it is sent.</summary>
    public Action<long, nint, int>? BeforeWrite { get; set; }

    /// <summary>The same for each read, before the engine sees what it brought.</summary>
    public Action<long, nint, int>? AfterRead { get; set; }

    /// <summary>
    /// Where a recovered log of records ends in the silos; it only grows then. Scans read and walk its last page
    /// beyond that, and must find zeros: nothing of a former life, and no half of a write.
    /// </summary>
    public long LogEnd
    {
        get => Volatile.Read(ref _logEnd);
        set => Volatile.Write(ref _logEnd, value);
    }

    /// <summary>Where it belongs.</summary>
    public SiloStore Store => store;

    /// <inheritdoc/>
    public override void Initialize(
        long segmentSize,
        LightEpoch? epoch = null,
        bool omitSegmentIdFromFilename = false
    ) => base.Initialize(_hasObjects ? OldObjectSegment : segmentSize, epoch, omitSegmentIdFromFilename);

    /// <inheritdoc/>
    public override void ReadAsync(
        int segmentId,
        ulong sourceAddress,
        nint destinationAddress,
        uint readLength,
        DeviceIOCompletionCallback callback,
        object context
    ) =>
        DeviceRequest.Start(
            this,
            writes: false,
            Offset(segmentId, sourceAddress),
            destinationAddress,
            readLength,
            callback,
            context
        );

    /// <inheritdoc/>
    public override void WriteAsync(
        nint sourceAddress,
        int segmentId,
        ulong destinationAddress,
        uint numBytesToWrite,
        DeviceIOCompletionCallback callback,
        object context
    )
    {
        if (_hasObjects)
            store.HasObjects = true;
        long offset = Offset(segmentId, destinationAddress);
        Held.NoteWrite();
        BeforeWrite?.Invoke(offset, sourceAddress, (int)numBytesToWrite);
        (long from, long until) =
            _isLog && context is PageAsyncFlushResult<Empty> flush
                ? NewRecords.Of(flush, store.Pages!.Value.Store)
                : (offset, offset + numBytesToWrite);
        Volatile.Write(ref _writtenUntil, until);
        nint memory = sourceAddress + (nint)(from - offset);
        DeviceRequest.Start(this, writes: true, from, memory, (uint)(until - from), callback, context);
    }

    /// <inheritdoc/>
    public override void TruncateUntilAddressAsync(long toAddress, AsyncCallback callback, IAsyncResult result)
    {
        // Each page begins with a header that is read while anything of the page counts, so none may be cut.
        long until = toAddress & -(store.Pages is { } pages && !_hasObjects ? pages.Append : Part),
            from = Interlocked.Read(ref _truncated);
        while (from < until)
        {
            long seen = Interlocked.CompareExchange(ref _truncated, until, from);
            if (seen == from)
            {
                // From the beginning: only a range that is discarded as a whole leaves nothing at the silos.
                _ = DiscardAsync(0, until, callback, result);
                return;
            }
            from = seen;
        }
        callback(result);
    }

    /// <inheritdoc/>
    public override void TruncateUntilAddress(long toAddress) =>
        TruncateUntilAddressAsync(toAddress, static _ => { }, null!);

    /// <inheritdoc/>
    public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result) =>
        _ =
            segmentSize < 0
                ? DiscardAsync(0, file.Length, callback, result)
                : DiscardAsync(segment * segmentSize, segmentSize, callback, result);

    /// <inheritdoc/>
    public override long GetFileSize(int segment) => file.Length;

    /// <inheritdoc/>
    public override void Reset() => Interlocked.Exchange(ref _truncated, 0);

    /// <inheritdoc/>
    public override void Dispose() => file.DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static bool NamesAppendLog(string name) => name.Contains(AppendLog, StringComparison.Ordinal);

    private long Offset(int segment, ulong address) => (long)address + (segmentSize < 0 ? 0 : segment * segmentSize);

    // What couldn't be given back now is only room, which the next truncation takes along.
    private async Task DiscardAsync(long from, long length, AsyncCallback callback, IAsyncResult result)
    {
        try
        {
            await file.DiscardAsync(from, length).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RumException or ObjectDisposedException)
        {
            store.Note(e);
        }
        callback(result);
    }
}
