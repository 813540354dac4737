using Microsoft.Data.Sqlite;
using Rum.S3.Http;

namespace Rum.S3.Store;

// Uploads in parts.
internal partial class Tables
{
    private const string UploadColumns = "id, name, bucket, key, created, headers, checksum, tags, acl";

    /// <summary>An upload of this object by the name that its client was told.</summary>
    public Upload Upload(Bucket bucket, byte[] key, string name)
    {
        Upload? upload = Database.First($"SELECT {UploadColumns} FROM upload WHERE name = ?1", ReadUpload, name);
        return upload is not null && upload.Bucket == bucket.Id && upload.Key.AsSpan().SequenceEqual(key)
            ? upload
            : throw S3Error.NoSuchUpload();
    }

    /// <summary>A bucket's uploads by key, then by their beginning.</summary>
    public List<Upload> Uploads(Bucket bucket) =>
        Database.All($"SELECT {UploadColumns} FROM upload WHERE bucket = ?1 ORDER BY key, id", ReadUpload, bucket.Id);

    /// <summary>Uploads by key and name, after a name of this key; read as far as they are wanted.</summary>
    public IEnumerable<Upload> UploadsFrom(Bucket bucket, byte[] key, string afterName)
    {
        using SqliteDataReader rows = Database.Rows(
            $"SELECT {UploadColumns} FROM upload WHERE bucket = ?1 AND key >= ?2 AND (key > ?2 OR name > ?3) "
                + "ORDER BY key, name",
            bucket.Id,
            key,
            afterName
        );
        while (rows.Read())
            yield return ReadUpload(rows);
    }

    /// <summary>The version that an upload became; null: it is not complete, or the version is gone.</summary>
    public StoredObject? Completed(Bucket bucket, byte[] key, string name) =>
        Database.First(
            $"SELECT {ObjectColumns} FROM object WHERE bucket = ?1 AND key = ?2 "
                + "AND version = (SELECT version FROM completion WHERE upload = ?3)",
            ReadObject,
            bucket.Id,
            key,
            name
        );

    /// <summary>An upload's parts by number.</summary>
    public List<Part> Parts(Upload upload) =>
        Database.All(
            "SELECT number, created, size, etag, runs, checksum FROM part WHERE upload = ?1 ORDER BY number",
            ReadPart,
            upload.Id
        );

    /// <summary>One of them; null: it hasn't come.</summary>
    public Part? Part(Upload upload, int number) =>
        Database.First(
            "SELECT number, created, size, etag, runs, checksum FROM part WHERE upload = ?1 AND number = ?2",
            ReadPart,
            upload.Id,
            number
        );

    private static Upload ReadUpload(SqliteDataReader row) =>
        new(
            row.GetInt64(0),
            row.GetString(1),
            row.GetInt64(2),
            row.GetFieldValue<byte[]>(3),
            DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(4)),
            row.GetString(5),
            row.IsDBNull(6) ? null : row.GetString(6),
            row.IsDBNull(7) ? null : row.GetString(7),
            row.IsDBNull(8) ? null : row.GetString(8)
        );

    private static Part ReadPart(SqliteDataReader row) =>
        new(
            row.GetInt32(0),
            DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(1)),
            row.GetInt64(2),
            row.GetString(3),
            Run.Decode(row.GetFieldValue<byte[]>(4)),
            row.IsDBNull(5) ? null : row.GetString(5)
        );
}
