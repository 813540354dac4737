using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Rum;
using Rum.SharedMap.Caching;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the health check of shared maps to a host.</summary>
public static class RumSharedMapHealthCheckExtensions
{
    /// <summary>
    /// Adds a health check of the host's shared maps and caches, keyed or not. It fails unless each of their partitions
    /// can be opened and answers within the timeout, by default five seconds.
    /// </summary>
    public static IHealthChecksBuilder AddRumSharedMap(
        this IHealthChecksBuilder builder,
        string name = "rum-map",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null
    ) =>
        builder.Add(
            new(name, static services => new Check(services), failureStatus, tags, timeout ?? TimeSpan.FromSeconds(5))
        );

    private sealed class Check(IServiceProvider services) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context,
            CancellationToken cancellationToken = default
        )
        {
            RumSharedMap[] maps =
            [
                .. All<RumSharedMap>(),
                .. All<IBufferDistributedCache>().OfType<SharedCache>().Select(static it => it.Map),
            ];
            HealthStatus failure = context.Registration.FailureStatus;
            if (maps.Length == 0)
                return new(failure, "There is no map to check: call services.AddRumSharedMap or AddRumSharedCache.");
            try
            {
                await Task.WhenAll(maps.Select(map => map.CountAsync(cancellationToken))).ConfigureAwait(false);
                return HealthCheckResult.Healthy("All partitions answer.");
            }
            catch (RumSharedMapException unusable)
            {
                return new(failure, unusable.Message);
            }
        }

        private IEnumerable<T> All<T>() =>
            services.GetServices<T>().Concat(services.GetKeyedServices<T>(KeyedService.AnyKey));
    }
}
