using System.Collections.Concurrent;

namespace Rum.Cluster.Tests.Released;

/// <summary>Builds earlier releases into artifacts/released. Tests that run at the same time share one build.</summary>
internal static class ReleaseBuilds
{
    // eng/test.sh reads this line.
    public const string Newest = "f305667e";

    private static readonly ConcurrentDictionary<string, Lazy<Task>> s_builds = new();

    /// <summary>Returns the folder with the release's rum.dll and librum.so.</summary>
    public static async Task<string> GetAsync(string release)
    {
        Assert.SkipUnless(release == Newest || Soak.Runs, $"it builds release {release}: make soak");
        Needs.Program("git");
        using NativeProgram git = NativeProgram.Start("git", [], "-C", Repository.Root, "cat-file", "-e", release);
        Assert.SkipUnless(await git.ExitAsync() == 0, $"this clone lacks commit {release}: git fetch --unshallow");
        await s_builds.GetOrAdd(release, new Lazy<Task>(() => BuildAsync(release))).Value;
        return Path.Combine(Repository.Root, "artifacts", "released", release);
    }

    private static async Task BuildAsync(string release)
    {
        string script = Path.Combine(Repository.Root, "eng", "build-release.sh");
        using NativeProgram build = NativeProgram.Start(script, [], release);
        Assert.True(await build.ExitAsync(secondsMax: 1800) == 0, build.Output);
    }
}
