namespace Rum.Native.Tests;

/// <summary>SQLite's extension (Rum.Client/Sqlite/Extension/) in Debian's sqlite3 and Python.</summary>
public sealed class SqliteTests(NativePrograms programs)
{
    [Fact]
    public void The_sqlite3_shell_keeps_databases_in_the_silos()
    {
        (_, string output) = programs.RunScript("sqlite-files", programs.CompileSqlite());
        Assert.Equal("wal\n20000\nis open for writing by\n20000|4000000\nok\ndelete\n5\n", output);
    }

    [Fact]
    public void A_backup_to_a_local_path_lands_there_or_fails()
    {
        (_, string output) = programs.RunScript("sqlite-backup", programs.CompileSqlite());
        Assert.Equal("is a path of this machine\nis a path of this machine\n7\n7\n", output);
    }

    [Fact]
    public void A_killed_program_loses_no_commit_whatever_synchronous_is()
    {
        (_, string output) = programs.RunScript("sqlite-killed", programs.CompileSqlite());
        Assert.Equal("ok 50\nok 50\nok 50\nok 50\n", output);
    }

    [Fact]
    [Trait("kind", "long")]
    public void A_kill_at_a_random_moment_leaves_what_it_would_on_a_local_file()
    {
        for (int seed = 0; seed < Soak.Or(1, 8); seed++)
            Assert.Equal("12 settings keep their commits\n", Try("kills", $"{seed}"));
    }

    [Theory]
    [InlineData("wal")]
    [InlineData("delete")]
    public void Connections_of_one_process_see_whole_transactions(string journal) =>
        Assert.Equal("ok\n", Try("connections", journal));

    [Fact]
    public void Another_process_finds_the_database_busy_until_its_writer_is_gone() =>
        Assert.Equal("SQLITE_BUSY\nSQLITE_BUSY\nSQLITE_BUSY\nTrue\n", Try("other_process"));

    private string Try(params string[] trial)
    {
        Needs.Installed(File.Exists("/usr/bin/python3"), "python3");
        return programs.RunPython("sqlite_trials", [programs.CompileSqlite(), .. trial]).Output;
    }
}
