using System.Diagnostics;

namespace Rum.Cluster.Tests.Processes;

// Jobs of rum run in cgroups, under the faults of silos, outages of the whole cluster and suspensions.
public sealed partial class ChaosTests
{
    private const long JobLimitBytes = 64 << 20;

    [Fact(Explicit = true)]
    public async Task Jobs_are_never_killed_and_read_no_wrong_byte()
    {
        var random = new Random(_seed);
        Say($"jobs, seed {_seed}, {_seconds} s");
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            own = directory.File("web.key"),
            program = NativeProgram.CompileOwn("churn", directory);
        await MakeKeysAsync(root, own);
        using var cluster = new TestCluster(Silos)
        {
            HasDefaults = true,
            Seats = true,
            Memory = "768M",
            CouncilMemory = "768M",
            KeyFile = root,
        };
        await cluster.StartAllAsync();
        using LimitedGroup first = new(JobLimitBytes),
            second = new(JobLimitBytes),
            third = new(JobLimitBytes);
        using NativeProgram alone = StartJob(first, workers: 0),
            withOne = StartJob(second, workers: 1),
            withFour = StartJob(third, workers: 4);
        LimitedGroup[] groups = [first, second, third];
        List<NativeProgram> jobs = [alone, withOne, withFour];
        foreach (NativeProgram job in jobs)
            await job.WaitForAsync("filled");
        await HealedAsync(cluster, jobs);

        int faults = 0;
        for (var run = Stopwatch.StartNew(); run.Elapsed.TotalSeconds < _seconds; faults++)
        {
            await (
                random.Next(5) switch
                {
                    0 => StopAllAsync(cluster, random.Next(1000, 40_000)),
                    1 => SuspendAsync(groups[random.Next(groups.Length)]),
                    _ => SiloFaultAsync(),
                }
            );
            await HealedAsync(cluster, jobs);
        }

        foreach (NativeProgram job in jobs)
            Assert.True(await job.EndAsync() == 0, job.Output);
        Say(
            $"faults={faults} plane={await WholePlaneAsync(cluster)} jobs={jobs.Count} "
                + $"operations={Sum(jobs, "operations")} bytes_verified={Sum(jobs, "bytes_verified")} killed: 0"
        );

        Task SiloFaultAsync() => FaultAsync(cluster, jobs, random, static () => Task.CompletedTask);

        async Task SuspendAsync(LimitedGroup group)
        {
            int suspended = random.Next(1000, 25_000);
            Say($"a job is suspended for {suspended} ms, and meanwhile:");
            using (group.Suspend())
                await Task.WhenAll(Task.Delay(suspended), SiloFaultAsync());
        }

        NativeProgram StartJob(LimitedGroup group, int workers) =>
            NativeProgram.Start(
                "/bin/sh",
                new()
                {
                    ["RUM_MACHINES"] = cluster.Machines,
                    ["RUM_KEY_FILE"] = own,
                    ["RUM_WORKERS"] = $"{workers}",
                    ["RUM_LEASE"] = "2h",
                    ["RUM_RUN_WAIT"] = "on",
                },
                "-c",
                "echo $$ > \"$0\" && exec env \"$@\"",
                group.Processes,
                $"LD_PRELOAD={Path.Combine(AppContext.BaseDirectory, "librum-preload.so")}",
                program,
                $"{random.Next()}"
            );
    }

    private async Task StopAllAsync(TestCluster cluster, int outageMs)
    {
        Say($"SIGSTOP of all silos for {outageMs} ms");
        IDisposable[] stalls = [.. Enumerable.Range(0, Silos).Select(silo => cluster.Silo(silo).Stall())];
        await Task.Delay(outageMs);
        Array.ForEach(stalls, static stall => stall.Dispose());
    }
}
