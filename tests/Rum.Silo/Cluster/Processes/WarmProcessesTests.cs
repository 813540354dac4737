using System.Diagnostics;

namespace Rum.Cluster.Tests.Processes;

/// <summary>Without the reuse of processes no other test would fail: they would only take longer.</summary>
public sealed class WarmProcessesTests
{
    [Fact]
    public async Task A_silo_runs_in_the_process_of_one_that_has_stopped()
    {
        var pool = new WarmProcesses();

        int first = await RunSiloAsync(pool),
            second = await RunSiloAsync(pool);

        using Process idle = Assert.IsType<Process>(pool.Take());
        idle.Kill();
        Assert.Equal((first, first), (second, idle.Id));
    }

    [Fact]
    public async Task A_process_that_has_died_in_the_pool_is_not_handed_out()
    {
        var pool = new WarmProcesses();
        Process rum = WarmProcesses.Start();
        pool.Give(rum);

        rum.Kill();
        await rum.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Null(pool.Take());
    }

    private static async Task<int> RunSiloAsync(WarmProcesses pool)
    {
        using var directory = new TemporaryDirectory();
        string machines = directory.File("machines.csv");
        File.WriteAllText(machines, $"127.0.0.1:{Ports.Free()}\n");
        using RumProcess silo = RumProcess.StartSilo(
            pool,
            isRestart: false,
            ["silo", "run", "--machines", machines, "--memory", "256M", "--data", directory.File("data"), "--init"]
        );
        int id = silo.Id;
        await silo.StartsPlaneAsync();
        await silo.RecycleAsync(Eventually.Patience);
        return id;
    }
}
