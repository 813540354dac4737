using System.Diagnostics;

namespace Rum.Cluster.Tests.Processes;

/// <summary>Silos on loopback with no option for keys, and who else can read their key and data.</summary>
public sealed class LoopbackKeyTests
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Fact]
    [Trait("kind", "long")]
    [Trait("processes", "new")]
    public async Task A_new_cluster_requires_its_key_which_further_silos_and_commands_find()
    {
        using var cluster = new TestCluster(2, "--plane", "static") { HasDefaults = true, Seats = true };
        await cluster.StartAllAsync();
        await Eventually.Async(
            async () => (await cluster.RumAsync("status")).Output.Contains("clients without a key are refused"),
            "rum status reports that keys are required"
        );
        Assert.DoesNotContain("internal error", cluster.Silo(1).Said);
        string copy = Path.Combine(cluster.DataOf(1), "cluster.key");
        Assert.Equal(File.ReadAllText(Path.Combine(cluster.Data, "cluster.key")), File.ReadAllText(copy));
        Assert.Equal(Private, File.GetUnixFileMode(copy));

        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.File("payroll"), "9000");
        File.WriteAllText(directory.File("old"), "readable");
        File.WriteAllText(directory.File("empty"), "");
        (await cluster.RumAsync("file", "cp", directory.File("payroll"), "rum:hr")).Succeeded();
        (await cluster.RumAsync("file", "cp", "rum:hr/payroll", directory.File("old"), "--force")).Succeeded();
        (await cluster.RumAsync("snapshot", "create", "today")).Succeeded();
        (await cluster.RumAsync("snapshot", "export", directory.File("empty"), "--name", "today")).Succeeded();
        string rum = $"dotnet '{Path.Combine(AppContext.BaseDirectory, "rum.dll")}'";
        await ShellAsync(
            directory,
            $"umask 022; {rum} key operator --key-file '{copy}' > key; "
                + $"{rum} file cat hr/payroll --machines '{cluster.Machines}' > printed"
        );
        Assert.Equal("9000", File.ReadAllText(directory.File("printed")));
        Assert.All(["old", "empty", "key", "printed"], it =>
            Assert.Equal(Private, File.GetUnixFileMode(directory.File(it)))
        );
    }

    [Fact]
    public async Task Purging_the_package_keeps_the_key_and_the_snapshots()
    {
        using var root = new TemporaryDirectory();
        string[] kept = [root.File("var/lib/rum/cluster.key"), root.File("var/lib/rum/snapshots/1.rumsnap")];
        Directory.CreateDirectory(root.File("var/lib/rum/snapshots"));
        Array.ForEach(kept, static it => File.WriteAllText(it, "kept"));
        await ShellAsync(root, $"DPKG_ROOT=$PWD sh '{Path.Combine(Repository.Root, "eng/deb/postrm")}' purge");
        Assert.All(kept, static it => Assert.Equal("kept", File.ReadAllText(it)));
    }

    private static async Task ShellAsync(TemporaryDirectory directory, string script)
    {
        var start = new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = directory.Path };
        using Process shell = Process.Start(start)!;
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }
}
