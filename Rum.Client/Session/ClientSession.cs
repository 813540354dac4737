using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Diagnostics;
using Rum.Native;

namespace Rum.Session;

/// <summary>
/// One client's share of one session, with the handles that it has opened. Invariant: it is released only after all of
/// them are closed, so that none can reach the memory of a later session. Any thread.
/// </summary>
internal sealed class ClientSession
{
    private const int ProbeMs = 2_000;

    private readonly ILogger _logger;
    private readonly CancellationTokenRegistration _lostRegistration;
    private readonly HashSet<ISessionHandle> _handles = [];
    private readonly Disposal _disposal = new();

    // Calls of the control plane.
    private readonly UseGate _underWay = new();
    private Task<ClientHealth>? _probe;
    private volatile bool _expired;

    private ClientSession(NativeSession native, RumClientOptions options, ILogger logger)
    {
        (Native, Options, _logger) = (native, options, logger);
        _lostRegistration = native.Lost.UnsafeRegister(
            static state => RumClientLog.SessionLost((ILogger)state!),
            logger
        );
        RumClientMetrics.Started();
    }

    internal NativeSession Native { get; }

    internal RumClientOptions Options { get; }

    /// <summary>Null unless a host owns it.</summary>
    internal ShutdownDeadline? Deadline { get; private init; }

    internal WaitThreads Waiters => Native.Waiters;

    internal bool IsLost => Native.Lost.IsCancellationRequested;

    /// <summary>Whether it takes no new handles any more.</summary>
    internal bool IsEnding => _disposal.HasBegun;

    /// <summary>Whether it takes no calls any more.</summary>
    internal bool HasEnded => _underWay.IsClosed;

    /// <summary>Whether <see cref="ExpireAsync"/> has begun to close its handles.</summary>
    internal bool IsExpired => _expired;

    internal bool WritesNamedSegments => HasSegment(static it => it.Access == RumAccess.Write && !it.Key.IsAnonymous);

    internal static async Task<ClientSession> OpenAsync(
        RumClientOptions options,
        IRumControlPlane? plane,
        ILogger logger,
        ShutdownDeadline? deadline,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        using RumOperation operation = RumOperation.Start("connect");
        Task<NativeSession>? connecting = null;
        try
        {
            if (plane is not null)
                options = await plane.PrepareAsync(options, cancellationToken).ConfigureAwait(false);
            // A copy: whoever made the options may change them.
            RumClientOptions settings = options with { };
            connecting = OnOwnThread(() => NativeSession.Acquire(settings));
            NativeSession native = await connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
            RumClientLog.Connected(logger, settings.Silos ?? settings.Machines ?? "local dev silo");
            return new ClientSession(native, settings, logger) { Deadline = deadline };
        }
        catch (OperationCanceledException)
        {
            _ = connecting?.ContinueWith(
                static late => late.Result.Release(),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion,
                TaskScheduler.Default
            );
            throw;
        }
        catch (Exception failure)
        {
            operation.Failed(failure);
            RumClientLog.ConnectFailed(logger, failure.Message);
            throw;
        }
    }

    /// <summary>What a handle throws once its client has moved on from this session.</summary>
    internal static SessionExpiredException Expired(string what) =>
        new(
            RumError.SessionExpired,
            $"{what} belongs to a session that the silos ended. Anonymous memory is gone, and named segments are as "
                + "last flushed. The client reconnects by itself: open it again."
        );

