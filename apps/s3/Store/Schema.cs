namespace Rum.S3.Store;

/// <summary>The database's tables.</summary>
internal static class Schema
{
    /// <summary>
    /// What a connection is set up with: commits are on the silos when they return; others read meanwhile.
    /// </summary>
    public const string Connection =
        "PRAGMA journal_mode=wal; PRAGMA synchronous=full; PRAGMA temp_store=memory; "
        + "PRAGMA busy_timeout=10000; PRAGMA foreign_keys=off; PRAGMA cache_size=";

    /// <summary>The format of a new store, kept as user_version.</summary>
    public const int First = 1;

    /// <summary>The format once a bucket has object lock: an older server would delete locked versions.</summary>
    public const int WithLocks = 2;

    /// <summary>
    /// Versions of an object are numbered downwards, so that the newest comes first. A bucket's bytes and objects count
    /// old versions and parts, too. "free" is the data file's ranges that no object has; a "zone" is a part of the file
    /// whose free ranges may hold what a crash left.
    /// </summary>
    public const string Tables = """
        CREATE TABLE counter (id INTEGER PRIMARY KEY, value INTEGER NOT NULL);
        INSERT INTO counter VALUES (1, 0);
        CREATE TABLE access (id TEXT PRIMARY KEY, secret TEXT NOT NULL) WITHOUT ROWID;
        CREATE TABLE bucket (
            id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL UNIQUE, created INTEGER NOT NULL, owner TEXT NOT NULL, versioning INTEGER NOT NULL DEFAULT 0,
            bytes INTEGER NOT NULL DEFAULT 0, objects INTEGER NOT NULL DEFAULT 0, quota INTEGER);
        CREATE TABLE setting (bucket INTEGER NOT NULL, name TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (bucket, name)) WITHOUT ROWID;
        CREATE TABLE object (
            bucket INTEGER NOT NULL, key BLOB NOT NULL, version INTEGER NOT NULL, kind INTEGER NOT NULL, created INTEGER NOT NULL, size INTEGER NOT NULL, etag TEXT NOT NULL,
            runs BLOB NOT NULL, headers TEXT NOT NULL, checksum TEXT, tags TEXT, acl TEXT, parts BLOB, PRIMARY KEY (bucket, key, version)) WITHOUT ROWID;
        CREATE TABLE upload (
            id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL UNIQUE, bucket INTEGER NOT NULL, key BLOB NOT NULL, created INTEGER NOT NULL, headers TEXT NOT NULL, checksum TEXT, tags TEXT, acl TEXT);
        CREATE INDEX upload_key ON upload (bucket, key, id);
        CREATE TABLE part (
            upload INTEGER NOT NULL, number INTEGER NOT NULL, created INTEGER NOT NULL, size INTEGER NOT NULL, etag TEXT NOT NULL, runs BLOB NOT NULL, checksum TEXT, PRIMARY KEY (upload, number)) WITHOUT ROWID;
        CREATE TABLE free (start INTEGER PRIMARY KEY, length INTEGER NOT NULL);
        CREATE TABLE zone (number INTEGER PRIMARY KEY);
        """;

    /// <summary>
    /// What came after the first stores. Older programs don't look at it, so that they know none of these keys, and
    /// would else think that each may everything. A "completion" names the upload that made a version.
    /// </summary>
    public const string Later = """
        CREATE TABLE IF NOT EXISTS user (id TEXT PRIMARY KEY, secret TEXT NOT NULL, rights TEXT NOT NULL) WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS completion (version INTEGER PRIMARY KEY, upload TEXT NOT NULL UNIQUE);
        """;
}
