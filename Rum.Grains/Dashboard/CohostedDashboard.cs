using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Rum.Grains.Dashboard;

/// <summary>
/// Serves the dashboard of an application's own silo on RUM's HTTP address. That shows the application's grains and log
/// too, so it takes a DashboardPassword or a development silo to switch it on.
/// </summary>
internal sealed partial class CohostedDashboard(IServiceProvider services, bool added)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private DashboardPages? _pages;

    /// <summary>AddDashboard may be called before or after this.</summary>
    public static void AddTo(IServiceCollection services, SiloSettings settings)
    {
        if (settings.Http is not null && (settings.Dev || settings.Orleans.DashboardPassword.Length > 0))
            services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => new CohostedDashboard(
                provider,
                DashboardRoutes.IsAdded(services)
            ));
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(CohostedDashboard), ServiceLifecycleStage.Active, StartAsync, StopAsync);

    private Task StartAsync(CancellationToken cancellation)
    {
        var node = services.GetRequiredService<SiloNode>();
        ILogger log = services.GetRequiredService<ILoggerFactory>().CreateLogger("Rum.Silo");
        if (!added && node.Settings.Orleans.DashboardPassword.Length > 0)
            LogNotAdded(log);
        // The application may serve something there itself.
        if (added && node.Dashboard is null)
        {
            _pages = new DashboardPages(node, log);
            _pages.Use(services);
        }
        return Task.CompletedTask;
    }

    private Task StopAsync(CancellationToken cancellation)
    {
        _pages?.Dispose();
        return Task.CompletedTask;
    }

    [LoggerMessage(881, LogLevel.Warning, "DashboardPassword is set, but there is no dashboard: call AddDashboard()")]
    private static partial void LogNotAdded(ILogger log);
}
