using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Rum.Hosting;

/// <summary>Whether a client has a session, the silos answer it now, and its open segments are whole.</summary>
internal sealed class RumClientHealthCheck(RumClientConnection connection) : IHealthCheck
{
    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        HealthStatus failure = context.Registration.FailureStatus;
        if (connection.Current is not { } client)
            return new(failure, "RUM is not connected.");
        try
        {
            (int serving, int dead, string[] lost) = await client
                .ProbeAsync()
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
            RumStatistics statistics = client.GetStatistics();
            var data = new Dictionary<string, object>
            {
                ["residentBytes"] = statistics.ResidentBytes,
                ["cacheBytes"] = statistics.CacheBytes,
                ["faultsWaiting"] = statistics.FaultsWaiting,
                ["silos"] = serving,
                ["deadSilos"] = dead,
                ["lostSegments"] = lost.Length,
            };
            if (lost.Length > 0)
            {
                string others = lost.Length > 1 ? $" and {lost.Length - 1} more" : "";
                return new(failure, $"Data of {lost[0]}{others} is lost; see 'rum status'.", data: data);
            }
            return dead == 0
                ? HealthCheckResult.Healthy("RUM is connected.", data)
                : HealthCheckResult.Degraded(
                    $"{dead} of {serving + dead} silos are unresponsive; see 'rum status'.",
                    data: data
                );
        }
        catch (SessionExpiredException)
        {
            return new(failure, "The RUM session has expired, and the client is reconnecting.");
        }
        catch (RumException unavailable)
        {
            return new(failure, unavailable.Message);
        }
        catch (ObjectDisposedException)
        {
            return new(failure, "The RUM client was disposed.");
        }
    }
}
