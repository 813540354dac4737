using System.Diagnostics;
using System.Text.Json;
using Rum.Cluster.Tests.Programs;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Released;

/// <summary>
/// A cluster of a released version gets this one, and keys, silo by silo, under a program of that version which writes
/// all the while. The release is built for it, which takes minutes: so in make soak alone, or where RUM_RELEASED names
/// the folder of a release that is built already.
/// </summary>
public sealed class UpgradeTests
{
    private const int Silos = 3;
    private const string Release = "fe1bac8";

    private readonly int[] _ports = [.. Enumerable.Range(0, Silos).Select(static _ => Ports.Free())];
    private readonly TestProcess?[] _silos = new TestProcess?[Silos];

    [Theory]
    [InlineData("static")]
    [InlineData("orleans")]
    public async Task A_cluster_of_a_release_gets_this_version_and_keys(string plane)
    {
        using var directory = new TemporaryDirectory();
        string old = await BuildAsync(directory),
            machines = directory.File("machines.csv"),
            root = directory.File("cluster.key"),
            own = directory.File("web.key");
        File.WriteAllLines(machines, _ports.Select(static port => $"127.0.0.1:{port}"));
        Assert.Equal(0, (await RumProcess.RunAsync("key", "init", root)).Exit);
        File.WriteAllText(own, (await RumProcess.RunAsync("key", "tenant", "web", "--key-file", root)).Output);
        string writes = NativeProgram.CompileOwn("replicas", directory),
            small = NativeProgram.CompileOwn("leftovers", directory);
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = machines,
            ["RUM_CACHE"] = "4M",
            ["RUM_COPIES"] = "2",
            ["RUM_TRANSPORT"] = "udp",
        };
        try
        {
            for (int silo = 0; silo < Silos; silo++)
                Start(
                    silo,
                    Path.Combine(old, "artifacts", "bin", "Rum.Cli", "release", "rum.dll"),
                    directory,
                    silo == 0 ? ["--plane", plane, "--init"] : ["--plane", plane]
                );
            await HealedAsync(machines);
            // The program finds the library of its time first.
            using NativeProgram writer = NativeProgram.Start(
                writes,
                new(environment) { ["LD_LIBRARY_PATH"] = Path.Combine(old, "artifacts", "native", "linux-x64") }
            );
            await writer.WaitForAsync("filled");
            for (int silo = 0; silo < Silos; silo++)
            {
                await _silos[silo]!.KillAsync();
                Start(
                    silo,
                    Path.Combine(AppContext.BaseDirectory, "rum.dll"),
                    directory,
                    ["--plane", plane, "--key-file", root, "--security", "accept"]
                );
                // Until then the cluster looks whole: nobody has missed the silo yet.
                await _silos[silo]!.SaysAsync(" under the name ");
                await HealedAsync(machines);
                Assert.False(writer.HasExited, writer.Output);
            }
            writer.Say("stop");
            Assert.True(await writer.ExitAsync() == 0, writer.Output);
            Assert.Contains("lost: 0", writer.Output);

            using (
                var secure = RumProcess.Start(
                    new Dictionary<string, string> { ["RUM_KEY_FILE"] = root },
                    "cluster",
                    "security",
                    "require",
                    "--machines",
                    machines
                )
            )
                Assert.True(await secure.ExitAsync() == 0, secure.Said);
            environment["RUM_START_TIMEOUT"] = "5";
            await Eventually.Async(
                async () => await RunAsync(small, environment, "") != 0,
                "who has no key is refused"
            );
            environment.Remove("RUM_START_TIMEOUT");
            Assert.Equal(0, await RunAsync(small, environment, own));
        }
        finally
        {
            foreach (TestProcess? silo in _silos)
                silo?.Dispose();
        }
    }

    private static async Task<int> RunAsync(string program, Dictionary<string, string> environment, string key)
    {
        using NativeProgram run = NativeProgram.Start(
            program,
            new(environment) { ["RUM_KEY_FILE"] = key },
            "fill",
            "4"
        );
        return await run.ExitAsync();
    }

    private void Start(int silo, string rum, TemporaryDirectory directory, string[] more)
    {
        _silos[silo]?.Dispose();
        _silos[silo] = new Rum(
            rum,
            [
                "silo",
                "run",
                "--machines",
                directory.File("machines.csv"),
                "--self",
                $"127.0.0.1:{_ports[silo]}",
                "--data",
                directory.File($"data-{silo}"),
                "--memory",
                "512M",
                "--transport",
                "udp",
                .. more,
            ]
        );
    }

    // All copies, and a council that can spare the next one.
    private async Task HealedAsync(string machines)
    {
        string last = "";
        await Eventually.Async(
            async () =>
            {
                Assert.All(_silos, static silo => Assert.False(silo!.HasExited, silo.Said));
                (int exit, string output, string errors) = await RumProcess.RunAsync(
                    "status",
                    "--machines",
                    machines,
                    "--json"
                );
                last = output + errors;
                return exit == 0
                    && JsonSerializer.Deserialize(output, ReportJson.Default.ClusterReport)
                        is { Shards: { Incomplete: 0, Learning: 0, Lost: 0 } } cluster
                    && cluster.Silos.Count(static silo => silo.State == "up") == Silos
                    && cluster.Council.Count(static seat =>
                        seat.Role != "candidate" && seat.AnsweredMs < 1000 && seat.Behind == 0
                    ) == Silos;
            },
            "all silos are up, with all copies and a whole council",
            () => last
        );
    }

    private static async Task<string> BuildAsync(TemporaryDirectory directory)
    {
        if (Environment.GetEnvironmentVariable("RUM_RELEASED") is { Length: > 0 } built)
            return built;
        if (!Soak.Runs)
            Assert.Skip($"it builds release {Release}: make soak, or RUM_RELEASED=FOLDER");
        string folder = directory.File(Release);
        foreach (
            string[] command in new string[][]
            {
                ["git", "clone", "--quiet", "--shared", Repository.Root, folder],
                ["git", "-C", folder, "checkout", "--quiet", Release],
                ["dotnet", "build", Path.Combine(folder, "Rum.Cli"), "-c", "Release", "-nologo", "-v:quiet"],
            }
        )
        {
            using Process step = Process.Start(
                new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true }
            )!;
            string said = await step.StandardOutput.ReadToEndAsync();
            await step.WaitForExitAsync();
            if (step.ExitCode != 0 && command[0] == "git")
                Assert.Skip($"commit {Release} isn't in this clone");
            Assert.True(step.ExitCode == 0, said);
        }
        return folder;
    }

    // Without a variable that tests set and the release doesn't know.
    private sealed class Rum(string program, params string[] arguments)
        : TestProcess(
            "env",
            ["-u", "RUM_SILO_LEASE_GRACE", "dotnet", program, .. arguments],
            new Dictionary<string, string>()
        );
}
