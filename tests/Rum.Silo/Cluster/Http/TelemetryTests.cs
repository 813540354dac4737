namespace Rum.Cluster.Tests.Http;

/// <summary>Silos and programs tell a collector of OpenTelemetry their counters, commands and faults.</summary>
public sealed class TelemetryTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _port = Ports.Free();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task ACollectorUnderstandsWhatASiloAndAProgramSay()
    {
        using Dashboard dashboard = await Dashboard.StartAsync(_directory);
        using RumProcess silo = StartSilo(dashboard.Address);
        await silo.ReadyAsync(_port);
        using NativeProgram program = StartProgram(dashboard.Address);
        await program.WaitForAsync("ready");
        // What it has to say yet it says at its end.
        Assert.True(await program.EndAsync() == 0, program.Output);
        await dashboard.MetricsAsync("rum-silo");
        await dashboard.SpanAsync("rum-silo", "rum.allocate");
        await dashboard.MetricsAsync("worker");
        await dashboard.SpanAsync("worker", "rum.allocate");
        await dashboard.SpanAsync("worker", "rum.fault");
    }

    [Fact]
    public async Task WithoutACollectorBothSaySoAndEnd()
    {
        string nobody = $"http://127.0.0.1:{Ports.Free()}";
        using RumProcess silo = StartSilo(nobody);
        await silo.WaitForErrorAsync($"No metrics reach {nobody}/v1/metrics");
        await silo.ReadyAsync(_port);
        using NativeProgram program = StartProgram(nobody);
        await program.WaitForAsync("ready");
        Assert.True(await program.EndAsync() == 0, program.Output);
        string complaint = $"rum: RUM_OTLP: export to {nobody} failed: connecting failed";
        Assert.Single(program.Lines, line => line.StartsWith(complaint, StringComparison.Ordinal));
        Assert.Equal(0, await silo.StopAsync());
    }

    private RumProcess StartSilo(string collector) =>
        RumProcess.Start(
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{_port}",
            "--memory",
            "64M",
            "--otlp",
            collector
        );

    private NativeProgram StartProgram(string collector)
    {
        File.WriteAllText(_directory.File("machines.csv"), $"127.0.0.1:{_port}");
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = _directory.File("machines.csv"),
            ["RUM_CACHE"] = "4M",
            ["RUM_OTLP"] = collector,
        };
        return NativeProgram.Start(NativeProgram.CompileOwn("worker", _directory), environment);
    }
}
