using System.Formats.Tar;
using System.IO.Compression;

namespace Rum.Cluster.Tests.Released;

/// <summary>
/// What released versions stored opens, whole, and programs written against them compile and run. A folder for each
/// released commit: data.tar.gz, a silo's data directory (council log, checkpoint, one snapshot) that it wrote, and
/// keep.c, which checks every byte; verify.sh checks tenants, SQLite, rum-kvs and rum-s3 where the release had them. A
/// new format gets a folder of its own; none is ever taken away.
/// </summary>
public sealed class ReleasedTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<string, string> _environment = [];

    internal static string Folder => Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Released");

    // In the archives of 0.2.0 and later, which also recover by themselves and have shared maps.
    private string Export => _directory.File("export.rumsnap");

    private string Data => _directory.File("data");

    public static TheoryData<string> Releases() =>
        new(Directory.EnumerateDirectories(Folder).Select(folder => Path.GetFileName(folder)));

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task What_a_release_stored_opens_whole(string release)
    {
        using TestCluster cluster = await UnpackAsync(release);
        Directory.Move(Data, cluster.Data);
        // The stored cluster decides: those of 0.1.0 have no recorded plane, and stay static.
        cluster.Start(0, "--plane", "auto");
        await cluster.ReadyAsync(0);
        if (!File.Exists(Export))
        {
            string mode = cluster.KeyFile is null ? "--replace" : "--free-first";
            await SnapshotAsync(cluster, "restore", mode, "--from", Path.Combine(cluster.Data, "snapshots"));
        }
        await CheckSegmentsAsync(release);
        await CheckStoresAsync(release, cluster);
        if (File.Exists(Export))
            await SnapshotAsync(cluster, "verify");
    }

    [Theory]
    [Trait("kind", "long")]
    [SoakData("321941c7")]
    [SoakData("a914b0a0")]
    [InlineData("f305667e")]
    public async Task A_new_cluster_imports_an_export_and_restores_the_middle_of_a_chain(string release)
    {
        using TestCluster cluster = await UnpackAsync(release);
        cluster.Start(0, "--plane", "auto");
        await cluster.ReadyAsync(0);
        await SnapshotAsync(cluster, "import", Export);
        // Tells verify.sh that the stored sessions are gone.
        Directory.CreateDirectory(_directory.File("new"));
        await CheckSegmentsAsync(release);
        await CheckStoresAsync(release, cluster);

        string snapshots = Path.Combine(Data, "snapshots");
        await SnapshotAsync(cluster, "restore", "--free-first", "--name", "step-2", "--from", snapshots);
        await CheckSegmentsAsync(release, "as-of", "2");
    }

    public void Dispose() => _directory.Dispose();

    // Returns a cluster for the data, not yet started.
    private async Task<TestCluster> UnpackAsync(string release)
    {
        await using FileStream archive = File.OpenRead(Path.Combine(Folder, release, "data.tar.gz"));
        await using var packed = new GZipStream(archive, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(packed, _directory.Path, overwriteFiles: false);
        // No root key was kept, so a cluster that required keys gets a new one.
        string? key = File.Exists(Path.Combine(Data, "secured")) ? _directory.File("root.key") : null;
        if (key is not null)
            Assert.Equal(0, (await WarmRum.RunAsync("key", "init", key)).Exit);
        var cluster = new TestCluster(1, key is null ? [] : ["--name", "released"])
        {
            Transport = "auto",
            KeyFile = key,
            CouncilMemory = "512M",
        };
        (_environment["RUM_MACHINES"], _environment["RUM_KEY_FILE"]) = (cluster.Machines, key ?? "");
        return cluster;
    }

    private static async Task SnapshotAsync(TestCluster cluster, params string[] arguments)
    {
        CommandResult rum = await cluster.RumAsync(["snapshot", .. arguments]);
        Assert.True(rum.Exit == 0, $"{rum.Said}\n{cluster.Silo(0).Said}");
    }

    private async Task CheckSegmentsAsync(string release, params string[] arguments)
    {
        string program = NativeProgram.Compile(Path.Combine(Folder, release, "keep.c"), _directory);
        using NativeProgram keep = NativeProgram.Start(program, _environment, arguments);
        int code = await keep.ExitAsync();
        await keep.WaitForAsync("bytes checked, 0 wrong");
        Assert.Equal(0, code);
    }

    private async Task CheckStoresAsync(string release, TestCluster cluster)
    {
        string verify = Path.Combine(Folder, release, "verify.sh");
        if (!File.Exists(verify))
            return;
        string built = Path.Combine(Repository.Root, "out");
        Needs.Installed(
            File.Exists(Path.Combine(built, "lib", "librum_sqlite.so")),
            "out/lib/librum_sqlite.so (run make)"
        );
        Needs.Installed(Directory.Exists("/usr/lib/python3/dist-packages/boto3"), "python3-boto3");
        Needs.Program("sqlite3");
        Needs.Program("redis-cli");
        string[] arguments = [verify, built, _directory.Path, $"{Ports.Free()}", $"{Ports.Free()}"];
        if (File.Exists(Export))
        {
            await cluster.Silo(0).SaysAsync("shared maps are served at");
            arguments = [.. arguments, $"{cluster.Address(0).Port + 60}"];
        }
        using NativeProgram stores = NativeProgram.Start("bash", _environment, arguments);
        Assert.True(await stores.ExitAsync(secondsMax: 600) == 0, stores.Output);
    }
}
