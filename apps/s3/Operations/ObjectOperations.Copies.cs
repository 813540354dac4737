using System.Text;
using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

// Objects that are made of others.
internal sealed partial class ObjectOperations
{
    private const string Source = "x-amz-copy-source",
        SourceIf = "x-amz-copy-source-";

    /// <summary>What a request copies; null: nothing, it brings bytes.</summary>
    public static (string Bucket, byte[] Key, string? Version)? SourceOf(S3Request request)
    {
        if (request.Header(Source) is not { } text)
            return null;
        string? version = null;
        int question = text.IndexOf("?versionId=", StringComparison.Ordinal);
        if (question >= 0)
            (version, text) = (text[(question + 11)..], text[..question]);
        if (!PercentCode.TryDecode(text.AsSpan().TrimStart('/'), plusIsSpace: false, out byte[] name))
            throw S3Error.InvalidArgument($"{Source} has a malformed percent-encoding.");
        // Some clients encode the slash behind the bucket, too.
        int slash = name.AsSpan().IndexOf((byte)'/');
        if (slash <= 0 || slash == name.Length - 1)
            throw S3Error.InvalidArgument($"{Source} must be BUCKET/KEY.");
        return (Encoding.UTF8.GetString(name, 0, slash), name[(slash + 1)..], version);
    }

    /// <summary>CopyObject.</summary>
    public async Task CopyAsync(S3Request request)
    {
        (string sourceBucket, byte[] sourceKey, string? sourceVersion) = SourceOf(request)!.Value;
        bool replaces = Directive(request, "x-amz-metadata-directive"),
            replacesTags = Directive(request, "x-amz-tagging-directive");
        if (
            !replaces
            && sourceVersion is null
            && sourceBucket == request.Bucket
            && sourceKey.AsSpan().SequenceEqual(request.Key)
        )
            throw S3Error.InvalidRequest(
                "This copy request is illegal because it is trying to copy an object to itself without changing "
                    + "the object's metadata, storage class, website redirect location or encryption attributes."
            );
        StoredObject described = Described(request);
        StoredObject from = Hold(request, sourceBucket, sourceKey, sourceVersion);
        StoredObject version;
        Bucket bucket;
        try
        {
            // Copies keep the checksum; one that is made of others' gets one of its own bytes.
            using var checks = new BodyChecks(
                request.Header("x-amz-checksum-algorithm")?.ToUpperInvariant() is { } asked
                && BodyChecksum.Names.Contains(asked)
                    ? asked
                    : from.Checksum?.Split(':')[0]
            );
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
                Headers = replaces ? described.Headers : from.Headers,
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
                return (found, change.Put(found, put));
            });
        }
        finally
        {
            store.Release(from);
        }
        AddVersion(request.Http.Response.Headers, bucket, version);
        if (sourceVersion is not null)
            request.Http.Response.Headers["x-amz-copy-source-version-id"] = sourceVersion;
        using var xml = new XmlAnswer("CopyObjectResult");
        await xml.Add("LastModified", version.Created)
            .Add("ETag", $"\"{version.ETag}\"")
            .SendAsync(request.Http.Response);
    }

    /// <summary>UploadPartCopy.</summary>
    public async Task CopyPartAsync(S3Request request, PartOperations parts)
    {
        (string sourceBucket, byte[] sourceKey, string? sourceVersion) = SourceOf(request)!.Value;
        StoredObject from = Hold(request, sourceBucket, sourceKey, sourceVersion);
        try
        {
            ByteRange range = ByteRange.Parse(request.Header("x-amz-copy-source-range"), from.Size)
                ?? new ByteRange(0, from.Size);
            using var checks = new BodyChecks(parts.AlgorithmOf(request));
            Part part = await parts.KeepAsync(
                request,
                new StoredPayload(store, from, range.Start, range.Length),
                checks,
                request.Http.RequestAborted
            );
            using var xml = new XmlAnswer("CopyPartResult");
            await xml.Add("LastModified", part.Created)
                .Add("ETag", $"\"{part.ETag}\"")
                .SendAsync(request.Http.Response);
        }
        finally
        {
            store.Release(from);
        }
    }

    private static bool Directive(S3Request request, string name) =>
        request.Header(name) switch
        {
            null or "COPY" => false,
            "REPLACE" => true,
            _ => throw S3Error.InvalidArgument($"{name} must be COPY or REPLACE."),
        };

    private StoredObject Hold(S3Request request, string bucket, byte[] key, string? name)
    {
        StoredObject version = store.Hold(tables =>
        {
            Bucket found = tables.Bucket(bucket);
            StoredObject? one = name is null ? tables.Newest(found, key) : tables.Version(found, key, name);
            return (one, one);
        }) ?? throw (name is null ? S3Error.NoSuchKey() : S3Error.NoSuchVersion());
        try
        {
            if (version.IsDeleteMarker)
                throw S3Error.NoSuchKey();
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
