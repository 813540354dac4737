using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Diagnostics;
using Rum.Native;
using Rum.Session;

namespace Rum;

/// <summary>
/// Remote memory for .NET: segments whose bytes live in silos, with a local cache of pages. All members may be called
/// from any thread.
/// One process has one session: clients with equal settings share it, and the last one disposed ends it.
/// </summary>
/// <remarks>
/// Prefer <see cref="RumSegment.ReadAsync(long, Memory{byte}, CancellationToken)"/> and its kin: a missing page then
/// makes only that call wait. Next best is <see cref="RumSegment.PinAsync"/>. A plain load that misses
/// (<see cref="RumSegment.DangerousGetSpan"/>) holds up every garbage collection of the process, and with it every
/// thread, until its page is there.
/// </remarks>
public sealed partial class RumClient : IAsyncDisposable
{
    // How long a call that met the end of its session waits for the client to notice it too.
    private static readonly TimeSpan LossPatience = TimeSpan.FromSeconds(2);

    private readonly ClientSession _first;
    private readonly SessionKeeper? _keeper;
    private readonly ILogger _logger;
    private readonly Disposal _disposal = new();

    internal RumClient(ClientSession first, ILogger logger, SessionKeeper? keeper = null) =>
        (_first, _logger, _keeper) = (first, logger, keeper);

    /// <summary>The settings it was made with.</summary>
    public RumClientOptions Options => Session.Options;

    /// <summary>
    /// Cancelled when the silos ended the session because they restarted or its heartbeats stopped for the lease:
    /// anonymous memory is freed, every page is unmapped and each further call throws
    /// <see cref="SessionExpiredException"/>. A client of <c>AddRumClient</c> then reconnects by itself: only what it
    /// had opened keeps throwing, and this property returns the new session's token.
    /// </summary>
    public CancellationToken SessionLost => Session.Native.Lost;

    /// <summary>Whether it can be used: neither disposed nor its session lost.</summary>
    public bool IsConnected => !_disposal.HasBegun && !Session.IsLost;

    internal WaitThreads Waiters => Session.Waiters;

    private ClientSession Session => _keeper?.Current ?? _first;

    /// <summary>Connects to the silos, or shares the session that this process has.</summary>
    /// <param name="options">Null: the environment's settings, else the local dev silo.</param>
    /// <param name="cancellationToken">Ends the waiting; a session that comes about afterwards is ended again.</param>
    /// <exception cref="RumUnavailableException">No silo answered.</exception>
    /// <exception cref="RumConfigurationException">A setting makes no sense, or this process has a session with other
    /// settings.</exception>
    /// <exception cref="UserfaultfdUnavailableException">This machine doesn't permit user-space page
    /// faults.</exception>
    /// <exception cref="PlatformNotSupportedException">This is not x86-64 Linux.</exception>
    public static ValueTask<RumClient> ConnectAsync(
        RumClientOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ConnectAsync(options, null, cancellationToken);

    /// <summary>As above, and logs to <paramref name="logger"/>.</summary>
    public static async ValueTask<RumClient> ConnectAsync(
        RumClientOptions? options,
        ILogger? logger,
        CancellationToken cancellationToken = default
    )
    {
        logger ??= NullLogger.Instance;
        return new(
            await ClientSession
                .OpenAsync(options ?? new(), null, logger, null, cancellationToken)
                .ConfigureAwait(false),
            logger
        );
    }

    /// <summary>
    /// Allocates a segment of its own. For many small objects use <see cref="RumMemory.Alloc(long)"/>: it costs no
    /// round trip.
    /// </summary>
    /// <param name="bytes">1 to <see cref="Layout.MaxSegmentSize"/>. Untouched pages read as zeros and cost no round
    /// trip.</param>
    /// <param name="allocation">Name, place and charging; default: anonymous, spread, charged.</param>
    /// <param name="cancellationToken">Ends the waiting; a segment that comes about afterwards is freed again.</param>
    /// <exception cref="OutOfRemoteMemoryException">The silos have no room.</exception>
    /// <exception cref="SegmentExistsException">There is a segment with that key.</exception>
    public async ValueTask<RumSegment> AllocateAsync(
        long bytes,
        RumAllocation allocation = default,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, Layout.MaxSegmentSize);
        ValueTask<RumSegment> allocating = CallAsync(
            session => RumSegment.AllocateAsync(session, bytes, allocation, cancellationToken),
            cancellationToken
        );
        RumSegment segment = await NamingAsync(allocation.Name, allocating, allocation.Kind).ConfigureAwait(false);
        RumClientLog.Allocated(_logger, bytes, segment.Id.Value);
        return segment;
    }

