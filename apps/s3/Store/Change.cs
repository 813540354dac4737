using Rum.S3.Http;
using Rum.S3.Signing;

namespace Rum.S3.Store;

/// <summary>Changes to the database within one transaction, the data file's free ranges among them.</summary>
internal sealed partial class Change(Database database) : Tables(database)
{
    private readonly List<(long Version, IReadOnlyList<Run> Runs)> _freed = [];
    private readonly HashSet<long> _zones = [.. new Tables(database).Zones()];
    private long _counter = (long)database.Value("SELECT value FROM counter WHERE id = 1")!;

    /// <summary>
    /// What was deleted since it was asked last; its ranges can be had once the transaction is committed and nobody
    /// reads them.
    /// </summary>
    public List<(long Version, IReadOnlyList<Run> Runs)> TakeFreed()
    {
        List<(long, IReadOnlyList<Run>)> all = [.. _freed];
        _freed.Clear();
        return all;
    }

    /// <summary>Puts what is kept in memory into the database, too: before each commit.</summary>
    public void Save() => Database.Do("UPDATE counter SET value = ?1 WHERE id = 1", _counter);

    /// <summary>Forgets what was rolled back.</summary>
    public void Undo()
    {
        _freed.Clear();
        _zones.Clear();
        _zones.UnionWith(Zones());
    }

    /// <summary>
    /// Changes nothing but a number: a commit that failed before can't come about any more when this one has.
    /// </summary>
    public void Supersede() => _counter++;

    /// <summary>Makes servers that do not know this format refuse the store.</summary>
    public void RequireFormat(int format) => Database.Do($"PRAGMA user_version = {format}");

    /// <summary>Keeps a key.</summary>
    public void Add(AccessKey key) => Database.Do("INSERT INTO access VALUES (?1, ?2)", key.Id, key.Secret);

    /// <summary>Keeps a user's key, in place of one of the same name.</summary>
    public void AddUser(AccessKey key) =>
        Database.Do("REPLACE INTO user VALUES (?1, ?2, ?3)", key.Id, key.Secret, KeyLine.RightsOf(key));

    /// <summary>Forgets one; false: there is none of the name.</summary>
    public bool RemoveUser(string id) => Database.Do("DELETE FROM user WHERE id = ?1", id) > 0;

    /// <summary>Creates a bucket.</summary>
    public Bucket CreateBucket(string name, string owner, DateTimeOffset now)
    {
        if (TryBucket(name) is { } there)
        {
            throw there.Owner == owner
                ? new S3Error(
                    409,
                    "BucketAlreadyOwnedByYou",
                    $"The bucket '{name}' already exists and is owned by you."
                )
                : new S3Error(409, "BucketAlreadyExists", $"The bucket '{name}' already exists.");
        }
        Database.Do(
            "INSERT INTO bucket (name, created, owner) VALUES (?1, ?2, ?3)",
            name,
            now.ToUnixTimeMilliseconds(),
            owner
        );
        return Bucket(name);
    }

    /// <summary>Refuses what a bucket has no room for.</summary>
    public static void CheckQuota(Bucket bucket, long more)
    {
        if (bucket.Quota is { } quota && more > 0 && bucket.Bytes + more > quota)
            throw new S3Error(
                403,
                "QuotaExceeded",
                $"The bucket uses {bucket.Bytes} of its {quota} bytes; {more} more would exceed its quota."
            );
    }

    /// <summary>Deletes an empty bucket.</summary>
    public void DeleteBucket(Bucket bucket)
    {
        if (!IsEmpty(bucket))
            throw new S3Error(
                409,
                "BucketNotEmpty",
                $"The bucket '{bucket.Name}' is not "
                    + $"empty{(bucket.Versioning == Versioning.Off ? "" : "; old versions and delete markers count")}."
            );
        foreach (Upload upload in Uploads(bucket))
            DeleteUpload(upload);
        Database.Do("DELETE FROM setting WHERE bucket = ?1", bucket.Id);
        Database.Do("DELETE FROM bucket WHERE id = ?1", bucket.Id);
    }

    /// <summary>Sets one of a bucket's settings; null: deletes it.</summary>
    public void Set(Bucket bucket, string name, string? value)
    {
        if (value is null)
            Database.Do("DELETE FROM setting WHERE bucket = ?1 AND name = ?2", bucket.Id, name);
        else
            Database.Do("REPLACE INTO setting VALUES (?1, ?2, ?3)", bucket.Id, name, value);
    }

    /// <summary>Sets how many bytes a bucket may have; null: any.</summary>
    public void SetQuota(Bucket bucket, long? bytes) =>
        Database.Do("UPDATE bucket SET quota = ?2 WHERE id = ?1", bucket.Id, bytes);

    /// <summary>Sets whether a bucket keeps versions.</summary>
    public void Set(Bucket bucket, Versioning versioning) =>
        Database.Do("UPDATE bucket SET versioning = ?2 WHERE id = ?1", bucket.Id, (int)versioning);

    private void Count(long bucket, long bytes, int objects) =>
        Database.Do(
            "UPDATE bucket SET bytes = bytes + ?2, objects = objects + ?3 WHERE id = ?1",
            bucket,
            bytes,
            objects
        );
}
