using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Rum.Grains.Hosting;

/// <summary>One run of an Orleans host. Started once and ended once.</summary>
/// <param name="host">Its own from now on.</param>
/// <param name="fatal">Completes with the cause when the host cannot go on.</param>
internal sealed class OrleansHost(IHost host, Task<string> fatal)
{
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
            // Orleans refuses to stop a silo that has not finished starting, which then keeps its ports. And the
            // directory of a silo that is disposed before it has stopped spins on a CPU forever.
            await (
                _starting.IsCompletedSuccessfully
                    ? host.StopAsync(graceful.Token)
                    : Services.GetRequiredService<ISiloLifecycleSubject>().OnStop(new CancellationToken(canceled: true))
            );
        }
        finally
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }
    }
}
