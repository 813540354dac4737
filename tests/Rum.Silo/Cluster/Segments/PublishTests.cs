using System.Text.Json;
using Rum.Cluster.Tests.Documents;
using Rum.Cluster.Tests.Programs;
using Rum.Cluster.Tests.Released;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.Silo.Reporting;
using Rum.Silo.Usage;
using static Rum.Cluster.Tests.Segments.VersionPrograms;

namespace Rum.Cluster.Tests.Segments;

/// <summary>Programs publish and follow a name on real silos.</summary>
public sealed class PublishTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("orleans", "f305667e")]
    [InlineData("static", "f305667e")]
    public async Task Each_tenant_has_its_own_versions_and_a_released_program_gets_a_whole_one(
        string plane,
        string release
    )
    {
        string root = _directory.File("root"),
            old = await ReleaseBuilds.GetAsync(release);
        ClusterKeys.Create(root);
        using var cluster = new TestCluster(1, "--plane", plane) { KeyFile = root };
        using var programs = new VersionPrograms(cluster);
        await cluster.StartAllAsync();
        UseTenant("web");
        NativeProgram writer = programs.Start("writer");
        string first = (await PublishAsync(writer, 3)).Digest;
        using var reader = NativeProgram.Start(
            NativeProgram.CompileOwn("old_reader", _directory),
            new(programs.Environment) { ["LD_LIBRARY_PATH"] = old }
        );
        await reader.WaitForAsync($"opened 0 {first}");
        Assert.Contains(old, File.ReadAllText($"/proc/{reader.Id}/maps"));
        string second = (await PublishAsync(writer, 0)).Digest;
        Assert.Equal(["superseded", "published"], await VersionsAsync());

        UseTenant("shop");
        await programs.Start("calls").WaitForAsync("ok calls");
        reader.Say("");
        Assert.True(await reader.ExitAsync() == 0, reader.Output);
        Assert.Contains($"kept 0 {first}", reader.Output);
        Assert.Contains($"reopened 0 {second}", reader.Output);
        Assert.Equal(["published"], await VersionsAsync());

        // A busy silo may bypass its grains for a while.
        if (plane == "orleans")
            await Eventually.Async(PublishesThroughGrainAsync, "the segment's grain takes a publication");

        void UseTenant(string name) =>
            File.WriteAllText(
                programs.Environment["RUM_KEY_FILE"] = _directory.File(name),
                ClusterKeys.Read(root).OfTenantNamed(name)
            );

        async Task<IEnumerable<string?>> VersionsAsync() =>
            from segment in await cluster.AskAsync(ReportJson.Default.IReadOnlyListSegmentReport, "segment", "list")
            where segment.Name == "prices"
            select segment.Version;

        async Task<bool> PublishesThroughGrainAsync()
        {
            await PublishAsync(writer, 1);
            string json = (await cluster.GetAsync(0, "/stats")).Text;
            return JsonSerializer.Deserialize(json, ReportJson.Default.StatsReport)!.Counters[
                    "rum.grains.segment.publish"
                ] > 0;
        }
    }

    [Fact]
    [Trait("plane", "static")]
    public async Task Snapshots_and_exports_keep_the_published_version()
    {
        using var cluster = new TestCluster(1);
        using var programs = new VersionPrograms(cluster);
        await cluster.StartAllAsync();
        NativeProgram writer = programs.Start("writer"),
            reader = programs.Start("reader");
        await ReachesAsync(reader, (await PublishAsync(writer, 3)).Version);
        string saved = (await PublishAsync(writer, 0)).Digest,
            export = _directory.File("backup.rumsnap");
        await RunAsync("snapshot", "create");
        await RunAsync("snapshot", "export", export);
        await ReachesAsync(reader, (await PublishAsync(writer, 2)).Version);

        // To a reader, an import is one more publication.
        await RunAsync("snapshot", "import", export, "--replace");
        (ulong imported, string digest) = await programs.ReadAsync();
        Assert.Equal(saved, digest);
        await ReachesAsync(reader, imported);
        await reader.KillAsync();

        var clone = await PublishAsync(writer, 0);
        await RunAsync("snapshot", "create");
        await cluster.RestartAsync(0);
        Assert.Equal(clone, await programs.ReadAsync());
        Assert.Equal(await PublishAsync(programs.Start("writer"), 0), await programs.ReadAsync());

        // No snapshot has these versions, so the name returns to the saved one: by itself, and by command.
        foreach (
            string[] options in (string[][])
                [
                    [],
                    ["--snapshot-recovery", "off"],
                ]
        )
        {
            ulong lost = (await PublishAsync(programs.Start("writer"), 1)).Version;
            await cluster.RestartAsync(0, options);
            if (options.Length > 0)
                Assert.Contains("'prices' went back to snapshot 2", await RunAsync("snapshot", "recover"));
            var back = await programs.ReadAsync();
            Assert.Equal(clone.Digest, back.Digest);
            Assert.True(back.Version > lost, "a version's number was used again");
        }

        Assert.Equal(await PublishAsync(programs.Start("writer"), 0), await programs.ReadAsync());

        async Task<string> RunAsync(params string[] command) => (await cluster.RumAsync(command)).Succeeded();
    }

    [Fact]
    [Trait("plane", "static")]
    public async Task A_paused_reader_keeps_its_version_and_a_killed_one_gives_way()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "32M" };
        using var programs = new VersionPrograms(cluster);
        await cluster.StartAllAsync();
        NativeProgram writer = programs.Start("writer");
        programs.Environment["RUM_LEASE"] = "1";
        NativeProgram reader = programs.Start("reader");
        await ReachesAsync(reader, (await PublishAsync(writer, 20)).Version);
        _ = reader.Stall();
        await PublishAsync(writer, 1);
        using var council = cluster.Council();
        await Eventually.Async(
            async () => await council.AskAsync(new ListSilent(), default) is SilentAnswer { Sessions.Count: 1 },
            "the reader is unresponsive"
        );
        var usage = UsageReport.Of(await council.AskAsync(new GetUsage(10, true), default))!;
        var row = Assert.Single(usage.Data);
        Assert.Equal(
            (2, 1L << 20, 21L << 20, 20L << 20),
            (row.Versions, row.SizeBytes, row.Bytes, row.SupersededBytes)
        );
        Assert.Equal(2, usage.Events.Count(static it => it.Text.Contains("published by")));
        await reader.KillAsync();
        await Eventually.Async(async () => (await cluster.StatusAsync()).Sessions == 1, "the reader's session ends");
        await PublishAsync(writer, 20);
    }

    [Fact]
    [Trait("plane", "static")]
    public async Task The_programs_of_the_manual_work()
    {
        const string Page = "docs/using/publishing.md";
        File.WriteAllText(_directory.File("page.c"), SampleSilo.Block(Page, "c"));
        using var silo = new SampleSilo(_directory);
        await silo.SaysAsync(
            "1000000 prices",
            "dotnet",
            await CSharpProgram.CompileAsync(SampleSilo.Block(Page, "csharp"), _directory)
        );
        await silo.SaysAsync("9.50 12.00", NativeProgram.Compile(_directory.File("page.c"), _directory));

        File.WriteAllText(
            _directory.File("watch.c"),
            $$"""
            #include <rum.h>
            #include <stdio.h>
            #define reload() { puts("reloading"); return rum_end(); }
            int main(void)
            {
                if (rum_init(NULL) != 0) return 1;
                {{SampleSilo.Block("docs/reference/names.md", "c")}}
                return 1;
            }
            """
        );
        await silo.SaysAsync("reloading", NativeProgram.Compile(_directory.File("watch.c"), _directory));
    }
}