    /// <summary>Opens a named segment.</summary>
    /// <exception cref="SegmentNotFoundException">No segment has that key.</exception>
    /// <exception cref="SegmentBusyException">For writing: another session has it open for writing.</exception>
    public ValueTask<RumSegment> OpenAsync(
        SegmentKey key,
        RumAccess access = RumAccess.Write,
        CancellationToken cancellationToken = default
    ) => OpenAsync(key, null, access, cancellationToken);

    /// <summary>Opens the segment of a name.</summary>
    public ValueTask<RumSegment> OpenAsync(
        string name,
        RumAccess access = RumAccess.Write,
        CancellationToken cancellationToken = default
    ) => OpenAsync(name, SegmentKind.Segment, access, cancellationToken);

    /// <summary>Deletes a named segment and its bytes. False: there was none.</summary>
    /// <remarks>A published name is deleted at once, and its readers keep their versions.</remarks>
    /// <exception cref="SegmentBusyException">It is not published, and a session has it open.</exception>
    public async ValueTask<bool> DeleteAsync(SegmentKey key, CancellationToken cancellationToken = default)
    {
        if (key.IsAnonymous)
            throw new ArgumentException("A segment key must not be zero.", nameof(key));
        return await CallAsync(
                session =>
                    session.HasSegment(segment => segment.Key == key && !segment.IsPublished)
                        ? throw RumErrors.Create(
                            RumError.SegmentBusy,
                            $"This client has the segment {key} open. Dispose it first."
                        )
                        : DeleteAsync(session, "delete", () => Calls.Delete(key), cancellationToken),
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    /// <summary>Deletes the segment of a name. False: there was none.</summary>
    public ValueTask<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        NamingAsync(name, DeleteAsync(SegmentKey.FromName(name), cancellationToken));

    /// <summary>
    /// Waits until a name is in another state than the known one: its segment was created, replaced, resized or
    /// deleted, or has lost or recovered pages. Writes to it are no change. A process can have 256 waits at a time.
    /// </summary>
    /// <param name="name">The segment need not exist or be open.</param>
    /// <param name="known">The last result. With the default, it returns as soon as the segment exists.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RumUnavailableException">No silo has answered for 10 seconds.</exception>
    /// <exception cref="RumConfigurationException">A silo is older than RUM 0.4.</exception>
    /// <exception cref="SessionExpiredException">The session was lost. Begin again with the default state.</exception>
    public async ValueTask<RumSegmentState> WaitForChangeAsync(
        string name,
        RumSegmentState known = default,
        CancellationToken cancellationToken = default
    )
    {
        SegmentKey key = SegmentKey.FromName(name);
        ClientSession session = await SessionAsync(cancellationToken).ConfigureAwait(false);
        return await NamingAsync(name, NameWait.RunAsync(session, key, known, cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>
    /// Opens a directory of files, and creates it where it is to be written and there is none. See
    /// <see cref="RumDirectory"/>.
    /// </summary>
    /// <param name="name">1 to 255 bytes of UTF-8; any characters but U+0000. Names of segments are others.</param>
    /// <param name="access">For writing, or for reading beside at most one writer.</param>
    /// <param name="options">Copies; how long to wait for another writer.</param>
    /// <param name="cancellationToken">Ends the waiting; a directory that is opened afterwards is closed again.</param>
    /// <exception cref="SegmentBusyException">For writing: another session has it open for writing.</exception>
    /// <exception cref="SegmentNotFoundException">For reading: there is none.</exception>
    public async ValueTask<RumDirectory> OpenDirectoryAsync(
        string name,
        RumAccess access = RumAccess.Write,
        RumDirectoryOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        RumDirectory.CheckName(name);
        options ??= new RumDirectoryOptions();
        options.Check();
        return await CallAsync(
                session => RumDirectory.OpenAsync(session, name, access, options, cancellationToken),
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    /// <summary>Deletes a directory with all its files. False: there was none.</summary>
    /// <exception cref="SegmentBusyException">A session has it open.</exception>
    public async ValueTask<bool> DeleteDirectoryAsync(string name, CancellationToken cancellationToken = default)
    {
        RumDirectory.CheckName(name);
        return await CallAsync(
                session =>
                    DeleteAsync(session, "delete directory", () => LibRum.rum_dir_delete(name), cancellationToken),
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Returns when every store made before the call, to any segment, is on the silos. The only ordering tool; not
    /// atomic across pages.
    /// </summary>
    /// <exception cref="SessionExpiredException">The session is lost. After a reconnection the first flush throws it
    /// too, if a named segment was open for writing.</exception>
    public async ValueTask FlushAsync(CancellationToken cancellationToken = default)
    {
        ClientSession session = await SessionAsync(cancellationToken).ConfigureAwait(false);
        if (_keeper?.TakeLostWrites() == true)
            throw ClientSession.Expired("A segment that was open for writing");
        nint[] flushed = await SegmentContents.FlushAsync(session.Native, cancellationToken).ConfigureAwait(false);
        await session
            .ControlAsync(
                "flush",
                () => LibRum.rum_client_flush_except(flushed, flushed.Length),
                null,
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    /// <summary>Counters since the session's start, and gauges as of now.</summary>
    public RumStatistics GetStatistics()
    {
        ObjectDisposedException.ThrowIf(_disposal.HasBegun, this);
        return Session.GetStatistics();
    }

    /// <summary>
    /// Disposes its segments (named: flushed and closed; anonymous: freed) and, as the session's last user, ends the
    /// session. Throws what the first failing flush threw, after everything was ended. A client of <c>AddRumClient</c>
    /// waits only for the host's shutdown timeout, or 30 seconds if no host stops it.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        Session.Deadline?.SetDefault();
        return Session.AwaitAsync(_disposal.RunAsync(CloseAsync));
    }

    /// <inheritdoc cref="ClientSession.ProbeAsync"/>
    internal Task<ClientHealth> ProbeAsync()
    {
        ObjectDisposedException.ThrowIf(_disposal.HasBegun, this);
        return Session.ProbeAsync();
    }

    internal ValueTask<RumSegment> OpenAsync(
        string name,
        SegmentKind kind,
        RumAccess access,
        CancellationToken cancellationToken
    ) =>
        NamingAsync(
            name,
            OpenAsync(SegmentKey.FromName(name), SegmentTag.Of(name, kind), access, cancellationToken),
            kind
        );

    private async ValueTask<RumSegment> OpenAsync(
        SegmentKey key,
        SegmentTag? tag,
        RumAccess access,
        CancellationToken cancellationToken
    )
    {
        if (key.IsAnonymous)
            throw new ArgumentException("A segment key must not be zero.", nameof(key));
        RumSegment segment = await CallAsync(
                session => RumSegment.OpenAsync(session, key, tag, access, cancellationToken),
                cancellationToken
            )
            .ConfigureAwait(false);
        RumClientLog.Opened(_logger, key, access, segment.Id.Value);
        return segment;
    }

    private static async ValueTask<bool> DeleteAsync(
        ClientSession session,
        string name,
        Func<int> delete,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await session.ControlAsync(name, delete, null, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (SegmentNotFoundException)
        {
            return false;
        }
    }

    // Not every message has the name: older silos know only its key.
    private static async ValueTask<T> NamingAsync<T>(string? name, ValueTask<T> call, SegmentKind kind = default)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (RumException failure) when (name is not null)
        {
            string cause = SegmentTag.Of(name, kind).Abridge(failure.Message);
            throw RumErrors.Of(failure.Error, $"Segment '{UserText.Printable(name)}': {cause}");
        }
    }

    private async Task CloseAsync()
    {
        if (_keeper is not null)
            await _keeper.StopAsync().ConfigureAwait(false);
        await Session.CloseAsync().ConfigureAwait(false);
    }

    private ValueTask<ClientSession> SessionAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposal.HasBegun, this);
        ClientSession session = Session;
        return _keeper is not null && session.IsLost
            ? new(_keeper.RenewAsync().WaitAsync(cancellationToken))
            : new(session);
    }

    // The first call after a restart of the silos is often what reveals it.
    private async ValueTask<T> CallAsync<T>(Func<ClientSession, ValueTask<T>> call, CancellationToken cancellationToken)
    {
        ClientSession session = await SessionAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await call(session).ConfigureAwait(false);
        }
        catch (RumException failure) when (_keeper is not null && failure.Error == RumError.SessionExpired)
        {
            await session.WhenLostAsync(LossPatience, cancellationToken).ConfigureAwait(false);
            return await call(await SessionAsync(cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);
        }
    }
}
