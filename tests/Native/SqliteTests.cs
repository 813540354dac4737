namespace Rum.Native.Tests;

/// <summary>SQLite's extension (sqlite/rum.c) in Debian's sqlite3.</summary>
public sealed class SqliteTests(NativePrograms programs) : IClassFixture<NativePrograms>
{
    [Fact]
    public void The_sqlite3_shell_keeps_databases_in_the_silos()
    {
        Needs.Installed(
            File.Exists("/usr/bin/sqlite3") && File.Exists("/usr/include/sqlite3ext.h"),
            "sqlite3 or libsqlite3-dev"
        );
        (_, string output) = programs.RunScript("sqlite-files", programs.CompileSqlite());
        Assert.Equal("wal\n20000\nis open for writing by\n20000|4000000\nok\ndelete\n5\n", output);
    }

    [Fact]
    public void A_killed_program_loses_no_commit_whatever_synchronous_is()
    {
        Needs.Installed(
            File.Exists("/usr/bin/sqlite3") && File.Exists("/usr/include/sqlite3ext.h"),
            "sqlite3 or libsqlite3-dev"
        );
        (_, string output) = programs.RunScript("sqlite-killed", programs.CompileSqlite());
        Assert.Equal("ok 50\nok 50\nok 50\nok 50\n", output);
    }
}
