namespace Rum.Grains.Tests.Maps;

/// <summary><c>rum map</c>, and a map's metrics.</summary>
public sealed class MapCommandTests(OrleansSilo silo) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private TestCluster Cluster => silo.Processes.Cluster;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task An_import_is_listed_counted_exported_and_deleted()
    {
        string file = _directory.File("entries");
        string[] entries =
        [
            """{"key":"a1","base64":"YXBwbGU=","sliding_ms":3600000,"cache":true}""",
            $$"""{"key":"a2","base64":"{{Convert.ToBase64String(new byte[30_000])}}"}""",
        ];
        File.WriteAllLines(
            file,
            [.. entries, """{"key":"b","text":"pear"}""", """{"key":"a3","text":"","expires_ms":1}"""],
            new System.Text.UTF8Encoding(encoderShouldEmitUTF8Identifier: true)
        );
        using var map = new RumSharedMap(new() { Name = "fruit", Endpoints = MapCluster.EndpointOf(Cluster, 0) });
        Assert.Null(await map.GetAsync("b"));
        Assert.Contains("3 entries imported into map fruit; 1 had expired", await RunAsync(0, "import", "fruit", file));
        Assert.Equal("pear"u8.ToArray(), (await map.GetAsync("b"))?.Value);
        Assert.Equal("apple", (await RunAsync(0, "get", "fruit", "a1")).Trim());
        Assert.Matches(@"\nfruit +\d+ KiB", await RunAsync(0, "list"));

        string metrics = (await Cluster.GetAsync(0, "/metrics")).Text;
        MetricsTable.Check(metrics, "rum_map_");
        Assert.Contains("rum_map_entries{map=\"fruit\"} 3\n", metrics);
        Assert.Contains("rum_map_hits_total{map=\"fruit\"} 1\n", metrics);

        await RunAsync(0, "export", "fruit", file, "--prefix", "a");
        string[] exported = File.ReadAllLines(file);
        Assert.Equal(entries, exported[1..^1].Order());
        await RunAsync(0, "delete", "fruit");
        File.WriteAllLines(file, exported[..^1]);
        Assert.Contains("truncated", await RunAsync(1, "import", "fruit", file));
        Assert.Contains("there is no map fruit", await RunAsync(1, "export", "fruit", file));
        Assert.Equal(exported[..^1], File.ReadAllLines(file));
    }

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        using var rum = RumProcess.Start(["map", .. arguments, "--machines", Cluster.Machines]);
        Assert.True(await rum.ExitAsync() == exitCode, rum.Said);
        return exitCode == 0 ? rum.Output : rum.Said;
    }
}
