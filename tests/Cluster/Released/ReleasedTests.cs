using System.Formats.Tar;
using System.IO.Compression;
using Rum.Cluster.Tests.Programs;

namespace Rum.Cluster.Tests.Released;

/// <summary>
/// What released versions stored opens, whole, and programs written against them compile and run. A folder for each
/// released commit: data.tar.gz, a silo's data directory (council log, checkpoint, one snapshot) that it wrote, and
/// keep.c, which checks every byte; verify.sh checks tenants, SQLite, rum-kvs and rum-s3 where the release had them. A
/// new format gets a folder of its own; none is ever taken away.
/// </summary>
public sealed class ReleasedTests
{
    internal static string Folder => Path.Combine(Repository.Root, "tests", "Cluster", "Released");

    public static TheoryData<string> Releases() =>
        new(Directory.EnumerateDirectories(Folder).Select(folder => Path.GetFileName(folder)));

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task What_a_release_stored_opens_whole(string release)
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.Compile(Path.Combine(Folder, release, "keep.c"), directory);
        string verify = Path.Combine(Folder, release, "verify.sh");
        bool full = File.Exists(verify);
        // That cluster required keys. Its root key was not kept, so it gets a new one.
        string key = full ? directory.File("root.key") : "";
        if (full)
            Assert.Equal(0, (await RumProcess.RunAsync("key", "init", key)).Exit);
        using var cluster = new TestCluster(1, full ? ["--name", "released"] : [])
        {
            Transport = "auto",
            KeyFile = full ? key : null,
            CouncilMemory = "512M",
        };
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = cluster.Machines,
            ["RUM_KEY_FILE"] = key,
        };
        await using (
            var packed = new GZipStream(
                File.OpenRead(Path.Combine(Folder, release, "data.tar.gz")),
                CompressionMode.Decompress
            )
        )
            await TarFile.ExtractToDirectoryAsync(packed, Path.GetDirectoryName(cluster.Data)!, overwriteFiles: false);
        await cluster.StartAllAsync();

        using RumProcess restore = RumProcess.Start(
            environment,
            "snapshot",
            "restore",
            full ? "--free-first" : "--replace",
            "--from",
            Path.Combine(cluster.Data, "snapshots")
        );
        Assert.True(await restore.ExitAsync() == 0, $"{restore.Said}\n{cluster.Silo(0).Said}");
        using NativeProgram keep = NativeProgram.Start(program, environment);
        int code = await keep.ExitAsync();
        await keep.WaitForAsync("bytes checked, 0 wrong");
        Assert.Equal(0, code);
        if (!full)
            return;

        string built = Path.Combine(Repository.Root, "out");
        Needs.Installed(
            File.Exists(Path.Combine(built, "lib", "librum_sqlite.so")),
            "out/lib/librum_sqlite.so (run make)"
        );
        Needs.Installed(Directory.Exists("/usr/lib/python3/dist-packages/boto3"), "python3-boto3");
        Needs.Program("sqlite3");
        Needs.Program("redis-cli");
        using NativeProgram stores = NativeProgram.Start(
            "bash",
            environment,
            verify,
            built,
            directory.Path,
            $"{Ports.Free()}",
            $"{Ports.Free()}"
        );
        Assert.True(await stores.ExitAsync() == 0, stores.Output);
    }
}
