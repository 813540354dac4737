using System.Diagnostics;
using System.Text.Json;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>What an operator sees when something is not as it should be.</summary>
public sealed class OperationsTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task ASiloThatEndsWithoutAWordIsSeen()
    {
        using var cluster = new TestCluster(2);
        await cluster.StartAllAsync();
        Assert.StartsWith("only the loss of " + cluster.Address(1), (await cluster.StatusAsync()).Survivable);
        using RemoteCouncil council = cluster.Council();
        SessionId session = await TestCluster.OpenSessionAsync(council, 600_000);
        await TestCluster.DecideAsync(
            council,
            new RequestId(session, 0, 1),
            new Allocate(session, 7, 200 << 20, 1, SegmentFlags.None, default)
        );
        Assert.StartsWith("no single loss", (await cluster.StatusAsync()).Survivable);

        await cluster.Silo(1).KillAsync();
        await cluster.Silo(0).WaitForErrorAsync($"silo {cluster.Address(1)} is unresponsive");
        // A busy machine may have made it seem silent once before.
        SiloReport silent = await OtherAsync(cluster);
        await Eventually.Async(
            async () => (silent = await OtherAsync(cluster)).State == "silent",
            "status shows it as silent",
            () => $"{silent}\n{cluster.Silo(0).Errors}"
        );
        Assert.InRange(silent.SilentSeconds, 1, 60);
        HealthReport health = JsonSerializer.Deserialize(
            (await cluster.GetAsync(0, "/health")).Text,
            ReportJson.Default.HealthReport
        )!;
        Assert.True(health.Ready);
        Assert.Equal(cluster.Address(1).ToString(), Assert.Single(health.Silent).Name);
        (_, string table, _) = await WarmRum.RunAsync("status", "--machines", cluster.Machines);
        Assert.Matches(@"unresponsive for \d+ s", table);
        Assert.Contains("is already unresponsive", table);

        cluster.Start(1);
        await cluster.ReadyAsync(1);
        SiloReport again = silent;
        await Eventually.Async(
            async () => (again = await OtherAsync(cluster)) is { State: "up", SilentSeconds: 0 },
            "the silo is up again",
            () => $"{again}"
        );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task ProgramsOutliveARestartOfTheCouncil()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("worker", directory);
        // The first silo holds the council and no pages, so that its end costs none.
        using var cluster = new TestCluster(2, "--lease", "4s", "--lease-grace", "0s") { CouncilMemory = "0" };
        await cluster.StartAllAsync();
        using NativeProgram worker = NativeProgram.Start(
            program,
            new() { ["RUM_MACHINES"] = cluster.Machines, ["RUM_CACHE"] = "8M" }
        );
        await worker.WaitForAsync("ready");
        worker.Say("touch");
        await worker.WaitForAsync("touched 1");

        await cluster.Silo(0).KillAsync();
        // Longer than its lease: nobody may count the time in which nobody could renew.
        var away = Stopwatch.StartNew();
        worker.Say("touch");
        await worker.WaitForAsync("touched 2");
        await Eventually.Async(() => away.Elapsed > TimeSpan.FromSeconds(5), "the lease would have ended");
        worker.Say("touch");
        await worker.WaitForAsync("touched 3");
        cluster.Start(0);
        await cluster.ReadyAsync(0);
        worker.Say("alloc");
        await worker.WaitForAsync("allocated");
        Assert.Equal(1, (await cluster.StatusAsync()).Sessions);
        Assert.True(await worker.EndAsync() == 0, worker.Output);
        Assert.Equal(0, (await cluster.StatusAsync()).Sessions);
    }

    [Fact]
    public async Task ASiloThatStopsSaysWhatEndsWithIt()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("worker", directory);
        using var cluster = new TestCluster(2) { CouncilMemory = "0" };
        await cluster.StartAllAsync();
        using (
            NativeProgram worker = NativeProgram.Start(
                program,
                new() { ["RUM_MACHINES"] = cluster.Machines, ["RUM_CACHE"] = "8M" }
            )
        )
        {
            await worker.WaitForAsync("ready");
            Assert.Equal(0, await cluster.Silo(1).StopAsync());
        }
        Assert.Matches(
            @"this silo stores \d+ pages \(.*MiB\) of 1 segments; pages without another copy are lost when it exits",
            cluster.Silo(1).Errors
        );
        SiloReport left = await OtherAsync(cluster);
        Assert.Equal(("left", 0.0), (left.State, left.SilentSeconds));
    }

    [Theory]
    [InlineData("/proc/rum", "cannot create /proc/rum")]
    [InlineData("/dev/null", "/dev/null")]
    public async Task ADataDirectoryThatCantBeUsedIsNamed(string data, string expected)
    {
        (int exit, _, string errors) = await RumProcess.RunAsync("cluster", "init", "--data", data);
        Assert.Equal(1, exit);
        Assert.Contains(expected, errors);
        Assert.DoesNotContain("   at ", errors);
        (exit, _, errors) = await RumProcess.RunAsync(
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{Ports.Free()}",
            "--data",
            data
        );
        Assert.Equal(1, exit);
        Assert.Contains(expected, errors);
        Assert.DoesNotContain("   at ", errors);
    }

    // While it runs its disk may be full: FullDiskTests.
    [Fact]
    public async Task AFullDiskAtTheStartIsNamed()
    {
        using var directory = new TemporaryDirectory();
        (int exit, _, string errors) = await RumProcess.RunAsync("cluster", "init", "--data", directory.Path);
        Assert.True(exit == 0, errors);
        File.CreateSymbolicLink(directory.File("log.new"), "/dev/full");
        (exit, _, errors) = await RumProcess.RunAsync(
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{Ports.Free()}",
            "--data",
            directory.Path
        );
        Assert.Equal(1, exit);
        Assert.Matches("rum: cannot write .*/log: No space left on device", errors);
    }

    private static async Task<SiloReport> OtherAsync(TestCluster cluster) =>
        (await cluster.StatusAsync()).Silos.Single(s => s.Name == cluster.Address(1).ToString());
}
