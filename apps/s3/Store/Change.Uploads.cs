namespace Rum.S3.Store;

// Uploads in parts.
internal sealed partial class Change
{
    /// <summary>Begins an upload.</summary>
    public void Begin(Upload upload) =>
        Database.Do(
            "INSERT INTO upload (name, bucket, key, created, headers, checksum, tags, "
                + "acl) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)",
            upload.Name,
            upload.Bucket,
            upload.Key,
            upload.Created.ToUnixTimeMilliseconds(),
            upload.Headers,
            upload.Checksum,
            upload.Tags,
            upload.Acl
        );

    /// <summary>Adds a part, in place of one of the same number.</summary>
    public void Put(Bucket bucket, Upload upload, Part part)
    {
        CheckQuota(bucket, part.Size);
        if (Part(upload, part.Number) is { } old)
            Delete(upload, old);
        Count(upload.Bucket, part.Size, 1);
        foreach (Run run in part.Runs)
            Take(run.Taken);
        Database.Do(
            "INSERT INTO part VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
            upload.Id,
            part.Number,
            part.Created.ToUnixTimeMilliseconds(),
            part.Size,
            part.ETag,
            Run.Encode(part.Runs),
            part.Checksum
        );
    }

    /// <summary>Ends an upload: its object is made of these parts, the others go.</summary>
    public StoredObject Complete(Bucket bucket, Upload upload, IReadOnlyList<Part> parts, StoredObject whole)
    {
        HashSet<int> used = [.. parts.Select(static part => part.Number)];
        foreach (Part part in Parts(upload))
        {
            if (!used.Contains(part.Number))
                Delete(upload, part);
        }
        Count(bucket.Id, -parts.Sum(static part => part.Size), -parts.Count);
        Database.Do("DELETE FROM part WHERE upload = ?1", upload.Id);
        Database.Do("DELETE FROM upload WHERE id = ?1", upload.Id);
        whole = Put(bucket, whole with { Runs = [.. parts.SelectMany(static part => part.Runs)] }, takes: false);
        Database.Do("INSERT INTO completion VALUES (?1, ?2)", whole.Version, upload.Name);
        return whole;
    }

    /// <summary>Deletes an upload with its parts.</summary>
    public void DeleteUpload(Upload upload)
    {
        foreach (Part part in Parts(upload))
            Delete(upload, part);
        Database.Do("DELETE FROM upload WHERE id = ?1", upload.Id);
    }

    private void Delete(Upload upload, Part part)
    {
        Database.Do("DELETE FROM part WHERE upload = ?1 AND number = ?2", upload.Id, part.Number);
        Free(0, part.Runs);
        Count(upload.Bucket, -part.Size, -1);
    }
}
