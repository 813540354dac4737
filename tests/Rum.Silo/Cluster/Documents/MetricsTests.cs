using System.Net;
using Rum.Cluster.Tests.Processes;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Documents;

/// <summary>What a silo tells Prometheus is what docs/reference/metrics.md says.</summary>
public sealed class MetricsTests
{
    [Fact]
    public async Task ASilosMetricsAreThoseOfTheTable()
    {
        int port = Ports.Free();
        using var collector = new OtlpListener();
        using RumProcess silo = RumProcess.Start(
            "silo",
            "run",
            "--dev",
            "--plane",
            "orleans",
            "--self",
            $"127.0.0.1:{port}",
            "--memory",
            "64M",
            "--otlp",
            collector.Address
        );
        await collector.TakeAsync("/otlp/v1/metrics", "rum.silo.driver.frames.sent");
        await silo.SaysAsync("Orleans has joined its cluster");
        await silo.ReadyAsync(port);
        (HttpStatusCode status, string text) = await RumProcess.GetAsync(port, "/metrics");
        Assert.Equal(HttpStatusCode.OK, status);

        Assert.Contains("\nrum_silo_ready 1\n", text);
        Assert.Contains("\nrum_cluster_silos{state=\"up\"} 1\n", text);
        Assert.Contains("\nrum_cluster_memory_capacity_bytes 67108864\n", text);
        foreach (string prefix in (string[])["rum_cluster_", "rum_council_", "rum_orleans_", "rum_silo_"])
            MetricsTable.Check(text, prefix);

        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.File("machines.csv"), $"127.0.0.1:{port}");
        int own = Ports.Free();
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = directory.File("machines.csv"),
            ["RUM_CACHE"] = "4M",
            ["RUM_METRICS"] = $"{own + 80}",
        };
        using var program = NativeProgram.Start(NativeProgram.CompileOwn("worker", directory), environment);
        await program.WaitForAsync("ready");
        (status, text) = await RumProcess.GetAsync(own, "/metrics");
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Contains("\nrum_client_cache_limit_bytes 4194304\n", text);
        MetricsTable.Check(text, "rum_client_");
        await collector.TakeAsync("/otlp/v1/metrics", "rum.usage.program");
    }

    [Fact]
    public void UnitsAreBaseUnitsAndStandLast()
    {
        string text = PrometheusText.Write([
            (
                new Metric("rum.x.bytes.sent", "By", "Back\\slash", true)
                {
                    Family = "rum.driver.bytes.sent",
                    Label = "driver",
                    LabelValue = "a\"b",
                },
                3
            ),
            (new Metric("rum.sync.time", "ns", "Time", true), 1_500_000_000),
            (new Metric("rum.pages", "{page}", "Pages", false), long.MaxValue),
        ]);
        Assert.Equal(
            """
            # HELP rum_driver_sent_bytes_total Back\\slash
            # TYPE rum_driver_sent_bytes_total counter
            rum_driver_sent_bytes_total{driver="a\"b"} 3
            # HELP rum_pages Pages
            # TYPE rum_pages gauge
            rum_pages 9223372036854775807
            # HELP rum_sync_seconds_total Time
            # TYPE rum_sync_seconds_total counter
            rum_sync_seconds_total 1.5

            """.ReplaceLineEndings("\n"),
            text
        );
    }
}
