using Microsoft.Data.Sqlite;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Sqlite;

namespace Rum.Tests.Sqlite;

/// <summary>Databases on real silos.</summary>
[Collection("session of the test process")]
public sealed class SiloDatabaseTests(SharedSilo silo)
{
    [Fact]
    public async Task Many_connections_use_a_database_in_the_silos_and_find_it_again()
    {
        for (int round = 0; round < 2; round++)
        {
            await using RumClient client = await RumClient.ConnectAsync(
                new RumClientOptions { Machines = silo.Machines, CacheBytes = RumClientOptions.MinCacheBytes }
            );
            await using RumDirectory directory = await client.OpenDirectoryAsync("databases");
            using RumSqlite sqlite = RumSqlite.Register(directory);
            await using SqliteConnection writer = Open();
            Assert.Equal("wal", Ask(writer, "PRAGMA journal_mode=wal"));
            Assert.Equal(
                (long)round,
                Ask(
                    writer,
                    "CREATE TABLE IF NOT EXISTS t (a INTEGER PRIMARY KEY, b TEXT); SELECT count(*) / 5000 FROM t"
                )
            );

            // Readers see whole transactions, while others are written.
            using var ended = new CancellationTokenSource();
            Task<int>[] readers = [.. Enumerable.Range(0, 3).Select(_ => Task.Run(() => Read(ended.Token)))];
            for (int i = 0; i < 50; i++)
                Ask(
                    writer,
                    "BEGIN; WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i "
                        + "< 100) INSERT INTO t (b) SELECT hex(randomblob(50)) FROM n; COMMIT"
                );
            await ended.CancelAsync();
            foreach (int reads in await Task.WhenAll(readers))
                Assert.True(reads > 0);
            Assert.Equal("ok", Ask(writer, "PRAGMA integrity_check"));
            Assert.Null(sqlite.LastFailure);
        }
    }

    [Fact]
    public async Task A_backup_to_a_local_path_lands_there_or_fails()
    {
        using var local = new TemporaryDirectory();
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = silo.Machines, CacheBytes = RumClientOptions.MinCacheBytes }
        );
        await using RumDirectory directory = await client.OpenDirectoryAsync("backups");
        using RumSqlite sqlite = RumSqlite.Register(directory);
        await using SqliteConnection connection = Open("file:app.db"),
            withoutUris = Open();
        Ask(connection, "CREATE TABLE t (a); INSERT INTO t VALUES (7)");
        string path = local.File("backup.db");
        Assert.Throws<SqliteException>(() => Ask(withoutUris, $"VACUUM INTO 'file:{path}?vfs=unix'"));
        Assert.Contains("does not read URIs", sqlite.LastFailure!.Message);
        foreach (string name in (string[])[path, $"file:{path}?mode=rwc", "./backup.db"])
        {
            Assert.Throws<SqliteException>(() => Ask(connection, $"VACUUM INTO '{name}'"));
            Assert.Throws<SqliteException>(() => Ask(connection, $"ATTACH '{name}' AS backup"));
        }
        Assert.Contains("file:./backup.db?vfs=unix", sqlite.LastFailure.Message);
        Assert.Empty(directory.ListFiles("/"));

        Ask(connection, $"VACUUM INTO 'file:{path}?vfs=unix'; VACUUM INTO 'file:/named.db?mode=rwc&vfs=rum'");
        Assert.True(new FileInfo(path).Length > 0);
        Assert.Equal(7L, Ask(connection, "ATTACH 'file:/named.db?vfs=rum' AS named; SELECT a FROM named.t"));
    }

    [Fact]
    public async Task A_read_only_directory_is_busy_for_a_transaction_that_meets_a_writer()
    {
        const int Busy = 5;
        using var cluster = new TestCluster(1);
        using var local = new TemporaryDirectory();
        await cluster.StartAllAsync();
        string file = local.File("app.db");
        await using (var first = new SqliteConnection($"Data Source={file};Pooling=False"))
        {
            first.Open();
            Ask(first, "CREATE TABLE t AS SELECT 1 AS a; CREATE TABLE u AS SELECT 2 AS a");
        }
        await WriteAsync("app.db");
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = cluster.Machines, CacheBytes = RumClientOptions.MinCacheBytes }
        );
        await using RumDirectory directory = await client.OpenDirectoryAsync("databases", RumAccess.Read);
        using RumSqlite sqlite = RumSqlite.Register(directory);
        await using SqliteConnection reader = Open();
        reader.DefaultTimeout = 1;
        Assert.Equal(1L, Ask(reader, "BEGIN; SELECT a FROM t"));

        await WriteAsync("other.db");
        Assert.Equal(Busy, Assert.Throws<SqliteException>(() => Ask(reader, "SELECT a FROM u")).SqliteErrorCode);
        Assert.Equal(2L, Ask(reader, "ROLLBACK; SELECT a FROM u"));

        using RemoteCouncil council = cluster.Council();
        SessionId writer = await TestCluster.OpenSessionAsync(council, leaseMs: 60_000);
        var open = new Open(writer, SegmentKey.FromDirectory("databases").Value, OpenMode.Write);
        await TestCluster.DecideAsync(council, new RequestId(writer, 0, 1), open);
        Assert.Equal(Busy, Assert.Throws<SqliteException>(() => Ask(reader, "SELECT a FROM u")).SqliteErrorCode);
        Assert.Contains("is open for writing", sqlite.LastFailure?.Message);

        async Task WriteAsync(string name) =>
            Assert.Equal(
                0,
                (
                    await RumProcess.RunAsync(
                        "file",
                        "cp",
                        file,
                        $"rum:databases/{name}",
                        "--machines",
                        cluster.Machines
                    )
                ).Exit
            );
    }

    private static int Read(CancellationToken ended)
    {
        using SqliteConnection reader = Open();
        int reads = 0;
        do
        {
            Assert.Equal(0L, Ask(reader, "SELECT count(*) % 100 FROM t"));
            reads++;
        } while (!ended.IsCancellationRequested);
        return reads;
    }

    private static SqliteConnection Open(string name = "app.db")
    {
        var connection = new SqliteConnection($"Data Source={name};Vfs=rum;Pooling=False");
        connection.Open();
        return connection;
    }

    private static object? Ask(SqliteConnection connection, string sql)
    {
        using SqliteCommand command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }
}
