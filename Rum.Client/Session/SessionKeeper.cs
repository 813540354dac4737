using Microsoft.Extensions.Logging;
using Rum.Diagnostics;

namespace Rum.Session;

/// <summary>
/// Replaces a hosted client's session when the silos have ended it: in the background, and at once for a call that
/// needs it. Any thread.
/// </summary>
internal sealed class SessionKeeper
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(250),
        PauseMax = TimeSpan.FromSeconds(5);

    // For the other hosted clients of this process to let go of the session that they share.
    private static readonly TimeSpan SharersPatience = TimeSpan.FromSeconds(2);

    private readonly Func<CancellationToken, Task<ClientSession>> _open;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private volatile ClientSession _current;
    private Task<ClientSession>? _attempt;
    private int _lostWrites;

    internal SessionKeeper(ClientSession first, Func<CancellationToken, Task<ClientSession>> open, ILogger logger)
    {
        (_current, _open, _logger) = (first, open, logger);
        _ = KeepAsync();
    }

    /// <summary>The latest session, which may be lost.</summary>
    internal ClientSession Current => _current;

    /// <summary>True once after a session was lost while it had a named segment open for writing.</summary>
    internal bool TakeLostWrites() => Interlocked.Exchange(ref _lostWrites, 0) != 0;

    /// <summary>A live session, or the failure of one attempt to connect, which all callers share.</summary>
    internal Task<ClientSession> RenewAsync()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, typeof(RumClient));
            if (_attempt is { IsCompleted: false })
                return _attempt;
            return _current.IsLost ? _attempt = Task.Run(AttemptAsync) : Task.FromResult(_current);
        }
    }

    /// <summary>Afterwards <see cref="Current"/> does not change.</summary>
    internal async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        Task attempt;
        lock (_gate)
            attempt = _attempt ?? Task.CompletedTask;
        await attempt.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task KeepAsync()
    {
        for (TimeSpan pause = PauseMin; !_stop.IsCancellationRequested; )
        {
            try
            {
                await _current.WhenLostAsync(Timeout.InfiniteTimeSpan, _stop.Token).ConfigureAwait(false);
                await RenewAsync().ConfigureAwait(false);
                pause = PauseMin;
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // The attempt has logged its cause.
                await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
            }
        }
    }

    private async Task<ClientSession> AttemptAsync()
    {
        ClientSession lost = _current;
        if (lost.WritesNamedSegments)
            Volatile.Write(ref _lostWrites, 1);
        await lost.ExpireAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await lost
            .Native.Ended.WaitAsync(SharersPatience, _stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            _current = await _open(_stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            throw new ObjectDisposedException(typeof(RumClient).FullName);
        }
        RumClientLog.Reconnected(_logger);
        return _current;
    }
}
