using System.Runtime.InteropServices;
using Rum.Native;

namespace Rum.Servers;

/// <summary>
/// Proves again and again that this server still has its files, by a write that the silos refuse as soon as another
/// server has them. A process that was stopped for a while, or cut off, would else answer from its memory what another
/// has changed since.
/// </summary>
internal sealed class Pulse : IAsyncDisposable
{
    private const string Name = "pulse";
    private const int Page = 4096;

    private readonly Action<RumException> _lost;
    private readonly RumFile _file;
    private readonly TimeSpan _every;
    private readonly long _validMs;
    private readonly CancellationTokenSource _stop = new();
    private readonly byte[] _beat = GC.AllocateArray<byte>(Page, pinned: true);
    private readonly Task _beating;
    private long _provenMs;

    private Pulse(RumFile file, TimeSpan lease, Action<RumException> lost)
    {
        _lost = lost;
        _file = file;
        _every = lease / 8;
        _validMs = (long)lease.TotalMilliseconds / 2;
        _provenMs = Environment.TickCount64;
        _beating = Task.Factory.StartNew(
            Beat,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Whether the files were this server's less than half a lease ago.</summary>
    public bool IsFresh => Environment.TickCount64 - Volatile.Read(ref _provenMs) < _validMs;

    /// <summary>For how long it has not been fresh; zero while it is.</summary>
    public TimeSpan StaleFor =>
        TimeSpan.FromMilliseconds(Math.Max(0, Environment.TickCount64 - Volatile.Read(ref _provenMs) - _validMs));

    /// <summary>
    /// Begins; <paramref name="lost"/> hears, once, that the files are lost, or that another may have them. It relies
    /// on no more of <paramref name="lease"/> than the council has granted.
    /// </summary>
    public static async Task<Pulse> StartAsync(RumDirectory directory, TimeSpan lease, Action<RumException> lost)
    {
        RumFile file = await directory.OpenFileAsync(Name).ConfigureAwait(false);
        var granted = TimeSpan.FromMilliseconds(LibRum.rum_client_lease_ms());
        return new(file, granted < lease ? granted : lease, lost);
    }

    /// <summary>Returns when it is fresh. Where the files are lost it doesn't: the process ends.</summary>
    public void Wait() => Wait(CancellationToken.None);

    /// <summary>The same, but it also returns when the token is cancelled.</summary>
    public void Wait(CancellationToken until)
    {
        while (!IsFresh && !until.IsCancellationRequested)
            Thread.Sleep(1);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _beating.ConfigureAwait(false);
        await _file.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    // Who waits for a beat may have all threads of the pool: this has one of its own, and hears of a write's end
    // without them.
    private void Beat()
    {
        using var written = new ManualResetEventSlim();
        RumException? error = null;
        RumFileCompletion done = (_, _, failure) =>
        {
            error = failure;
            written.Set();
        };
        nint beat = Marshal.UnsafeAddrOfPinnedArrayElement(_beat, 0);
        while (!_stop.IsCancellationRequested)
        {
            long asked = Environment.TickCount64;
            BitConverter.TryWriteBytes(_beat, asked);
            written.Reset();
            _file.Write(0, beat, Page, done, null);
            written.Wait();
            // Without its page no beat can ever succeed. A new server gets the store back from a snapshot.
            if (error is SessionExpiredException or ShardLostException)
            {
                _lost(error);
                return;
            }
            // No answer is no proof. The next beat asks again.
            if (error is null)
                Volatile.Write(ref _provenMs, asked);
            _stop.Token.WaitHandle.WaitOne(_every);
        }
    }
}
