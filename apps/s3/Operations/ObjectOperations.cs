using System.Globalization;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Rum.S3.Authorization;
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
        StoredObject put = NewObject.Of(request, time.GetUtcNow());
        // What would be refused is refused before its bytes come.
        store.Metadata.Read(tables =>
        {
            Bucket bucket = tables.Bucket(request.Bucket);
            BucketLock.Check(tables, bucket, put.Headers);
            if (match is not null || noneMatch is not null)
                Conditions.CheckWrite(match, noneMatch, tables.Newest(bucket, request.Key));
            return true;
        });
        using var checks = new BodyChecks(request, BodyChecksum.AlgorithmIn(request, "x-amz-checksum-algorithm"));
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
            return (found, change.Put(found, BucketLock.Apply(change, found, put)));
        });
    }

    /// <summary>GetObject and HeadObject.</summary>
    public async Task GetAsync(S3Request request)
    {
        string? name = request.Query["versionId"];
        if (request.Caller is null && StoredHeaders.Overrides.Any(request.Query.Has))
            throw S3Error.InvalidRequest("The response- parameters cannot be used in an anonymous request.");
        (Bucket bucket, StoredObject? version) = store.Hold(tables =>
        {
            Bucket found = tables.Bucket(request.Bucket);
            StoredObject? one = tables.Find(found, request.Key, name);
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
        answer["x-amz-checksum-type"] = BodyChecksum.TypeOf(checksum);
    }

    /// <summary>The same in a document.</summary>
    internal static XmlAnswer AddChecksum(XmlAnswer xml, string? checksum, bool withType = true) =>
        checksum?.Split(':') is [string algorithm, string value]
            ? xml.Add("Checksum" + algorithm, value).Add("ChecksumType", withType ? BodyChecksum.TypeOf(value) : null)
            : xml;

    // Tags and locks are shown only to a caller who may ask for them.
    private void AddDetails(S3Request request, StoredObject version)
    {
        IHeaderDictionary answer = request.Http.Response.Headers;
        if (Tagging.Count(version.Tags) is > 0 and int tags && Allows(Permission.GetTags))
            answer["x-amz-tagging-count"] = tags.ToString(CultureInfo.InvariantCulture);
        if (answer.ContainsKey(ObjectLock.ModeHeader) && !Allows(Permission.GetRetention))
        {
            answer.Remove(ObjectLock.ModeHeader);
            answer.Remove(ObjectLock.UntilHeader);
        }
        if (answer.ContainsKey(ObjectLock.HoldHeader) && !Allows(Permission.GetLegalHold))
            answer.Remove(ObjectLock.HoldHeader);

        bool Allows(Permission permission) =>
            access.Allows(request, request.Bucket, request.Key, request.Query["versionId"], permission);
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
        Access.Confirm(request, version);
        response.Headers.ETag = $"\"{version.ETag}\"";
        response.Headers.LastModified = version.Created.ToString("r", CultureInfo.InvariantCulture);
        if (Conditions.IsNotModified(request.Http.Request.Headers, version))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        ByteRange? range = PartRange(request, version);
        if (range is null && Conditions.AllowsRange(request.Header("If-Range"), version))
            range = ByteRange.Parse(request.Header("Range"), version.Size);
        StoredHeaders.To(response.Headers, version.Headers, request.Query);
        response.Headers.AcceptRanges = "bytes";
        response.Headers.ContentSecurityPolicy = Page.ObjectPolicy;
        AddDetails(request, version);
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
        if (!request.Query.Has("partNumber"))
            return null;
        int number = PartOperations.NumberOf(request);
        if (request.Header("Range") is not null)
            throw S3Error.InvalidRequest("A request cannot have both a Range header and a partNumber.");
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
