using System.Globalization;
using System.Net.NetworkInformation;

namespace Rum.Tests;

/// <summary>Debian's Prometheus exporter for Redis finds what its own Grafana dashboard shows.</summary>
public sealed class ExporterTests(SharedServer server) : IClassFixture<SharedServer>
{
    private const string Program = "/usr/bin/prometheus-redis-exporter";

    [Fact]
    public async Task The_dashboard_has_true_figures_and_the_exporter_logs_no_error()
    {
        Needs.Installed(File.Exists(Program), "prometheus-redis-exporter");
        using var client = new RespConnection(server.Port);
        client.Ask("CONFIG", "SET", "maxmemory", "1mb");
        client.Ask("SET", "large", new string('x', 100_000), "EX", "100000");
        client.Ask("SET", "brief", "1", "PX", "1");
        client.Ask("HSET", "hash", "field", "1");
        client.Ask("HGET", "hash", "field");
        client.Ask("MGET", "large", "none");
        await Eventually.Async(() => client.Ask("DBSIZE") == ":2\n", "the key expires");

        int port = Ports.Free();
        using var exporter = new Exporter(server.Port, port);
        Dictionary<string, double> metrics = await ScrapeAsync(port);
        foreach (
            (string name, double least, double most) in (ValueTuple<string, double, double>[])
                [
                    ("up", 1, 1),
                    ("uptime_in_seconds", 0, 3600),
                    ("connected_clients", 2, 2),
                    ("blocked_clients", 0, 0),
                    ("memory_used_bytes", 100_000, 110_000),
                    ("memory_max_bytes", 1 << 20, 1 << 20),
                    ("commands_total{cmd=\"set\"}", 2, 2),
                    ("commands_duration_seconds_total{cmd=\"set\"}", 1e-6, 3600),
                    ("keyspace_hits_total", 2, 2),
                    ("keyspace_misses_total", 1, 1),
                    ("net_input_bytes_total", 100_000, 199_000),
                    ("net_output_bytes_total", 100_000, 199_000),
                    ("db_keys{db=\"db0\"}", 2, 2),
                    ("db_keys_expiring{db=\"db0\"}", 1, 1),
                    ("expired_keys_total", 1, 1),
                    ("evicted_keys_total", 0, 0),
                ]
        )
        {
            double value = Assert.Contains($"redis_{name}", metrics);
            Assert.True(value >= least && value <= most, $"{name} is {value}");
        }
        await exporter.KillAsync();
        Assert.Contains("level=info", exporter.Said);
        Assert.DoesNotMatch("level=(warning|error)", exporter.Said);
    }

    private static async Task<Dictionary<string, double>> ScrapeAsync(int port)
    {
        await Eventually.Async(
            () => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(one => one.Port == port),
            "the exporter listens"
        );
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string page = await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/metrics"));
        return page.Split('\n')
            .Where(static line => line.StartsWith("redis_", StringComparison.Ordinal))
            .ToDictionary(
                static line => line[..line.LastIndexOf(' ')],
                static line => double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture)
            );
    }

    private sealed class Exporter(int server, int port)
        : TestProcess(
            Program,
            ["-redis.addr", $"127.0.0.1:{server}", "-web.listen-address", $"127.0.0.1:{port}"],
            new Dictionary<string, string>()
        );
}
