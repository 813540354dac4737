using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.KeyValue.Engine;
using Rum.Servers;
using Tsavorite.core;

namespace Rum.KeyValue.Devices;

/// <summary>
/// All files of a server, in its directory on remote memory, by the names that the engine gives them.
/// </summary>
internal sealed class SiloStore : INamedDeviceFactoryCreator, IAsyncDisposable
{
    private const string PagesFile = "pages",
        FieldExpiriesFile = "field-expiries";

    private readonly RumDirectory _directory;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _lost = new();
    private volatile bool _hasFieldExpiries,
        _hasNotedFieldExpiries;
    private long _reads,
        _writes,
        _bytesRead,
        _bytesWritten;

    private SiloStore(RumDirectory directory, ILogger logger)
    {
        _directory = directory;
        _logger = logger;
        Room = new Room(logger);
        _hasFieldExpiries = _hasNotedFieldExpiries = directory.ListFiles(FieldExpiriesFile).Any();
    }

    /// <summary>Proves that the files are still this server's.</summary>
    public Pulse Pulse { get; private set; } = null!;

    /// <summary>Runs the engine's callbacks that may wait.</summary>
    public Callbacks Callbacks { get; } = new();

    /// <summary>In which order the databases' logs and their objects are read and written.</summary>
    public WriteOrder OrderOfLogs { get; } = new();

    /// <summary>
    /// Whether its process outlives it. After a failed write the engine would block its callers for good. So the store
    /// is lost then, the engine's writes are dropped as if they had succeeded, and every call ends with
    /// <see cref="ThrowIfLost"/>.
    /// </summary>
    public bool IsEmbedded { get; set; }

    /// <summary>Whether there are collections or large values in the silos, or were.</summary>
    public bool HasObjects { get; set; }

    /// <summary>What <see cref="Keep"/> has found; no page is larger than <see cref="LogPages.Append"/>.</summary>
    public LogPages? Pages { get; private set; }

    /// <summary>Whether <see cref="Keep"/> has found a store whose positions have the scores of Redis.</summary>
    public bool HasRedisPositions { get; private set; }

    /// <summary>Whether <see cref="NoteFieldExpiries"/> was ever called for this store.</summary>
    public bool HasFieldExpiries => _hasFieldExpiries;

    /// <summary>Whether the silos have room.</summary>
    public Room Room { get; }

    /// <summary>
    /// Cancelled when the silos gave the directory to somebody else: what this server holds in memory may be old from
    /// then on.
    /// </summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>The error that cancelled <see cref="Lost"/>.</summary>
    public RumException? LostBecause { get; private set; }

    /// <summary>Reads and writes of the engine that have ended well, and their bytes.</summary>
    public (long Reads, long BytesRead, long Writes, long BytesWritten) Counters =>
        (
            Interlocked.Read(ref _reads),
            Interlocked.Read(ref _bytesRead),
            Interlocked.Read(ref _writes),
            Interlocked.Read(ref _bytesWritten)
        );

    /// <summary>Takes the files of a directory that is open for writing by a session with this lease.</summary>
    public static async Task<SiloStore> OpenAsync(RumDirectory directory, TimeSpan lease, ILogger logger)
    {
        var store = new SiloStore(directory, logger);
        store.Pulse = await Pulse.StartAsync(directory, lease, store.Lose).ConfigureAwait(false);
        return store;
    }

    /// <summary>
    /// The sizes of pages that the logs were made with. Where none are noted, those <paramref name="given"/> are from
    /// now on: stores of before have had them with this much memory.
    /// </summary>
    public LogPages Keep(LogPages given) => Pages ??= KeepAsync(given).GetAwaiter().GetResult();

    private async Task<LogPages> KeepAsync(LogPages given)
    {
        await using RumFile file = await _directory.OpenFileAsync(PagesFile).ConfigureAwait(false);
        // Two sizes, and a byte that is 1 for the positions of Redis. What was not flushed ends at its last byte that
        // isn't zero.
        byte[] noted = new byte[(2 * sizeof(long)) + 1];
        await file.ReadAsync(0, noted).ConfigureAwait(false);
        HasRedisPositions = noted[^1] == 1;
        var kept = new LogPages(
            BinaryPrimitives.ReadInt64LittleEndian(noted),
            BinaryPrimitives.ReadInt64LittleEndian(noted.AsSpan(sizeof(long)))
        );
        if (kept is { Store: > 0, Append: > 0 })
            return kept;
        // A store that exists may hold positions, which cannot be told from other scores.
        HasRedisPositions = !_directory.ListFiles("AOF").Any();
        noted[^1] = HasRedisPositions ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(noted, given.Store);
        BinaryPrimitives.WriteInt64LittleEndian(noted.AsSpan(sizeof(long)), given.Append);
        await file.WriteAsync(0, noted).ConfigureAwait(false);
        await file.FlushAsync().ConfigureAwait(false);
        return given;
    }

    /// <summary>Before a hash field gets an expiry: notes that by an empty file.</summary>
    public void NoteFieldExpiries()
    {
        if (_hasNotedFieldExpiries)
            return;
        _hasFieldExpiries = true;
        try
        {
            RumFile file = _directory.OpenFileAsync(FieldExpiriesFile).AsTask().GetAwaiter().GetResult();
            file.DisposeAsync().AsTask().GetAwaiter().GetResult();
            _hasNotedFieldExpiries = true;
        }
        catch (RumException e)
        {
            // The next call tries again.
            Report(writes: true, FieldExpiriesFile, 0, 0, e);
        }
    }

    /// <inheritdoc/>
    public INamedDeviceFactory Create(string baseName) => new SiloFolder(this, _directory, baseName);

    /// <summary>Counts one that has ended well.</summary>
    public void Count(bool write, int bytes)
    {
        Interlocked.Increment(ref write ? ref _writes : ref _reads);
        Interlocked.Add(ref write ? ref _bytesWritten : ref _bytesRead, bytes);
    }

    /// <summary>Sends a write again later, since the silos are full.</summary>
    public void Wait(DeviceRequest request, OutOfRemoteMemoryException full) => Room.Wait(request, full);

    /// <summary>Says that the directory is somebody else's, or has lost pages.</summary>
    public void Lose(RumException error)
    {
        LostBecause ??= error;
        if (!_lost.IsCancellationRequested && error.Error is RumError.SessionExpired or RumError.Fenced)
            DeviceLog.Lost(_logger, error.Message);
        _lost.Cancel();
    }

    /// <summary>Returns when no other process can have the data, and throws once it is lost.</summary>
    public void WaitUnlessLost()
    {
        Pulse.Wait(Lost);
        ThrowIfLost();
    }

    /// <summary>For calls of this process itself.</summary>
    public void ThrowIfLost()
    {
        if (Lost.IsCancellationRequested)
            throw new ObjectDisposedException(
                nameof(RumKeyValueStore),
                "The store was taken over by another process, or lost with its session or its silos. Dispose this "
                    + $"instance and open it again. Cause: {LostBecause?.Message}"
            );
    }

    /// <summary>Tells of a read or write that failed for good.</summary>
    public void Report(bool writes, string file, long offset, int length, RumException error) =>
        DeviceLog.Failed(_logger, writes ? "writing" : "reading", length, offset, file, error.Message);

    /// <summary>Notes a failure that costs nothing but room.</summary>
    public void Note(Exception error) => DeviceLog.NotDiscarded(_logger, error.Message);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Pulse.DisposeAsync().ConfigureAwait(false);
        Room.Dispose();
        Callbacks.Dispose();
    }
}
