using Microsoft.Data.Sqlite;
using Rum.S3.Http;
using Rum.S3.Signing;

namespace Rum.S3.Store;

/// <summary>Questions to the database.</summary>
internal partial class Tables(Database database)
{
    private const string ObjectColumns =
        "key, version, kind, created, size, etag, runs, headers, checksum, tags, acl, parts";

    protected Database Database => database;

    /// <summary>The keys that were made here.</summary>
    public List<AccessKey> AccessKeys() =>
        database.All("SELECT id, secret FROM access", static row => new AccessKey(row.GetString(0), row.GetString(1)));

    /// <summary>The users' keys.</summary>
    public List<AccessKey> Users() =>
        database.All("SELECT id, secret, rights FROM user", static row =>
            KeyLine.Parse(row.GetString(0), row.GetString(1), row.GetString(2))
        );

    /// <summary>All buckets by name.</summary>
    public List<Bucket> Buckets() =>
        database.All(
            "SELECT id, name, created, owner, versioning, bytes, objects, quota FROM bucket ORDER BY name",
            ReadBucket
        );

    /// <summary>A bucket.</summary>
    public Bucket Bucket(string name) => TryBucket(name) ?? throw S3Error.NoSuchBucket(name);

    /// <summary>A bucket; null: there is none of the name.</summary>
    public Bucket? TryBucket(string name) =>
        database.First(
            "SELECT id, name, created, owner, versioning, bytes, objects, quota FROM bucket WHERE name = ?1",
            ReadBucket,
            name
        );

    /// <summary>One of a bucket's settings; null: it has none of the name.</summary>
    public string? Setting(Bucket bucket, string name) =>
        (string?)database.Value("SELECT value FROM setting WHERE bucket = ?1 AND name = ?2", bucket.Id, name);

    /// <summary>The newest version of an object, which may be a delete marker; null: there is none.</summary>
    public StoredObject? Newest(Bucket bucket, byte[] key) =>
        database.First(
            $"SELECT {ObjectColumns} FROM object WHERE bucket = ?1 AND key = ?2 ORDER BY version LIMIT 1",
            ReadObject,
            bucket.Id,
            key
        );

    /// <summary>The named version, or the newest if the name is null; null: there is none.</summary>
    public StoredObject? Find(Bucket bucket, byte[] key, string? name) =>
        name is null ? Newest(bucket, key) : Version(bucket, key, name);

    /// <summary>A version by what clients call it; null: there is none.</summary>
    public StoredObject? Version(Bucket bucket, byte[] key, string name)
    {
        if (name == "null")
            return database.First(
                $"SELECT {ObjectColumns} FROM object WHERE bucket = ?1 AND key = ?2 AND kind & 1 LIMIT 1",
                ReadObject,
                bucket.Id,
                key
            );
        return database.First(
            $"SELECT {ObjectColumns} FROM object WHERE bucket = ?1 AND key = ?2 AND version = ?3 AND kind & 1 = 0",
            ReadObject,
            bucket.Id,
            key,
            StoredObject.NumberOf(name)
        );
    }

    /// <summary>Versions from a key on, after one of its versions; read as far as they are wanted.</summary>
    public IEnumerable<StoredObject> From(Bucket bucket, byte[] key, long afterVersion = long.MinValue)
    {
        using SqliteDataReader rows = database.Rows(
            $"SELECT {ObjectColumns} FROM object WHERE bucket = ?1 AND (key, version) > (?2, ?3) ORDER BY key, version",
            bucket.Id,
            key,
            afterVersion
        );
        while (rows.Read())
            yield return ReadObject(rows);
    }

    /// <summary>The data file's ranges that no object has.</summary>
    public List<Run> Free() =>
        database.All("SELECT start, length FROM free ORDER BY start", static row => new Run(
            row.GetInt64(0),
            row.GetInt64(1)
        ));

    /// <summary>The zones whose free ranges may hold something.</summary>
    public List<long> Zones() => database.All("SELECT number FROM zone", static row => row.GetInt64(0));

    /// <summary>Whether a bucket has nothing in it, not even an old version.</summary>
    public bool IsEmpty(Bucket bucket) =>
        database.Value("SELECT 1 FROM object WHERE bucket = ?1 LIMIT 1", bucket.Id) is null;

    private static Bucket ReadBucket(SqliteDataReader row) =>
        new(
            row.GetInt64(0),
            row.GetString(1),
            DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(2)),
            row.GetString(3),
            (Versioning)row.GetInt32(4),
            row.GetInt64(5),
            row.GetInt64(6),
            row.IsDBNull(7) ? null : row.GetInt64(7)
        );

    private static StoredObject ReadObject(SqliteDataReader row) =>
        new()
        {
            Key = row.GetFieldValue<byte[]>(0),
            Version = row.GetInt64(1),
            Kind = (ObjectKind)row.GetInt32(2),
            Created = DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(3)),
            Size = row.GetInt64(4),
            ETag = row.GetString(5),
            Runs = Run.Decode(row.GetFieldValue<byte[]>(6)),
            Headers = row.GetString(7),
            Checksum = row.IsDBNull(8) ? null : row.GetString(8),
            Tags = row.IsDBNull(9) ? null : row.GetString(9),
            Acl = row.IsDBNull(10) ? null : row.GetString(10),
            Parts = row.IsDBNull(11)
                ? null
                : [.. Run.Decode(row.GetFieldValue<byte[]>(11)).Select(static one => one.Length)],
        };
}
