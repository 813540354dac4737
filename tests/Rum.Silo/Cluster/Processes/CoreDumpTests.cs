using System.Diagnostics;
using System.Text;

namespace Rum.Cluster.Tests.Processes;

/// <summary>What a process that crashes leaves on the disk, where its user has allowed dumps of any size.</summary>
[Trait("dumps", "own")]
public sealed class CoreDumpTests : IDisposable
{
    // Longer than what a thread's registers hold, which a dump without memory still has.
    private static readonly string Token = string.Concat(Enumerable.Range(1000, 1000));

    private readonly TemporaryDirectory _directory = new();

    [Fact]
    public async Task A_silo_leaves_no_dump() => Assert.Null(await CrashAsync("", heedsLimit: true));

    [Fact]
    public async Task A_dump_that_heeds_no_limit_has_no_token() =>
        Assert.False(HasToken(await CrashAsync("", heedsLimit: false)));

    [Fact]
    public async Task An_operator_gets_a_whole_dump() =>
        Assert.True(HasToken(await CrashAsync("on", heedsLimit: true)));

    [Fact]
    public async Task A_program_under_rum_run_dumps_as_it_would_have()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        string[] look = ["sh", "-c", "ulimit -c; cat /proc/self/coredump_filter"];
        using var run = new Dumping(
            _directory.Path,
            new() { ["RUM_MACHINES"] = cluster.Machines },
            ["run", "--", .. look]
        );
        Assert.True(await run.ExitAsync() == 0, run.Said);
        Assert.Equal("unlimited\n" + File.ReadAllText("/proc/self/coredump_filter").Trim(), run.Output);
    }

    public void Dispose() => _directory.Dispose();

    private static bool HasToken(string? dump)
    {
        Assert.NotNull(dump);
        byte[] bytes = File.ReadAllBytes(dump);
        return bytes.IndexOf(Encoding.ASCII.GetBytes(Token)) >= 0
            || bytes.IndexOf(Encoding.Unicode.GetBytes(Token)) >= 0;
    }

    private static async Task RunAsync(params string[] command)
    {
        using Process process = Process.Start(command[0], command[1..]);
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
    }

    /// <summary>The dump of a silo with a token; null: there is none.</summary>
    private async Task<string?> CrashAsync(string wanted, bool heedsLimit)
    {
        string pattern = File.ReadAllText("/proc/sys/kernel/core_pattern");
        Assert.SkipUnless(pattern.StartsWith("core") && !pattern.Contains('/'), "This system's dumps go elsewhere.");
        using var silo = new Dumping(
            _directory.Path,
            new() { ["RUM_SILO_HTTP_TOKEN"] = Token, ["RUM_CORE_DUMPS"] = wanted },
            ["silo", "run", "--dev", "--self", $"127.0.0.1:{Ports.Free()}", "--memory", "64M", "--security", "none"]
        );
        await silo.SaysAsync(" under the name ");
        // As the kernel does for a dump that it pipes to a program.
        if (!heedsLimit)
            await RunAsync("prlimit", "--core=unlimited", "--pid", $"{silo.Id}");
        await RunAsync("sh", "-c", $"kill -XCPU {silo.Id}");
        Assert.Equal(128 + 24, await silo.ExitAsync());
        return Directory.GetFiles(_directory.Path, "core*").SingleOrDefault();
    }

    private sealed class Dumping : TestProcess
    {
        public Dumping(string directory, Dictionary<string, string> environment, string[] arguments)
            : base(
                "sh",
                [
                    "-c",
                    "ulimit -c unlimited && cd \"$0\" && exec dotnet \"$@\"",
                    Allowed(directory),
                    RumProcess.Program,
                    .. arguments,
                ],
                environment
            ) { }

        public string Output => StandardOutput;

        private static string Allowed(string directory)
        {
            string limits = File.ReadLines("/proc/self/limits").First(static line => line.StartsWith("Max core"));
            Assert.SkipUnless(
                limits.Split(' ', StringSplitOptions.RemoveEmptyEntries)[5] == "unlimited",
                "This user's dumps are limited."
            );
            return directory;
        }
    }
}
