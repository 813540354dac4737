using Rum.Sqlite.Files;
using Rum.Sqlite.Native;

namespace Rum.Sqlite;

/// <summary>
/// SQLite databases in a directory on remote memory: while it is registered, connections with <c>Data
/// Source=app.db;Vfs=rum</c> use its files. A committed transaction is on the silos, and outlives this process. Many
/// connections of this process can be open, also with a write-ahead log. A directory that is open read-only gives
/// SQLITE_BUSY while another process has it open for writing. SQLite's temporary files stay on this machine.
/// </summary>
public sealed class RumSqlite : IDisposable
{
    private readonly VfsRegistration _registration;
    private readonly Storage _storage;

    internal RumSqlite(IStoredFiles files, string name)
    {
        _storage = new Storage(files);
        _registration = new VfsRegistration(_storage, name);
    }

    /// <summary>
    /// Why the last read or write of a file failed, which SQLite only calls "disk I/O error" or "database is full";
    /// null: none has.
    /// </summary>
    public Exception? LastFailure => _storage.LastFailure;

    /// <summary>
    /// Makes a directory's files available to SQLite under a name for <c>Vfs=</c>, which no other has.
    /// </summary>
    public static RumSqlite Register(RumDirectory directory, string name = "rum")
    {
        ArgumentNullException.ThrowIfNull(directory);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new RumSqlite(new SiloFiles(directory), name);
    }

    /// <summary>
    /// Ends that. Close all connections before, pooled ones with <c>SqliteConnection.ClearAllPools()</c>; then dispose
    /// the directory.
    /// </summary>
    public void Dispose() => _registration.Dispose();
}
