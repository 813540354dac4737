using Rum.S3.Authorization;
using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

// Objects that are made of others.
internal sealed partial class ObjectOperations
{
    private const string SourceIf = "x-amz-copy-source-";

    /// <summary>CopyObject.</summary>
    public async Task CopyAsync(S3Request request)
    {
        CopySource source = CopySource.Of(request)!;
        bool replaces = Directive(request, "x-amz-metadata-directive", "REPLACE"),
            replacesTags = Directive(request, "x-amz-tagging-directive", "REPLACE");
        // No object has annotations, so both values mean the same.
        Directive(request, "x-amz-object-annotation-directive", "EXCLUDE");
        string? algorithm = BodyChecksum.AlgorithmIn(request, "x-amz-checksum-algorithm");
        if (
            !replaces
            && source.Version is null
            && source.Bucket == request.Bucket
            && source.Key.AsSpan().SequenceEqual(request.Key)
            && (request.Header(StorageClass.Header) ?? request.Header(StoredHeaders.Redirect) ?? algorithm) is null
        )
            throw S3Error.InvalidRequest(
                "This copy request is illegal because it is trying to copy an object to itself without changing "
                    + "the object's metadata, storage class, website redirect location or encryption attributes."
            );
        StoredObject described = NewObject.Of(request, time.GetUtcNow());
        StoredObject from = Hold(request, source);
        StoredObject version;
        Bucket bucket;
        try
        {
            if (!replacesTags && from.Tags is not null)
            {
                access.Check(request, source.Bucket, source.Key, source.Version, Permission.GetTags);
                access.Check(request, request.Bucket, request.Key, null, Permission.PutTags);
            }
            // Copies keep the checksum; one that is made of others' gets one of its own bytes.
            using var checks = new BodyChecks(algorithm ?? from.Checksum?.Split(':')[0]);
            IReadOnlyList<Run> stored = await store.StoreAsync(
                new StoredPayload(store, from, 0, from.Size),
                checks,
                request.Http.RequestAborted
            );
            StoredObject put = described with
            {
                Size = from.Size,
                ETag = Convert.ToHexStringLower(checks.Md5),
                Runs = stored,
                Headers = replaces ? described.Headers : StoredHeaders.Copy(from.Headers, described.Headers),
                Tags = replacesTags ? described.Tags : from.Tags,
                Checksum = checks.Other,
                Created = time.GetUtcNow(),
            };
            (bucket, version) = await store.CommitAsync(stored, change =>
            {
                Bucket found = change.Bucket(request.Bucket);
                Conditions.CheckWrite(
                    request.Header("If-Match"),
                    request.Header("If-None-Match"),
                    change.Newest(found, request.Key)
                );
                return (found, change.Put(found, BucketLock.Apply(change, found, put)));
            });
        }
        finally
        {
            store.Release(from);
        }
        AddVersion(request.Http.Response.Headers, bucket, version);
        using var xml = new XmlAnswer("CopyObjectResult");
        await AddChecksum(xml, version.Checksum)
            .Add("LastModified", version.Created)
            .Add("ETag", $"\"{version.ETag}\"")
            .SendAsync(request.Http.Response);
    }

    /// <summary>UploadPartCopy.</summary>
    public async Task CopyPartAsync(S3Request request, PartOperations parts)
    {
        StoredObject from = Hold(request, CopySource.Of(request)!);
        try
        {
            ByteRange range = ByteRange.OfSource(request.Header("x-amz-copy-source-range"), from.Size);
            using var checks = new BodyChecks(parts.AlgorithmOf(request));
            Part part = await parts.KeepAsync(
                request,
                new StoredPayload(store, from, range.Start, range.Length),
                checks,
                request.Http.RequestAborted
            );
            using var xml = new XmlAnswer("CopyPartResult");
            await AddChecksum(xml, part.Checksum, withType: false)
                .Add("LastModified", part.Created)
                .Add("ETag", $"\"{part.ETag}\"")
                .SendAsync(request.Http.Response);
        }
        finally
        {
            store.Release(from);
        }
    }

    private static bool Directive(S3Request request, string name, string other) =>
        request.Header(name) is { } value and not "COPY"
        && (value == other ? true : throw S3Error.InvalidArgument($"{name} must be COPY or {other}."));

    private StoredObject Hold(S3Request request, CopySource source)
    {
        (Bucket bucket, StoredObject? version) = store.Hold(tables =>
        {
            Bucket found = tables.Bucket(source.Bucket);
            StoredObject? one = tables.Find(found, source.Key, source.Version);
            return (one, (found, one));
        });
        if (version is null)
            throw source.Version is null ? S3Error.NoSuchKey() : S3Error.NoSuchVersion();
        try
        {
            if (version.IsDeleteMarker)
                throw source.Version is null
                    ? S3Error.NoSuchKey()
                    : S3Error.InvalidRequest("The source of a copy cannot be a delete marker.");
            Access.Confirm(request, version);
            if (bucket.Versioning != Versioning.Off)
                request.Http.Response.Headers["x-amz-copy-source-version-id"] = version.VersionName;
            if (Conditions.IsNotModified(request.Http.Request.Headers, version, SourceIf))
                throw S3Error.PreconditionFailed("x-amz-copy-source-if-none-match or -if-modified-since");
            return version;
        }
        catch
        {
            store.Release(version);
            throw;
        }
    }

    // Bytes of an object that is held meanwhile.
    private sealed class StoredPayload(ObjectStore store, StoredObject from, long start, long length) : Payload
    {
        private long _at;

        public override long Length => length;

        public override async ValueTask<int> ReadAsync(Memory<byte> to, CancellationToken cancellation)
        {
            int bytes = (int)Math.Min(to.Length, length - _at);
            if (bytes == 0)
                return 0;
            int read = await store.ReadAsync(from.Runs, start + _at, to[..bytes]);
            _at += read;
            return read;
        }
    }
}
