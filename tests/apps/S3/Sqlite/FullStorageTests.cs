using Microsoft.Data.Sqlite;
using Rum.Sqlite;

namespace Rum.Tests.Sqlite;

/// <summary>When writes are refused at random, a database equals a local one that ran only what succeeded.</summary>
public sealed class FullStorageTests
{
    private const string Contents = "SELECT group_concat(k || ' ' || n || ' ' || length(v)) FROM t";

    [Theory]
    [InlineData("wal", "FULL", 2000)]
    [InlineData("wal", "OFF", 20)]
    [InlineData("delete", "FULL", 2000)]
    [InlineData("delete", "OFF", 20)]
    [InlineData("truncate", "NORMAL", 20)]
    public void A_refused_write_undoes_only_its_statement_or_transaction(string journal, string sync, int cachePages)
    {
        var files = new RecordedFiles();
        var random = new Random(3);
        using var vfs = new RumSqlite(files, $"full-{journal}-{sync}");
        using SqliteConnection remote = Open($"app.db;Vfs=full-{journal}-{sync}"),
            local = Open(":memory:");
        Run(remote, $"PRAGMA journal_mode={journal}; PRAGMA synchronous={sync}; PRAGMA cache_size={cachePages}");
        int refused = 0;
        for (int round = 0; round < Soak.Or(40, 200); round++)
        {
            // Together they change more than the VFS gathers.
            string[] statements = ["BEGIN", Update(), Update(), Update(), "COMMIT"];
            int percent = random.Next(3) * 20;
            files.IsFull = () => random.Next(100) < percent;
            foreach (string statement in statements)
            {
                if (Record.Exception(() => Run(remote, statement)) is not { } error)
                {
                    Run(local, statement);
                    continue;
                }
                Assert.Equal(SQLitePCL.raw.SQLITE_FULL, Assert.IsType<SqliteException>(error).SqliteErrorCode);
                refused++;
                if (!IsInTransaction(remote))
                    break;
            }
            files.IsFull = static () => false;
            foreach (SqliteConnection open in new[] { remote, local }.Where(IsInTransaction))
                Run(open, "ROLLBACK");
            Assert.Equal("ok", Run(remote, "PRAGMA integrity_check"));
            Assert.Equal(Run(local, Contents), Run(remote, Contents));
        }
        Assert.NotEqual(0, refused);
        Assert.IsType<OutOfRemoteMemoryException>(vfs.LastFailure);

        string Update() =>
            $"UPDATE t SET n = n + 1, v = zeroblob({random.Next(2500, 6000)}) WHERE k % 3 = {random.Next(3)}";
    }

    [Fact]
    public void A_refused_checkpoint_keeps_the_frames_of_an_open_transaction()
    {
        var files = new RecordedFiles();
        using var vfs = new RumSqlite(files, "full-checkpoint");
        using SqliteConnection writer = Open("app.db;Vfs=full-checkpoint"),
            other = new(writer.ConnectionString);
        other.Open();
        Run(writer, "PRAGMA journal_mode=wal; PRAGMA cache_size=10; UPDATE t SET n = 2 WHERE k = 500");
        Run(writer, "BEGIN; UPDATE t SET n = 1 WHERE k <= 100");
        Assert.Equal(2L, Run(other, "SELECT sum(n) FROM t"));
        files.IsFull = static () => true;
        Assert.Throws<SqliteException>(() => Run(other, "PRAGMA wal_checkpoint"));
        files.IsFull = static () => false;
        Run(writer, "COMMIT");
        Assert.Equal(102L, Run(other, "SELECT sum(n) FROM t"));
    }

    private static bool IsInTransaction(SqliteConnection connection) =>
        SQLitePCL.raw.sqlite3_get_autocommit(connection.Handle) == 0;

    private static SqliteConnection Open(string source)
    {
        var connection = new SqliteConnection($"Data Source={source};Pooling=False");
        connection.Open();
        Run(
            connection,
            """
            CREATE TABLE t (k INTEGER PRIMARY KEY, n NOT NULL, v);
            WITH RECURSIVE keys(k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM keys LIMIT 500)
            INSERT INTO t SELECT k, 0, zeroblob(3000) FROM keys
            """
        );
        return connection;
    }

    private static object? Run(SqliteConnection connection, string sql)
    {
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteScalar();
    }
}
