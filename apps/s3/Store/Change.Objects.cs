using Rum.S3.Http;

namespace Rum.S3.Store;

// Objects and their versions.
internal sealed partial class Change
{
    /// <summary>
    /// Makes an object the newest of its key; as it then is. Its ranges were free until now, or already not.
    /// </summary>
    public StoredObject Put(Bucket bucket, StoredObject put, bool takes = true)
    {
        bool keeps = bucket.Versioning == Versioning.Enabled;
        StoredObject? replaced = keeps ? null : Version(bucket, put.Key, "null");
        if (replaced is not null)
            Delete(bucket, replaced, put.Created);
        if (takes)
            CheckQuota(bucket, put.Size - (replaced?.Size ?? 0));
        StoredObject stored = put with
        {
            Version = -++_counter,
            Kind = (put.Kind & ~ObjectKind.Null) | (keeps ? ObjectKind.Plain : ObjectKind.Null),
        };
        if (takes)
        {
            foreach (Run run in stored.Runs)
                Take(run.Taken);
        }
        Insert(bucket, stored);
        Count(bucket.Id, stored.Size, 1);
        return stored;
    }

    /// <summary>
    /// Deletes an object as its bucket does that: for good, or under a delete marker, which is returned.
    /// </summary>
    public StoredObject? Delete(Bucket bucket, byte[] key, DateTimeOffset now)
    {
        if (bucket.Versioning != Versioning.Off)
            return Put(
                bucket,
                new StoredObject
                {
                    Key = key,
                    Created = now,
                    Kind = ObjectKind.DeleteMarker,
                }
            );
        if (Newest(bucket, key) is { } there)
            Delete(bucket, there, now);
        return null;
    }

    /// <summary>Deletes a version for good, unless it is locked. Every deletion and overwrite passes here.</summary>
    public void Delete(Bucket bucket, StoredObject version, DateTimeOffset now, bool bypassesGovernance = false)
    {
        if (ObjectLock.Of(version.Headers).Protection(now, bypassesGovernance) is { } why)
            throw S3Error.AccessDenied($"Access denied: the version is protected by object lock; {why}.");
        if (version.Parts is not null)
            Database.Do("DELETE FROM completion WHERE version = ?1", version.Version);
        Database.Do(
            "DELETE FROM object WHERE bucket = ?1 AND key = ?2 AND version = ?3",
            bucket.Id,
            version.Key,
            version.Version
        );
        Free(version.Version, version.Runs);
        Count(bucket.Id, -version.Size, -1);
    }

    /// <summary>Changes what is known about a version, not its bytes.</summary>
    public void Update(Bucket bucket, StoredObject version) =>
        Database.Do(
            "UPDATE object SET tags = ?4, acl = ?5, headers = ?6 WHERE bucket = ?1 AND key = ?2 AND version = ?3",
            bucket.Id,
            version.Key,
            version.Version,
            version.Tags,
            version.Acl,
            version.Headers
        );

    private void Insert(Bucket bucket, StoredObject one) =>
        Database.Do(
            "INSERT INTO object VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13)",
            bucket.Id,
            one.Key,
            one.Version,
            (int)one.Kind,
            one.Created.ToUnixTimeMilliseconds(),
            one.Size,
            one.ETag,
            Run.Encode(one.Runs),
            one.Headers,
            one.Checksum,
            one.Tags,
            one.Acl,
            one.Parts is null ? null : Run.Encode([.. one.Parts.Select(static size => new Run(0, size))])
        );
}
