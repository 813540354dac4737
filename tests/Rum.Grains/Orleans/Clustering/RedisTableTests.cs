using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using StackExchange.Redis;

namespace Rum.Grains.Tests.Clustering;

/// <summary>The same suite against Microsoft's provider, which shows that it asks no more than Orleans does.</summary>
public sealed class RedisTableTests(RedisTableTests.Redis redis)
    : MembershipTableConformance,
        IClassFixture<RedisTableTests.Redis>
{
    private const string Program = "/usr/bin/redis-server";

    protected override IMembershipTable Connect()
    {
        Needs.Installed(File.Exists(Program), Program);
        return redis.Table;
    }

    public sealed class Redis : IAsyncLifetime
    {
        private Server? _server;
        private IHost? _host;

        public IMembershipTable Table => _host!.Services.GetRequiredService<IMembershipTable>();

        public async ValueTask InitializeAsync()
        {
            if (!File.Exists(Program))
                return;
            int port = Ports.Free();
            _server = new Server(port);
            await _server.SaysAsync("Ready to accept connections");
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleans(silo =>
                silo.UseRedisClustering(options =>
                        options.ConfigurationOptions = ConfigurationOptions.Parse($"127.0.0.1:{port}")
                    )
                    .Configure<ClusterOptions>(static options => options.ClusterId = ClusterId)
            );
            _host = builder.Build();
        }

        public async ValueTask DisposeAsync()
        {
            if (_host is IAsyncDisposable host)
                await host.DisposeAsync();
            _server?.Dispose();
        }
    }

    private sealed class Server(int port)
        : TestProcess(
            Program,
            ["--port", $"{port}", "--bind", "127.0.0.1", "--save", ""],
            new Dictionary<string, string>()
        );
}
