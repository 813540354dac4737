using Rum.Cluster.Tests.Processes;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The commands of the operator's guide work as they are written, on three machines in namespaces.</summary>
public sealed class GuideTests
{
    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "auto")]
    public async Task ItsCommandsBuildAClusterThatLosesNothing()
    {
        string programs = Path.Combine(Repository.Root, "out", "bin");
        Needs.Installed(File.Exists(Path.Combine(programs, "rum-kvs")), "out/bin/rum-kvs (run make)");
        foreach (string program in (string[])["ip", "curl", "redis-cli", "perl"])
            Needs.Program(program);
        Needs.Userfaultfd();
        string[] apart = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
        Assert.SkipUnless(OwnNetwork.Works("unshare", [.. apart, "true"]), "this machine does not permit namespaces");

        using NativeProgram guide = NativeProgram.Start(
            "unshare",
            [],
            [
                .. apart,
                "bash",
                Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Documents/guide.sh"),
                programs,
                Path.Combine(Repository.Root, "docs", "operating/first-cluster.md"),
                Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Documents/failures.md"),
            ]
        );
        Assert.True(await guide.ExitAsync(secondsMax: 900) == 0, guide.Output);
        TestContext.Current.TestOutputHelper?.WriteLine(guide.Output);
        Assert.Contains("3 up", guide.Output);
        Assert.Contains("traffic is encrypted", guide.Output);
        Assert.Contains("rum_silo_ready 1", guide.Output);
        // Written, read after the silo died, overwritten with the new key, and read from the backup.
        Assert.Equal(["OK", "hello", "OK", "hello"], guide.Lines.Where(static line => line is "OK" or "hello"));
        // Three kills, a rolling restart, a stop of all and a power cut; and two jobs.
        Assert.Equal(6, guide.Lines.Count(static line => line.StartsWith("intact after ", StringComparison.Ordinal)));
        Assert.Equal(2, guide.Lines.Count(static line => line == "verified"));
    }
}
