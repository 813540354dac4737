using System.Collections.Concurrent;
using System.Diagnostics;

namespace Rum.Cluster.Tests.Released;

/// <summary>Builds earlier releases into artifacts/released. Tests that run at the same time share one build.</summary>
internal static class ReleaseBuilds
{
    private static readonly ConcurrentDictionary<string, Lazy<Task>> s_builds = new();

    /// <summary>Returns the folder with the release's rum.dll and librum.so.</summary>
    public static async Task<string> GetAsync(string release)
    {
        Assert.SkipUnless(Soak.Runs, $"it builds release {release}: make soak");
        string built = Path.Combine(Repository.Root, "artifacts", "released", release);
        if (!Directory.Exists(built))
            await s_builds.GetOrAdd(release, new Lazy<Task>(() => BuildAsync(release, built))).Value;
        return built;
    }

    private static async Task BuildAsync(string release, string built)
    {
        using var directory = new TemporaryDirectory();
        string source = directory.File(release);
        Needs.Installed(
            await RunAsync("git", "-C", Repository.Root, "cat-file", "-e", release) is (0, _),
            $"commit {release} (git fetch --unshallow)"
        );
        string[][] commands =
        [
            ["git", "clone", "--quiet", "--shared", Repository.Root, source],
            ["git", "-C", source, "checkout", "--quiet", release],
            ["dotnet", "publish", Path.Combine(source, "Rum.Cli"), "-p:RunAnalyzers=false", "-o", built + ".new"],
        ];
        foreach (string[] command in commands)
        {
            (int exit, string output) = await RunAsync(command);
            Assert.True(exit == 0, output);
        }
        Directory.Move(built + ".new", built);
    }

    private static async Task<(int Exit, string Output)> RunAsync(params string[] command)
    {
        using Process step = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true }
        )!;
        string output = await step.StandardOutput.ReadToEndAsync();
        await step.WaitForExitAsync();
        return (step.ExitCode, output);
    }
}
