using System.Diagnostics;
using Rum.Cluster.Tests.Processes;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>The second half of <c>make chaos</c>, which runs it in a mount namespace: real power cuts.</summary>
[Trait("processes", "new")]
public sealed class PowerCutTests
{
    private readonly Stopwatch _since = Stopwatch.StartNew();

    [Fact(Explicit = true)]
    public async Task Nothing_in_a_complete_snapshot_is_lost_and_no_segment_mixes_two_moments()
    {
        int seed = Setting("RUM_CHAOS_SEED") ?? Environment.TickCount & 0xFFFF;
        var random = new Random(seed);
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("moments", directory);
        Say($"power cuts, seed {seed}; first with a planted missing fsync");
        await ProveCheckerAsync(program, directory, random);

        using var silos = new PoweredCluster();
        await silos.StartAsync();
        var run = new PowerCutRun(silos, program, random, Say);
        try
        {
            for (
                var running = Stopwatch.StartNew();
                running.Elapsed.TotalSeconds < (Setting("RUM_CHAOS_SECONDS") ?? 60);

            )
                await run.RoundAsync(victims: ((int[])[1, 1, 2, 3, 3])[random.Next(5)]);
        }
        catch (Exception failure)
        {
            Say($"{silos.Logs}\nFAILED after {run.Cuts} power cuts, seed {seed}: {failure.Message}");
            throw;
        }
        Log($"power_cuts={run.Cuts} survival_claims_kept={run.ClaimsKept} operator_rollbacks={run.RollBacks} lost: 0");
    }

    [Fact(Explicit = true)]
    public async Task Snapshots_outlast_faults_of_disks_and_machines_in_any_order()
    {
        int seed = Setting("RUM_CHAOS_SEED") ?? Environment.TickCount & 0xFFFF,
            count = 0;
        var random = new Random(seed);
        do
        {
            using var run = new DiskFaultRun(5, random);
            await run.StartAsync();
            Func<int, Task>[] faults =
            [
                run.DamageAsync,
                run.FailDiskAsync,
                run.ReplaceAsync,
                run.DrainAsync,
                run.NeverReturnAsync,
                run.StopAllAsync,
            ];
            random.Shuffle(faults);
            foreach (Func<int, Task> fault in faults)
            {
                Say($"disk fault {++count} of seed {seed}: {fault.Method.Name}, then a power cut");
                await run.RoundAsync(fault);
                await run.CutPowerAsync();
            }
        } while (_since.Elapsed.TotalSeconds < (Setting("RUM_CHAOS_SECONDS") ?? 60));
        Log($"disk_faults={count} lost: 0");
    }

    private async Task ProveCheckerAsync(string program, TemporaryDirectory directory, Random random)
    {
        string library = directory.File("unsynced.so"),
            source = Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Programs/unsynced.c");
        Assert.True(OwnNetwork.Works("gcc", "-D_GNU_SOURCE", "-shared", "-fPIC", source, "-o", library));
        Environment.SetEnvironmentVariable("LD_PRELOAD", library);
        try
        {
            using var silos = new PoweredCluster();
            await silos.StartAsync();
            DataLostException lost = await Assert.ThrowsAsync<DataLostException>(() =>
                new PowerCutRun(silos, program, random, Say).RoundAsync(PoweredCluster.Silos)
            );
            Say($"the checker found the planted defect: {lost.Message}");
        }
        finally
        {
            Environment.SetEnvironmentVariable("LD_PRELOAD", null);
        }
    }

    private static int? Setting(string name) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out int value) ? value : null;

    private void Say(string line) => Log($"{_since.Elapsed.TotalSeconds, 6:F1} {line}");

    private static void Log(string line) =>
        File.AppendAllLines(Environment.GetEnvironmentVariable("RUM_CHAOS_LOG") ?? "/dev/null", [line]);
}
