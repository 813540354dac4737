using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Rum.Silo.Http;

namespace Rum.Servers;

/// <summary>
/// The HTTP endpoints of a standby while it waits for the store. A rolling update stops the active server once
/// <see cref="Path"/> succeeds.
/// </summary>
internal sealed class StandbyPages(ServerSettings settings, ILoggerFactory loggers) : IAsyncDisposable
{
    /// <summary>Succeeds if the server is ready, or is connected to the silos and waits to take over.</summary>
    public const string Path = "/health/standby";

    private static readonly TimeSpan RestsAfter = TimeSpan.FromSeconds(10);

    private WebPages? _pages;

    /// <summary>Listens, unless the address is taken: on one machine, the active server has it.</summary>
    public async Task StartAsync(CancellationToken stop)
    {
        if (settings.Http is null)
            return;
        _pages = new WebPages(settings.Http, settings.HttpToken, Map, loggers, RestsAfter);
        try
        {
            await _pages.StartAsync(stop);
        }
        catch (Silo.SiloStartException)
        {
            await DisposeAsync();
        }
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _pages, null)?.DisposeAsync() ?? default;

    private static void Map(WebApplication app)
    {
        app.MapGet("/health/live", static () => Results.Text("live\n"));
        app.MapGet(Path, static () => Results.Text("standing by\n"));
        app.MapGet("/health/ready", static () =>
            Results.Text("not ready: standing by\n", statusCode: StatusCodes.Status503ServiceUnavailable)
        );
    }
}
