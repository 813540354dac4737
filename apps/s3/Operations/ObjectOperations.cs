using System.Globalization;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>Writes, reads and deletes objects.</summary>
internal sealed partial class ObjectOperations(ObjectStore store, Access access, TimeProvider time)
{
    private const int PieceBytes = 128 << 10;

    /// <summary>PutObject.</summary>
    public async Task PutAsync(S3Request request)
    {
        string? match = request.Header("If-Match"),
            noneMatch = request.Header("If-None-Match");
        StoredObject put = Described(request);
        // What would be refused is refused before its bytes come.
        store.Metadata.Read(tables =>
        {
            Bucket bucket = tables.Bucket(request.Bucket);
            if (match is not null || noneMatch is not null)
                Conditions.CheckWrite(match, noneMatch, tables.Newest(bucket, request.Key));
            return true;
        });
        using var checks = new BodyChecks(request);
        (Bucket bucket, StoredObject version) = await KeepAsync(request, put, BodyOf.Payload(request), checks);
        IHeaderDictionary answer = request.Http.Response.Headers;
        answer.ETag = $"\"{version.ETag}\"";
        AddChecksum(answer, version.Checksum);
        AddVersion(answer, bucket, version);
        request.Http.Response.ContentLength = 0;
    }

    /// <summary>
    /// Stores a body as an object that is described so far, if what is there is what the request expects.
    /// </summary>
    public async Task<(Bucket Bucket, StoredObject Version)> KeepAsync(
        S3Request request,
        StoredObject put,
        Payload payload,
        BodyChecks checks
    )
    {
        string? match = request.Header("If-Match"),
            noneMatch = request.Header("If-None-Match");
        IReadOnlyList<Run> stored = await store.StoreAsync(payload, checks, request.Http.RequestAborted);
        put = put with
        {
            Size = stored.Sum(static run => run.Length),
            ETag = Convert.ToHexStringLower(checks.Md5),
            Runs = stored,
            Checksum = checks.Other,
            Created = time.GetUtcNow(),
        };
        return await store.CommitAsync(stored, change =>
        {
            Bucket found = change.Bucket(request.Bucket);
            if (match is not null || noneMatch is not null)
                Conditions.CheckWrite(match, noneMatch, change.Newest(found, put.Key));
            return (found, change.Put(found, put));
        });
    }

    /// <summary>GetObject and HeadObject.</summary>
    public async Task GetAsync(S3Request request)
    {
        string? name = request.Query["versionId"];
        (Bucket bucket, StoredObject? version) = store.Hold(tables =>
        {
            Bucket found = tables.Bucket(request.Bucket);
            StoredObject? one = name is null
                ? tables.Newest(found, request.Key)
                : tables.Version(found, request.Key, name);
            return (one, (found, one));
        });
        if (version is null)
            throw name is null ? S3Error.NoSuchKey() : S3Error.NoSuchVersion();
        try
        {
            await SendAsync(request, bucket, version, name is not null);
        }
        finally
        {
            store.Release(version);
        }
    }

