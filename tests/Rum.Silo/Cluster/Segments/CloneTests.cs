namespace Rum.Cluster.Tests.Segments;

/// <summary>A C program clones segments while real silos fill up, fail, drain and recover.</summary>
public sealed class CloneTests
{
    [Fact]
    public async Task A_sparse_clone_that_does_not_fit_is_refused_and_one_that_fits_stays_writable()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("clones", directory);
        using var cluster = new TestCluster(1) { CouncilMemory = "32M" };
        await cluster.StartAllAsync();
        var environment = new Dictionary<string, string> { ["RUM_MACHINES"] = cluster.Machines, ["RUM_CACHE"] = "1M" };
        using NativeProgram filler = NativeProgram.Start(program, environment, "fills_up");
        await filler.WaitForAsync("ok fills_up");
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_clone_whose_program_is_killed_never_appears()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("clones", directory);
        using var cluster = new TestCluster(2) { Witnesses = 1 };
        await cluster.StartAllAsync();
        var environment = new Dictionary<string, string> { ["RUM_MACHINES"] = cluster.Machines, ["RUM_CACHE"] = "1M" };
        using NativeProgram killed = NativeProgram.Start(program, environment, "is_killed");
        await killed.WaitForAsync("stall");
        using (cluster.Silo(1).Stall())
        {
            killed.Say("");
            await killed.WaitForAsync("cannot be written back since");
            await killed.KillAsync();
        }
        using NativeProgram finder = NativeProgram.Start(program, environment, "finds_none");
        await finder.WaitForAsync("ok finds_none");
    }

    [Theory]
    [InlineData("static")]
    [SoakData("orleans")]
    [Trait("kind", "long")]
    public async Task Clones_survive_a_killed_silo_a_drain_and_in_soak_a_power_cut(string plane)
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("clones", directory),
            root = directory.File("cluster.key"),
            tenant = directory.File("web.key");
        Assert.Equal(0, (await WarmRum.RunAsync("key", "init", root)).Exit);
        File.WriteAllText(tenant, (await WarmRum.RunAsync("key", "tenant", "web", "--key-file", root)).Output);
        using var cluster = new TestCluster(4, "--plane", plane)
        {
            KeyFile = root,
            CouncilMemory = "768M",
            Memory = "768M",
        };
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = cluster.Machines,
            ["RUM_KEY_FILE"] = tenant,
            ["RUM_CACHE"] = "1M",
        };
        string[] Disk(int silo) => ["--snapshots", directory.File($"snapshots-{silo}")];
        async Task StartAsync(int silos)
        {
            for (int silo = 0; silo < silos; silo++)
                cluster.Start(silo, Disk(silo));
            for (int silo = 0; silo < silos; silo++)
                await cluster.ReadyAsync(silo);
        }
        async Task RunAsync(params string[] command) => (await cluster.RumAsync(command)).Succeeded();

        await StartAsync(4);
        using NativeProgram maker = NativeProgram.Start(program, environment, "make");
        await maker.WaitForAsync("kill");
        await cluster.Silo(3).KillAsync();
        maker.Say("");
        await maker.WaitForAsync("drain");
        Task drained = RunAsync("silo", "drain", $"{cluster.Address(2)}");
        maker.Say("");
        Assert.True(await maker.ExitAsync() == 0, maker.Output);
        await drained;

        if (Soak.Runs)
        {
            await RunAsync("snapshot", "create");
            for (int silo = 0; silo < 3; silo++)
                await cluster.Silo(silo).KillAsync();
            await StartAsync(2);
        }
        using NativeProgram checker = NativeProgram.Start(program, environment, "check");
        Assert.True(await checker.ExitAsync() == 0, checker.Output);
    }
}
