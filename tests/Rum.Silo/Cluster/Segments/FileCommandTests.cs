using System.Text.Json;

namespace Rum.Cluster.Tests.Segments;

/// <summary><c>rum file</c>.</summary>
public sealed class FileCommandTests
{
    [Fact]
    public async Task A_database_goes_in_and_out_with_its_log_and_without_a_stale_one()
    {
        Needs.Userfaultfd();
        using var cluster = new TestCluster(1);
        using var local = new TemporaryDirectory();
        await cluster.StartAllAsync();
        byte[] database = new byte[(2 << 20) + 77];
        new Random(1).NextBytes(database.AsSpan(..^5000));
        "SQLite format 3\0"u8.CopyTo(database);
        (string first, string copy) = (local.File("ä b.db"), local.File("copy.db"));
        await File.WriteAllBytesAsync(first, database);
        await File.WriteAllTextAsync(first + "-wal", "log");
        await File.WriteAllTextAsync(copy + "-journal", "stale");

        await RunAsync(0, "cp", first, "rum:app");
        Assert.Contains("rum:app/ä b.db exists; add --force", await RunAsync(1, "cp", first, "rum:app/"));
        Assert.Equal([("ä b.db", database.Length), ("ä b.db-wal", 3)], await ListAsync());
        Assert.Equal("log", await RunAsync(0, "cat", "app/ä b.db-wal"));
        await Disks.DiskRig.RunAsync(
            "/bin/sh",
            "-c",
            """{ printf '<'; dotnet "$0" file cat 'app/ä b.db-wal' --machines "$1"; printf '>'; } > "$2" """,
            RumProcess.Program,
            cluster.Machines,
            local.File("joined")
        );
        Assert.Equal("<log>", await File.ReadAllTextAsync(local.File("joined")));
        await RunAsync(0, "cp", "rum:app/ä b.db", copy);
        Assert.Equal(database, await File.ReadAllBytesAsync(copy));
        Assert.Equal([copy, copy + "-wal"], Directory.GetFiles(Path.GetDirectoryName(copy)!, "copy*").Order());
        await RunAsync(0, "rm", "app/ä b.db");
        Assert.Empty(await ListAsync());
        Assert.EndsWith("there is no directory 'typo'.", await RunAsync(1, "rm", "typo/file"));

        async Task<(string?, int)[]> ListAsync() =>
            [
                .. JsonElement
                    .Parse(await RunAsync(0, "ls", "app", "--json"))
                    .EnumerateArray()
                    .Select(static file =>
                        (file.GetProperty("name").GetString(), file.GetProperty("size_bytes").GetInt32())
                    ),
            ];

        async Task<string> RunAsync(int expected, params string[] words)
        {
            (int exit, string output, string errors) = await RumProcess.RunAsync([
                "file",
                .. words,
                "--machines",
                cluster.Machines,
            ]);
            Assert.True(exit == expected, $"exit code {exit}: {errors}");
            return exit == 0 ? output.TrimEnd() : errors;
        }
    }
}
