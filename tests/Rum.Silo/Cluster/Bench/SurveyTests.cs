using System.Text.Json;
using Rum.Cli.Survey;
using Rum.FastPath.Keys;

namespace Rum.Cluster.Tests.Bench;

/// <summary><c>rum bench --cluster</c>.</summary>
public sealed class SurveyTests
{
    private static readonly SiloFigures Healthy = new(1, "10.0.0.1:7400")
    {
        RoundTripUs = 20,
        RouteMtu = 9000,
        PacketBytesOut = 4252,
        PacketBytesIn = 4252,
        FaultP50Us = 40,
        ScanMibPerSecond = 1000,
    };

    [Fact]
    public async Task It_measures_a_running_silo_and_leaves_nothing_there()
    {
        Needs.Userfaultfd();
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        (int exit, string output, string errors) = await RumProcess.RunAsync([
            "bench",
            "--cluster",
            "--machines",
            cluster.Machines,
            "--json",
        ]);
        Assert.True(exit == 0, errors + output);
        JsonElement silo = JsonDocument.Parse(output).RootElement;
        double Figure(string name) => silo.GetProperty(name).GetDouble();
        Assert.Equal(cluster.Address(0).ToString(), silo.GetProperty("endpoint").GetString());
        Assert.InRange(Figure("route_mtu"), 4252, 65_536);
        Assert.InRange(Figure("fault_p99_us"), Figure("fault_p50_us"), 1e7);
        Assert.All(["round_trip_us", "packet_bytes_in", "fault_p50_us", "scan_mib_per_second"], name =>
            Assert.True(Figure(name) > 0, name)
        );
        Assert.NotEqual(0, silo.GetProperty("advice").GetArrayLength());
        (_, output, _) = await RumProcess.RunAsync("segment", "list", "--machines", cluster.Machines, "--json");
        Assert.DoesNotContain("\"id\"", output);
    }

    [Fact]
    public async Task The_charts_test_measures_only_the_path_with_a_tenant_key()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            tenant = directory.File("web.key");
        ClusterKeys.Create(root);
        File.WriteAllText(tenant, ClusterKeys.Read(root).OfTenantNamed("web"));
        using var cluster = new TestCluster(1) { KeyFile = root };
        await cluster.StartAllAsync();
        const string Start = "command: [rum, bench";
        string[] options = File.ReadLines(Path.Combine(Repository.Root, "k8s/chart/templates/test.yaml"))
            .Single(static line => line.Contains(Start))
            .Split(Start)[1]
            .Split([',', ' ', ']'], StringSplitOptions.RemoveEmptyEntries);
        using RumProcess rum = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_KEY_FILE"] = tenant, ["RUM_MACHINES"] = cluster.Machines },
            ["bench", .. options, "--json"]
        );
        Assert.True(await rum.ExitAsync() == 0, rum.Errors + rum.Output);
        JsonElement silo = JsonDocument.Parse(rum.Output).RootElement;
        Assert.True(silo.GetProperty("round_trip_us").GetDouble() > 0);
        Assert.Equal(0, silo.GetProperty("fault_p50_us").GetDouble());
    }

    [Fact]
    public void The_advice_names_what_limits_a_silo()
    {
        static void Expect(SiloFigures silo, params string[] beginnings) =>
            Assert.Equal(beginnings, silo.Advice, static (beginning, advice) => advice.StartsWith(beginning));
        const string Local = "Faults are limited by this machine",
            Cpu = "Scans are limited by CPU time";
        Expect(Healthy, Local, Cpu);
        Expect(Healthy with { RouteMtu = 1500, PacketBytesIn = 1180 }, "The MTU of 1500 splits", Local, Cpu);
        Expect(Healthy with { PacketBytesIn = 1180 }, "This machine's MTU is 9000, but only short", Local, Cpu);
        Expect(Healthy with { LossPercent = 1.5 }, "1.5% of requests", Local, "Scans are limited by the packet loss");
        Expect(Healthy with { LinkMbit = 10_000 }, Local, "Scans are limited by this machine's link of 10000");
        Expect(
            Healthy with
            {
                RoundTripUs = 500,
                FaultP50Us = 520,
                ScanMibPerSecond = 900,
            },
            "Faults are limited by the round trip",
            "Scans are limited by the round trip"
        );
        Expect(Healthy with { Error = "It is draining" }, "It is draining");
    }
}
