using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A silo on loopback, with the key of <c>rum cluster init</c> in its data directory.</summary>
public sealed class LoopbackKeyTests
{
    private const string Warning = "any local user can read";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("kind", "long")]
    public async Task It_uses_the_key_in_a_new_installation_and_otherwise_warns(bool isNew)
    {
        using var cluster = new TestCluster(1);
        using var root = new TemporaryDirectory();
        Directory.CreateDirectory(cluster.Data);
        await ConfigurePackageAsync(root, cluster.Data, isNew ? "" : "0.2.0");
        Assert.Equal(0, (await RumProcess.RunAsync("cluster", "init", "--data", cluster.Data)).Exit);
        await cluster.StartAllAsync();

        Assert.Equal(!isNew, cluster.Silo(0).Said.Contains("cluster.key is not used"));
        // The silo has only a moment to report its security rule to a command.
        await Eventually.Async(
            async () => (await RunAsync("status")).Contains(isNew ? "clients without a key are refused" : Warning),
            "rum status reports whether the key is used"
        );
        await Eventually.Async(
            async () => (await RunAsync("doctor")).Contains(Warning) != isNew,
            "rum doctor warns only of an unused key"
        );

        async Task<string> RunAsync(string command) =>
            Regex.Replace((await RumProcess.RunAsync(command, "--machines", cluster.Machines)).Output, @"\s+", " ");
    }

    [Fact]
    public async Task Installing_the_package_over_existing_data_changes_nothing()
    {
        using var root = new TemporaryDirectory();
        string data = Directory.CreateDirectory(root.File("data")).FullName;
        await File.WriteAllTextAsync(Path.Combine(data, "cluster.key"), "");
        await ConfigurePackageAsync(root, data, "");
        Assert.Single(Directory.GetFileSystemEntries(data));
    }

    // Runs the package's script, with stubs for the commands that would change this machine.
    private static async Task ConfigurePackageAsync(TemporaryDirectory root, string data, string previousVersion)
    {
        const string Script = "adduser() { :; }; install() { :; }; systemctl() { :; }; . \"$0\"";
        Directory.CreateDirectory(root.File("var/lib"));
        Directory.CreateSymbolicLink(root.File("var/lib/rum"), data);
        string postinst = Path.Combine(Repository.Root, "eng/deb/postinst");
        var start = new ProcessStartInfo("sh", ["-c", Script, postinst, "configure", previousVersion]);
        start.Environment["DPKG_ROOT"] = root.File(".");
        using Process shell = Process.Start(start)!;
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }
}
