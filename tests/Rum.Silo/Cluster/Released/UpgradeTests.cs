using System.Text.Json;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Released;

/// <summary>
/// A cluster of 0.4.0 is upgraded silo by silo, under a program of that release which writes all the while. One without
/// keys gets them on the way. A cluster of an earlier release refuses this one.
/// </summary>
public sealed class UpgradeTests
{
    private const int Silos = 3;

    private readonly int[] _ports = [.. Enumerable.Range(0, Silos).Select(static _ => Ports.Free())];
    private readonly TestProcess?[] _silos = new TestProcess?[Silos];

    [Theory]
    [InlineData("static", false)]
    [SoakData("static", true)]
    [InlineData("orleans", true)]
    [Trait("kind", "long")]
    public async Task A_cluster_of_a_release_gets_this_version_and_keys(string plane, bool hadKeys)
    {
        using var directory = new TemporaryDirectory();
        string old = await ReleaseBuilds.GetAsync(ReleaseBuilds.Newest),
            machines = directory.File("machines.csv"),
            root = directory.File("cluster.key"),
            own = directory.File("web.key");
        File.WriteAllLines(machines, _ports.Select(static port => $"127.0.0.1:{port}"));
        Assert.Equal(0, (await WarmRum.RunAsync("key", "init", root)).Exit);
        File.WriteAllText(own, (await WarmRum.RunAsync("key", "tenant", "web", "--key-file", root)).Output);
        string writes = NativeProgram.CompileOwn("replicas", directory),
            names = NativeProgram.CompileOwn("names", directory),
            small = NativeProgram.CompileOwn("leftovers", directory);
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = machines,
            ["RUM_CACHE"] = "4M",
            ["RUM_COPIES"] = "2",
            ["RUM_TRANSPORT"] = "udp",
        };
        string[] before = hadKeys ? ["--plane", plane, "--key-file", root] : ["--plane", plane],
            after = hadKeys ? before : [.. before, "--key-file", root, "--security", "accept"];
        if (hadKeys)
            environment["RUM_KEY_FILE"] = own;
        try
        {
            for (int silo = 0; silo < Silos; silo++)
                Start(silo, Path.Combine(old, "rum.dll"), directory, silo == 0 ? [.. before, "--init"] : before);
            await HealedAsync(machines, hadKeys ? root : "");
            if (plane == "orleans")
                await Task.WhenAll(_silos.Select(static silo => silo!.SaysAsync("Orleans has joined")));
            // The program finds the library of its time first.
            using NativeProgram writer = NativeProgram.Start(
                writes,
                new(environment) { ["LD_LIBRARY_PATH"] = old, ["RUM_START_TIMEOUT"] = "60" }
            );
            await writer.WaitForAsync("filled");
            for (int silo = 0; silo < Silos; silo++)
            {
                using (NativeProgram namer = NativeProgram.Start(names, environment, "reopen"))
                    Assert.True(await namer.ExitAsync() == 0, WithLogs(namer.Output));
                await _silos[silo]!.KillAsync();
                Start(silo, RumProcess.Program, directory, after);
                // Until then the cluster looks whole: nobody has missed the silo yet.
                await _silos[silo]!.SaysAsync(" under the name ");
                await HealedAsync(machines, hadKeys ? root : "");
                Assert.False(writer.HasExited, writer.Output);
            }
            writer.Say("stop");
            Assert.True(await writer.ExitAsync() == 0, writer.Output);
            Assert.Contains("lost: 0", writer.Output);

            (await WarmRum.RunWithAsync(machines, root, "cluster", "security", "require")).Succeeded();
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

    [Fact]
    [Trait("kind", "long")]
    public async Task A_silo_does_not_start_in_a_cluster_of_an_earlier_release()
    {
        using var directory = new TemporaryDirectory();
        string old = Path.Combine(await ReleaseBuilds.GetAsync("a914b0a0"), "rum.dll");
        File.WriteAllLines(directory.File("machines.csv"), _ports.Select(static port => $"127.0.0.1:{port}"));
        string[] options = ["--plane", "static", "--security", "none"];
        try
        {
            for (int silo = 0; silo < Silos; silo++)
                Start(silo, old, directory, silo == 0 ? [.. options, "--init"] : options);
            await Task.WhenAll(_silos.Select(static silo => silo!.SaysAsync(" under the name ")));
            await _silos[0]!.KillAsync();
            foreach (bool hasLog in (bool[])[true, false])
            {
                if (!hasLog)
                    Directory.Delete(directory.File("data-0"), recursive: true);
                Start(0, RumProcess.Program, directory, options);
                Assert.NotEqual(0, await _silos[0]!.ExitAsync());
                Assert.Contains("\"Upgrading from an earlier release\" in CHANGELOG.md", _silos[0]!.Said);
            }
            Assert.All(_silos[1..], static silo => Assert.False(silo!.HasExited, silo.Said));
        }
        finally
        {
            foreach (TestProcess? silo in _silos)
                silo?.Dispose();
        }
    }

    [Fact]
    [Trait("plane", "static")]
    public async Task A_request_that_only_earlier_programs_send_is_refused()
    {
        byte[] statusOfRelease3 = [28];
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using var client = new ControlClient(
            UdpDriver.Toward([cluster.Address(0)]),
            [UdpPeer.From(cluster.Address(0))]
        );
        ControlReply reply = client.Call(default, statusOfRelease3, Eventually.Patience);
        Assert.True(AnswerCodec.TryDecode(reply.Payload, out CouncilAnswer? answer));
        Assert.Contains("\"Upgrading from an earlier release\" in CHANGELOG.md", answer.Message);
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
        _silos[silo] = RumProcess.StartRelease(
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
    private async Task HealedAsync(string machines, string key)
    {
        string last = "";
        await Eventually.Async(
            async () =>
            {
                Assert.All(_silos, static silo => Assert.False(silo!.HasExited, silo.Said));
                CommandResult status = await WarmRum.RunWithAsync(machines, key, "status", "--json");
                last = status.Said;
                return status.Exit == 0
                    && TestCluster.IsWhole(
                        JsonSerializer.Deserialize(status.Output, ReportJson.Default.ClusterReport)!,
                        Silos
                    );
            },
            "all silos are up, with all copies and a whole council",
            () => WithLogs(last)
        );
    }

    private string WithLogs(string output) =>
        string.Join("\n", [output, .. _silos.Select(static (silo, i) => $"Silo {i}:\n{silo!.Said}")]);
}
