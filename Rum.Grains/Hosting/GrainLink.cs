using Microsoft.Extensions.Logging;
using Orleans.Runtime.Placement;
using Rum.Grains.Carrying;
using Rum.Grains.Sessions;

namespace Rum.Grains.Hosting;

/// <summary>
/// The grains of one Orleans host, behind a circuit breaker: after a call has timed out, the link is not used until a
/// grain on every active silo has answered. Any thread.
/// </summary>
internal sealed partial class GrainLink(
    IGrainFactory grains,
    Func<IEnumerable<SiloAddress>> activeSilos,
    TimeSpan patience,
    ILogger log
) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    // A dead silo is out of the table by then, and was logged by the council.
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _closed = new();
    private string _trouble = "";
    private int _checking;

    public GrainCalls Calls { get; } = new(grains, patience);

    /// <summary>Null: heartbeats go directly to the council.</summary>
    public HeartbeatRelay? Heartbeats { get; init; }

    /// <summary>Why the link is not used; empty while it is.</summary>
    public string Trouble => Volatile.Read(ref _trouble);

    /// <summary>A call has timed out.</summary>
    public void Trip()
    {
        string why = $"a grain did not answer within {patience.TotalSeconds:0.##} s";
        if (Interlocked.CompareExchange(ref _trouble, why, "").Length == 0)
            _ = Task.Run(RecoverAsync);
    }

    /// <summary>A call has failed, perhaps long ago. Trips if a silo does not answer now.</summary>
    public async Task CheckAsync()
    {
        if (_closed.IsCancellationRequested || Interlocked.Exchange(ref _checking, 1) == 1)
            return;
        if (await FindUnreachableAsync() is not null)
            Trip();
        Volatile.Write(ref _checking, 0);
    }

    /// <inheritdoc/>
    public void Dispose() => _closed.Cancel();

    private async Task RecoverAsync()
    {
        long warnAtMs = Environment.TickCount64 + (long)WarnAfter.TotalMilliseconds;
        while (!_closed.IsCancellationRequested && await FindUnreachableAsync() is { } silo)
        {
            Volatile.Write(
                ref _trouble,
                $"a grain on {silo.Endpoint} does not answer; check that all silos can reach each other's TCP port"
            );
            if (Environment.TickCount64 >= warnAtMs)
            {
                warnAtMs = long.MaxValue;
                LogUnreachable(Trouble);
            }
            await Task.Delay(Pause, _closed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        Volatile.Write(ref _trouble, "");
    }

    private async Task<SiloAddress?> FindUnreachableAsync()
    {
        SiloAddress[] silos = [.. activeSilos()];
        bool[] answered = await Task.WhenAll(silos.Select(AnswersAsync));
        return silos.Where((_, i) => !answered[i]).FirstOrDefault();
    }

    // A session grain that is keyed by a nonce ignores this call. Each silo has one, so they do not pile up.
    private async Task<bool> AnswersAsync(SiloAddress silo)
    {
        try
        {
            RequestContext.Set(IPlacementDirector.PlacementHintKey, silo);
            string key = GrainKeys.OfDoor((uint)silo.GetConsistentHashCode());
            await grains.GetGrain<ISessionGrain>(key).WatchAsync(0).WaitAsync(patience * 2);
            return true;
        }
        catch (Exception e)
            when (e is OrleansException or TimeoutException or OperationCanceledException or InvalidOperationException)
        {
            return false;
        }
    }

    [LoggerMessage(803, LogLevel.Warning, "{Reason}. Commands go directly to the council meanwhile")]
    private partial void LogUnreachable(string reason);
}
