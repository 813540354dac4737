using System.Globalization;
using Microsoft.Data.Sqlite;
using Rum.Sqlite;

namespace Rum.Tests.Sqlite;

/// <summary>
/// After a power cut between any two writes, or within one, a database is as a committed transaction left it: the last
/// one, or the one that was on its way.
/// </summary>
public sealed class PowerCutTests
{
    private static int s_names;

    [Theory]
    [InlineData("wal", "synchronous=FULL")]
    [InlineData("delete", "synchronous=FULL")]
    [InlineData("truncate", "synchronous=FULL")]
    [InlineData("wal", "synchronous=NORMAL")]
    [InlineData("wal", "synchronous=OFF; PRAGMA cache_size=1")]
    [InlineData("delete", "synchronous=OFF; PRAGMA cache_size=1")]
    [InlineData("truncate", "synchronous=OFF")]
    [InlineData("delete", "synchronous=OFF; PRAGMA locking_mode=EXCLUSIVE")]
    [InlineData("wal", "synchronous=OFF")]
    [InlineData("persist", "synchronous=OFF; PRAGMA cache_size=1")]
    [InlineData("persist", "synchronous=NORMAL; PRAGMA page_size=16384")]
    [InlineData("delete", "synchronous=OFF; PRAGMA page_size=16384")]
    public void A_cut_anywhere_leaves_the_last_commit(string journal, string settings)
    {
        Run run = Work(journal, seed: 7, transactions: Soak.Or(25, 300), settings);
        var random = new Random(11);
        Assert.True(run.Files.Count > 30);
        for (int cut = 0; cut <= run.Files.Count; cut++)
            Assert.True(Holds(run, cut, run.Files.CutAt(cut, random), out string found), $"cut at {cut}: {found}");
    }

    [Fact]
    public void A_store_that_forgets_a_write_is_found_out()
    {
        Run run = Work("wal", seed: 7, transactions: 25);
        int found = 0;
        for (int cut = 20; cut <= run.Files.Count; cut++)
            found += Holds(run, cut, run.Files.CutAt(cut, new Random(11), skipped: cut - 3), out _) ? 0 : 1;
        Assert.True(found > 10, $"{found} of {run.Files.Count} cuts");
    }

    private static Run Work(string journal, int seed, int transactions, string settings = "synchronous=FULL")
    {
        var files = new RecordedFiles();
        var run = new Run(files, [""], [0]);
        var random = new Random(seed);
        using RumSqlite vfs = Register(files, out string name);
        using SqliteConnection connection = Open(name);
        Do(connection, $"PRAGMA journal_mode={journal}; PRAGMA {settings}; PRAGMA wal_autocheckpoint=20");
        for (int i = 0; i < transactions; i++)
        {
            Do(connection, "BEGIN IMMEDIATE");
            if (i == 0)
                Do(connection, "CREATE TABLE t (k INTEGER PRIMARY KEY, v BLOB)");
            for (int n = random.Next(1, 12); n > 0; n--)
            {
                int key = random.Next(60);
                // Some end in zeros, as pages at a file's end then do.
                Do(
                    connection,
                    random.Next(3) == 0
                        ? $"DELETE FROM t WHERE k={key}"
                        : $"REPLACE INTO t VALUES ({key}, zeroblob({random.Next(3000)}) || "
                            + $"'{random.Next()}' || zeroblob({random.Next(2000)}))"
                );
            }
            if (random.Next(6) == 0)
            {
                Do(connection, "ROLLBACK");
                if (i == 0)
                    i--;
                continue;
            }
            Do(connection, "COMMIT");
            run.States.Add(State(connection));
            run.Committed.Add(files.Count);
        }
        return run;
    }

    private static bool Holds(Run run, int cut, RecordedFiles left, out string found)
    {
        int last = run.Committed.FindLastIndex(changes => changes <= cut);
        using RumSqlite vfs = Register(left, out string name);
        using SqliteConnection connection = Open(name);
        try
        {
            string check = Do(connection, "PRAGMA integrity_check");
            string state = Do(connection, "SELECT count(*) FROM sqlite_master") == "0" ? "" : State(connection);
            found = $"{check}, and not what commit {last} left";
            return check == "ok"
                && (state == run.States[last] || (last + 1 < run.States.Count && state == run.States[last + 1]));
        }
        catch (SqliteException e)
        {
            found = e.Message;
            return false;
        }
    }

    private static RumSqlite Register(RecordedFiles files, out string name) =>
        new(files, name = $"test{Interlocked.Increment(ref s_names)}");

    private static SqliteConnection Open(string vfs)
    {
        var connection = new SqliteConnection($"Data Source=app.db;Vfs={vfs};Pooling=False");
        connection.Open();
        return connection;
    }

    private static string State(SqliteConnection connection) =>
        Do(connection, "SELECT group_concat(k || hex(v)) FROM (SELECT * FROM t ORDER BY k)");

    private static string Do(SqliteConnection connection, string sql)
    {
        using SqliteCommand command = connection.CreateCommand();
        command.CommandText = sql;
        return Convert.ToString(command.ExecuteScalar(), CultureInfo.InvariantCulture) ?? "";
    }

    private sealed record Run(RecordedFiles Files, List<string> States, List<int> Committed);
}
