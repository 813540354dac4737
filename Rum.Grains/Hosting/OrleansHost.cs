using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Rum.Grains.Hosting;

/// <summary>One run of an Orleans host. Started once and ended once.</summary>
/// <param name="host">Its own from now on.</param>
/// <param name="fatal">Completes with the cause when the host cannot go on.</param>
internal sealed class OrleansHost(IHost host, Task<string> fatal)
{
    private static readonly TimeSpan DisposePatience = TimeSpan.FromSeconds(10);

    private Task _starting = Task.CompletedTask;

    public IServiceProvider Services => host.Services;

    public Task<string> Fatal => fatal;

    public Task StartAsync(CancellationToken cancellation) => _starting = host.StartAsync(cancellation);

    /// <summary>
    /// Stops the host, gracefully for as long as <paramref name="grace"/>, and disposes it. A start must have been
    /// cancelled before. Takes up to a minute if the membership table is unreachable.
    /// </summary>
    public async Task EndAsync(TimeSpan grace)
    {
        await _starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var graceful = new CancellationTokenSource(grace);
        try
        {
            await (_starting.IsCompletedSuccessfully ? host.StopAsync(graceful.Token) : StopUnstartedAsync());
        }
        finally
        {
            await ((IAsyncDisposable)host).DisposeAsync().AsTask().WaitAsync(DisposePatience);
        }
    }

    // Orleans refuses to stop a silo that has not finished starting. It then keeps its ports, and once it is disposed
    // its directory spins on a CPU forever. So the lifecycle is stopped directly.
    private async Task StopUnstartedAsync()
    {
        await Services.GetRequiredService<ISiloLifecycleSubject>().OnStop(new CancellationToken(canceled: true));
        // Disposing the silo now waits for a signal that only its own StopAsync gives.
        var silo = Services.GetRequiredService<Orleans.Runtime.Silo>();
        FieldInfo? signal = silo.GetType()
            .GetField("siloTerminatedTask", BindingFlags.Instance | BindingFlags.NonPublic);
        (signal?.GetValue(silo) as TaskCompletionSource<int>)?.TrySetResult(0);
    }
}
