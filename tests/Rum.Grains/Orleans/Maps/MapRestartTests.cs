using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Rum.Grains.Tests.Maps;

/// <summary>Each of these starts Orleans hosts of its own.</summary>
[Trait("kind", "long")]
public sealed class MapRestartTests
{
    [Fact]
    public async Task A_development_silo_needs_no_key_file_and_waits_for_a_port_that_is_in_use()
    {
        int port = Ports.Free();
        using var squatter = new TcpListener(IPAddress.Loopback, port + 60);
        squatter.Start();
        using var dev = RumProcess.Start("silo", "run", "--dev", "--self", $"127.0.0.1:{port}", "--plane", "auto");
        await dev.WaitForErrorAsync("cannot serve shared maps");
        squatter.Stop();
        using var map = new RumSharedMap(new() { Endpoints = $"127.0.0.1:{port + 60}" });
        Assert.Equal(await map.SetAsync("key", new byte[1]), (await map.GetAsync("key"))?.Version);
        await dev.StopAsync();
    }

    [Fact]
    public async Task Lost_pages_fail_a_map_until_it_is_deleted_and_only_empty_a_cache()
    {
        string endpoint = $"127.0.0.1:{Ports.Free()}";
        using var cluster = new TestCluster(1, "--plane", "orleans", "--map", endpoint);
        await cluster.StartAllAsync();
        var options = new RumSharedMapOptions { Endpoints = endpoint };
        using RumSharedMap map = new(options),
            cache =
                new(
                    new()
                    {
                        Endpoints = endpoint,
                        Name = "cache",
                        DiscardLostData = true,
                    }
                );
        await map.SetAsync("key", new byte[1]);
        await cache.SetAsync("key", new byte[1]);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(endpoint)).Status);
        await cluster.RestartAsync(0);
        Assert.Null(await cache.GetAsync("key"));
        Assert.Contains("Restore a snapshot", await MapSetupTests.FailureAsync(options, RumSharedMapError.DataLost));
        HealthReportEntry health = await CheckAsync(endpoint);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("Restore a snapshot", health.Description);
        await map.DeleteAsync();
        Assert.NotNull(await map.CompareAndSwapAsync("key", 0, new byte[1]));
    }

    private static async Task<HealthReportEntry> CheckAsync(string endpoint)
    {
        IServiceCollection services = new ServiceCollection().AddLogging();
        services.AddRumSharedMap(it => it.Endpoints = endpoint);
        services.AddHealthChecks().AddRumSharedMap(timeout: Eventually.Patience);
        await using ServiceProvider provider = services.BuildServiceProvider();
        return (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["rum-map"];
    }
}
