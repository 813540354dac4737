using System.Text.Json;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

// Silos with the default settings, in cgroups that stand for machines with other work.
public sealed partial class ChaosTests
{
    private const long MachineMib = 1536,
        LentMib = 1100;

    [Fact(Explicit = true)]
    public async Task Silos_give_memory_back_to_their_machines_and_lend_it_again()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            own = directory.File("web.key"),
            machines = directory.File("machines.csv"),
            occupy = NativeProgram.CompileOwn("occupy", directory);
        await MakeKeysAsync(root, own);
        using LimitedGroup a = new(MachineMib << 20),
            b = new(MachineMib << 20),
            c = new(MachineMib << 20),
            jobGroup = new(JobLimitBytes);
        LimitedGroup[] groups = [a, b, c];
        int[] ports = [.. groups.Select(static _ => Ports.Free())];
        File.WriteAllLines(machines, ports.Select(static port => $"127.0.0.1:{port}"));
        using NativeProgram first = StartSilo(0, "--init", "--copies", "1"),
            second = StartSilo(1),
            third = StartSilo(2);
        NativeProgram[] silos = [first, second, third];
        foreach (NativeProgram silo in silos)
            await silo.WaitForAsync(" under the name ");
        string preload = $"LD_PRELOAD={Path.Combine(AppContext.BaseDirectory, "librum-preload.so")}";
        string[] paged = ["env", preload, $"RUM_MACHINES={machines}", $"RUM_KEY_FILE={own}", "RUM_RUN_WAIT=on"];
        using NativeProgram job = Start(
            jobGroup,
            [.. paged, occupy, $"{(3 * LentMib / 2) + (JobLimitBytes >> 20)}", "0"]
        );
        await job.WaitForAsync("filled");
        await ReportAsync("filled");

        foreach ((int number, LimitedGroup group) in groups.Index())
        {
            using NativeProgram other = Start(group, [occupy, $"{MachineMib * 6 / 10}", "45"]);
            await other.WaitForAsync("filled");
            ClusterReport pressed = await ReportAsync($"a program has 60% of s{number}'s cgroup");
            Assert.InRange(pressed.Silos.Single(it => it.Name == $"s{number}").OfferedBytes >> 20, 0, LentMib / 2);
            Assert.True(await other.EndAsync() == 0, other.Output);
            await Eventually.Async(
                () => silos[number].Lines.Last(static it => it.Contains("now offers")).Contains("no longer limited"),
                "the capacity returns",
                () => silos[number].Output
            );
        }

        Assert.Equal((3 * LentMib) << 20, (await ReportAsync("at the end")).CapacityBytes);
        Assert.True(await job.EndAsync() == 0, job.Output);
        Say($"memory_pressure={groups.Length} bytes_verified={Sum([job], "bytes_verified")} killed: 0");

        static NativeProgram Start(LimitedGroup group, string[] command) =>
            NativeProgram.Start(group.Launcher[0], [], [.. group.Launcher[1..], .. command]);

        NativeProgram StartSilo(int number, params string[] more) =>
            Start(
                groups[number],
                [
                    "dotnet",
                    RumProcess.Program,
                    .. $"silo run --self 127.0.0.1:{ports[number]} --name s{number} --memory {LentMib}M".Split(' '),
                    .. (string[])["--machines", machines, "--key-file", root, "--data", directory.File($"{number}")],
                    .. more,
                ]
            );

        async Task<ClusterReport> ReportAsync(string when)
        {
            Assert.All(silos, static silo => Assert.False(silo.HasExited, silo.Output));
            string json = (await RumProcess.GetAsync(ports[0], "/status")).Text;
            ClusterReport cluster = JsonSerializer.Deserialize(json, ReportJson.Default.ClusterReport)!;
            IEnumerable<string> uses =
                from it in cluster.Silos
                orderby it.Name
                select $"{it.Name} holds {(it.ChargedBytes + it.SparseBytes) >> 20} of {it.OfferedBytes >> 20} MiB";
            Say($"{when}: {string.Join(", ", uses)}");
            return cluster;
        }
    }
}
