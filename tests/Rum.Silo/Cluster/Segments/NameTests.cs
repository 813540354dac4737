using System.Text.Json;
using Rum.Cluster.Tests.Recovery;
using Rum.FastPath.Keys;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Segments;

/// <summary>The names that a tenant's C program gives reach an operator's listings and backups.</summary>
public sealed class NameTests
{
    [Fact]
    public async Task Names_are_listed_as_text_and_survive_an_export()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("names", directory),
            root = directory.File("cluster.key"),
            web = directory.File("web.key"),
            export = directory.File("export");
        ClusterKeys.Create(root);
        File.WriteAllText(web, ClusterKeys.Read(root).OfTenantNamed("web"));
        using var cluster = new TestCluster(1, "--plane", "orleans", "--snapshots", directory.File("snapshots"))
        {
            KeyFile = root,
        };
        await cluster.StartAllAsync();
        var admin = new Moments(program, cluster, root);
        long before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        using (NativeProgram creator = new Moments(program, cluster, web).Start("create"))
            Assert.True(await creator.ExitAsync() == 0, creator.Output);

        IReadOnlyList<SegmentReport> made = await ListAsync();
        Assert.Equal(
            ["orders", "clone", "\e[2J\n<b>", "files", new string('x', 255), null, null],
            made.Select(static it => it.Name)
        );
        Assert.All(made, it =>
            Assert.Equal(
                ("web", it.Name == "files" ? "file store" : "segment", true),
                (it.Tenant, it.Kind, it.CreatedTimeMs >= before)
            )
        );
        Assert.Contains("\n?[2J?<b> ", await admin.RumAsync(0, "segment", "list"));
        Assert.StartsWith("name        ?[2J?<b>\n", await admin.RumAsync(0, "segment", "show", made[2].Key));
        foreach (string route in (string[])["/status", "/metrics", "/rum/api/overview", "/rum/api/segments"])
            Assert.DoesNotContain("orders", (await cluster.GetAsync(0, route)).Text);

        await admin.RumAsync(0, "snapshot", "create");
        await admin.RumAsync(0, "snapshot", "export", export);
        await admin.RumAsync(0, "snapshot", "import", export, "--replace");
        await admin.RumAsync(0, "snapshot", "import", export, "--segment", made[3].Key, "--as", "copy");
        Assert.Equal(made.Append(made[3] with { Name = "copy" }).Select(Stored), (await ListAsync()).Select(Stored));

        async Task<IReadOnlyList<SegmentReport>> ListAsync() =>
            JsonSerializer.Deserialize(
                await admin.RumAsync(0, "segment", "list", "--json"),
                ReportJson.Default.IReadOnlyListSegmentReport
            )!;

        static object Stored(SegmentReport it) => (it.Name, it.Kind, it.Tenant, it.CreatedTimeMs);
    }
}
