namespace Rum.Cluster.Tests.Processes;

/// <summary>Whether a tenant can read the files that an operator stored.</summary>
[Trait("plane", "static")]
public sealed class OperatorDataTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task They_are_private_and_an_import_keeps_them_so_and_shared_ones_shared()
    {
        string export = _directory.File("export");
        using (var first = new TestCluster(1) { HasDefaults = true })
        {
            first.Start(0, "--operator-data", "shared");
            await first.ReadyAsync(0);
            await StoreAsync(first, "common");
            Assert.Equal(0, await first.Silo(0).StopAsync());

            first.Start(0);
            await first.ReadyAsync(0);
            await StoreAsync(first, "hr");
            await CheckAsync(first);
            (await first.RumAsync("snapshot", "create", "today")).Succeeded();
            (await first.RumAsync("snapshot", "export", export, "--name", "today")).Succeeded();
        }

        using var second = new TestCluster(1) { HasDefaults = true };
        await second.StartAllAsync();
        (await second.RumAsync("snapshot", "import", export)).Succeeded();
        await CheckAsync(second);
    }

    private async Task StoreAsync(TestCluster cluster, string directory)
    {
        File.WriteAllText(_directory.File("payroll"), "9000");
        (await cluster.RumAsync("file", "cp", _directory.File("payroll"), $"rum:{directory}")).Succeeded();
    }

    private async Task CheckAsync(TestCluster cluster)
    {
        string key = _directory.File("shop.key"),
            root = Path.Combine(cluster.Data, "cluster.key");
        File.WriteAllText(key, (await WarmRum.RunAsync("key", "tenant", "shop", "--key-file", root)).Succeeded());
        Assert.Equal("9000", await ReadAsync(root, "hr"));
        Assert.Equal("9000", await ReadAsync(key, "common"));
        Assert.Contains("there is no directory 'hr'", await ReadAsync(key, "hr"));

        async Task<string> ReadAsync(string keyFile, string directory)
        {
            using RumProcess cat = RumProcess.Start(
                new Dictionary<string, string> { ["RUM_MACHINES"] = cluster.Machines, ["RUM_KEY_FILE"] = keyFile },
                "file",
                "cat",
                $"{directory}/payroll"
            );
            return await cat.ExitAsync() == 0 ? cat.Output : cat.Errors;
        }
    }
}