    /// <summary>Returns when the session is lost, or after the timeout.</summary>
    internal async Task WhenLostAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(Native.Lost, cancellationToken);
        await Task.Delay(timeout, either.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary><paramref name="entered"/> is left when the call has ended, or isn't made.</summary>
    internal async ValueTask ControlAsync(
        string name,
        Func<int> call,
        Action? undo,
        CancellationToken cancellationToken,
        UseGate? entered = null
    )
    {
        if (!_underWay.TryEnter())
        {
            entered?.Exit();
            throw Unusable();
        }
        var control = new ControlCall(call, undo, () =>
        {
            entered?.Exit();
            _underWay.Exit();
        });
        using RumOperation operation = RumOperation.Start(name);
        try
        {
            await Waiters.RunAsync(control, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (operation.Failed(failure))
        {
            throw;
        }
    }

    /// <summary>Opens a handle and registers it. If the session ends meanwhile, it is closed again.</summary>
    internal async ValueTask<T> AddAsync<T>(Func<ValueTask<T>> open)
        where T : ISessionHandle
    {
        Enter();
        try
        {
            T handle = await open().ConfigureAwait(false);
            lock (_handles)
            {
                if (!IsEnding && _handles.Add(handle))
                    return handle;
            }
            await handle.EndAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw Unusable();
        }
        finally
        {
            _underWay.Exit();
        }
    }

    /// <summary>The handle is closed, and makes no more calls.</summary>
    internal void Remove(ISessionHandle handle)
    {
        lock (_handles)
            _handles.Remove(handle);
    }

    internal bool HasSegment(Func<RumSegment, bool> matches)
    {
        lock (_handles)
            return _handles.OfType<RumSegment>().Any(matches);
    }

    internal RumStatistics GetStatistics()
    {
        Enter();
        try
        {
            return new RumStatistics(Calls.Statistics());
        }
        finally
        {
            _underWay.Exit();
        }
    }

    /// <summary>
    /// Throws unless the silos answer. Not on the wait threads, all of which may be waiting for those silos.
    /// </summary>
    internal Task<ClientHealth> ProbeAsync()
    {
        lock (_handles)
            return _probe is { IsCompleted: false } ? _probe : _probe = OnOwnThread(Probe);
    }

    /// <summary>Disposes its handles and releases the session. Then throws the first handle's failure.</summary>
    internal ValueTask CloseAsync() => _disposal.RunAsync(() => EndAsync(static handle => handle.EndAsync()));

    /// <summary>The same for a lost session whose handles are still in use: they throw from now on.</summary>
    internal ValueTask ExpireAsync()
    {
        _expired = true;
        return _disposal.RunAsync(() => EndAsync(static handle => handle.ExpireAsync()));
    }

    /// <summary>Waits for a disposal, but not beyond a host's shutdown.</summary>
    internal ValueTask AwaitAsync(ValueTask disposal) => Deadline?.AwaitAsync(disposal.AsTask(), this) ?? disposal;

    internal Exception Unusable() =>
        _expired ? Expired("The call") : new ObjectDisposedException(typeof(RumClient).FullName);

    internal static Task<T> OnOwnThread<T>(Func<T> blocks) =>
        Task.Factory.StartNew(blocks, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Enter()
    {
        if (!_underWay.TryEnter())
            throw Unusable();
    }

    private ClientHealth Probe()
    {
        Enter();
        try
        {
            RumErrors.ThrowOnFailure(LibRum.rum_client_probe(ProbeMs, out int serving, out int dead));
            RumSegment[] open;
            lock (_handles)
                open = [.. _handles.OfType<RumSegment>()];
            return new(
                serving,
                dead,
                [.. open.Where(static it => it.IsLost()).Select(static it => it.Title).Distinct()]
            );
        }
        finally
        {
            _underWay.Exit();
        }
    }

    private async Task EndAsync(Func<ISessionHandle, ValueTask> close)
    {
        ISessionHandle[] open;
        lock (_handles)
            open = [.. _handles];
        Exception? first = null;
        // While calls are still taken, because a dictionary may have to grow for its last flush.
        foreach (ISessionHandle handle in open)
        {
            try
            {
                await close(handle).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                first ??= failure;
            }
        }

        _underWay.Close();
        await _underWay.Drained.ConfigureAwait(false);
        if (!IsLost)
            _lostRegistration.Dispose();
        RumClientMetrics.Ended();
        await Task
            .Factory.StartNew(
                Native.Release,
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
            .ConfigureAwait(false);
        RumClientLog.Disposed(_logger);
        if (first is not null)
            ExceptionDispatchInfo.Throw(first);
    }
}