    /// <summary>DeleteObject.</summary>
    public async Task DeleteAsync(S3Request request)
    {
        string? name = request.Query["versionId"];
        (Bucket bucket, StoredObject? marker) = await store.CommitAsync(
            change =>
            {
                Bucket found = change.Bucket(request.Bucket);
                Conditions.CheckWrite(
                    request.Header("If-Match"),
                    null,
                    request.Header("If-Match") is null ? null : change.Newest(found, request.Key)
                );
                return (found, Delete(change, found, request.Key, name));
            },
            frees: true
        );
        IHeaderDictionary answer = request.Http.Response.Headers;
        if (marker is not null)
        {
            AddVersion(answer, bucket, marker);
            if (marker.IsDeleteMarker)
                answer["x-amz-delete-marker"] = "true";
        }
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Says which version an answer is about, where there can be several.</summary>
    internal static void AddVersion(IHeaderDictionary answer, Bucket bucket, StoredObject version)
    {
        if (bucket.Versioning != Versioning.Off)
            answer["x-amz-version-id"] = version.VersionName;
    }

    /// <summary>Says an object's other checksum.</summary>
    internal static void AddChecksum(IHeaderDictionary answer, string? checksum)
    {
        if (checksum?.Split(':') is not { } parts)
            return;
        answer[BodyChecksum.Header(parts[0])] = parts[1];
        answer["x-amz-checksum-type"] = parts[1].Contains('-') ? "COMPOSITE" : "FULL_OBJECT";
    }

    // What the request's headers say about a new object.
    private StoredObject Described(S3Request request) =>
        new()
        {
            Key = request.Key,
            Created = time.GetUtcNow(),
            Headers = StoredHeaders.From(request.Http.Request.Headers),
            Tags = Tagging.FromHeader(request.Header("x-amz-tagging")),
            Acl = Acl.FromHeader(request),
        };

    // The version that was deleted, or the marker that says it.
    private StoredObject? Delete(Change change, Bucket bucket, byte[] key, string? name)
    {
        if (name is null)
            return change.Delete(bucket, key, time.GetUtcNow());
        if (change.Version(bucket, key, name) is not { } version)
            return null;
        change.Delete(bucket, version);
        return version;
    }

    private async Task SendAsync(S3Request request, Bucket bucket, StoredObject version, bool isNamed)
    {
        HttpResponse response = request.Http.Response;
        AddVersion(response.Headers, bucket, version);
        if (version.IsDeleteMarker)
        {
            response.Headers["x-amz-delete-marker"] = "true";
            throw isNamed
                ? new S3Error(405, "MethodNotAllowed", "This version is a delete marker.")
                : S3Error.NoSuchKey();
        }
        response.Headers.ETag = $"\"{version.ETag}\"";
        response.Headers.LastModified = version.Created.ToString("r", CultureInfo.InvariantCulture);
        if (Conditions.IsNotModified(request.Http.Request.Headers, version))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        StoredHeaders.To(response.Headers, version.Headers, request.Query);
        response.Headers.AcceptRanges = "bytes";
        response.Headers.ContentSecurityPolicy = Page.ObjectPolicy;
        if (Tagging.Count(version.Tags) is > 0 and int tags)
            response.Headers["x-amz-tagging-count"] = tags.ToString(CultureInfo.InvariantCulture);

        ByteRange? range = PartRange(request, version) ?? ByteRange.Parse(request.Header("Range"), version.Size);
        if (range is { } part)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = $"bytes {part.Start}-{part.Start + part.Length - 1}/{version.Size}";
        }
        else if ("ENABLED".Equals(request.Header("x-amz-checksum-mode"), StringComparison.OrdinalIgnoreCase))
        {
            AddChecksum(response.Headers, version.Checksum);
        }
        ByteRange sent = range ?? new ByteRange(0, version.Size);
        response.ContentLength = sent.Length;
        if (request.Method == "GET")
            await SendAsync(request.Http, version, sent);
    }

    // A part of an object that was uploaded in parts.
    private static ByteRange? PartRange(S3Request request, StoredObject version)
    {
        int number = request.Query.Number("partNumber", 0, 1, 10_000);
        if (number == 0)
            return null;
        IReadOnlyList<long> parts = version.Parts ?? [version.Size];
        if (number > parts.Count)
            throw new S3Error(416, "InvalidPartNumber", $"The object has {parts.Count} parts.");
        if (version.Parts is not null)
            request.Http.Response.Headers["x-amz-mp-parts-count"] = parts.Count.ToString(CultureInfo.InvariantCulture);
        return version.Size == 0 ? null : new ByteRange(parts.Take(number - 1).Sum(), parts[number - 1]);
    }

    // Right into the connection's buffers: they take the next bytes while the client is sent those before them.
    private async Task SendAsync(HttpContext http, StoredObject version, ByteRange range)
    {
        PipeWriter body = http.Response.BodyWriter;
        for ((long at, long left) = (range.Start, range.Length); left > 0; )
        {
            int most = (int)Math.Min(left, PieceBytes);
            int bytes = await store.ReadAsync(version.Runs, at, body.GetMemory(most)[..most]);
            if (bytes == 0)
                throw new InvalidOperationException($"The stored object is {left} bytes too short.");
            body.Advance(bytes);
            (at, left) = (at + bytes, left - bytes);
            if ((await body.FlushAsync(http.RequestAborted)).IsCompleted)
                return;
            store.Counters.Send(bytes);
        }
    }
}
