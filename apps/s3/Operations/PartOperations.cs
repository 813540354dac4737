using System.Globalization;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>
/// Objects that are uploaded in parts, in any order and at once. Their bytes stay where they are when the object is
/// complete.
/// </summary>
internal sealed class PartOperations(ObjectStore store, TimeProvider time)
{
    private const int PartsMax = 10_000;

    /// <summary>The part number in a request's query.</summary>
    public static int NumberOf(S3Request request) =>
        int.TryParse(request.Query["partNumber"], NumberStyles.None, CultureInfo.InvariantCulture, out int number)
        && number is >= 1 and <= PartsMax
            ? number
            : throw S3Error.InvalidArgument($"Part number must be an integer between 1 and {PartsMax}, inclusive");

    /// <summary>CreateMultipartUpload.</summary>
    public async Task BeginAsync(S3Request request)
    {
        StoredObject whole = NewObject.Of(request, time.GetUtcNow());
        // IDs sort by time, so that a listing can continue after an upload that no longer exists.
        string name = $"{whole.Created.UtcTicks:x16}{RandomNumberGenerator.GetHexString(32, lowercase: true)}";
        string? checksum = BodyChecksum.AlgorithmIn(request, "x-amz-checksum-algorithm"),
            type = request.Header(UploadChecksum.TypeHeader);
        if (checksum is null && type is not null)
            throw S3Error.InvalidRequest("x-amz-checksum-type requires x-amz-checksum-algorithm.");
        string kind = checksum is null ? "" : UploadChecksum.TypeOf(checksum, type);
        await store.CommitAsync(change =>
        {
            Bucket bucket = change.Bucket(request.Bucket);
            BucketLock.Check(change, bucket, whole.Headers);
            change.Begin(
                new Upload(
                    0,
                    name,
                    bucket.Id,
                    request.Key,
                    whole.Created,
                    whole.Headers,
                    checksum is null ? null : $"{checksum}:{kind}",
                    whole.Tags,
                    whole.Acl
                )
            );
            return true;
        });
        if (checksum is not null)
        {
            request.Http.Response.Headers["x-amz-checksum-algorithm"] = checksum;
            request.Http.Response.Headers["x-amz-checksum-type"] = kind;
        }
        using var xml = new XmlAnswer("InitiateMultipartUploadResult");
        await xml.Add("Bucket", request.Bucket)
            .Add("Key", System.Text.Encoding.UTF8.GetString(request.Key))
            .Add("UploadId", name)
            .SendAsync(request.Http.Response);
    }

    /// <summary>UploadPart.</summary>
    public async Task PutAsync(S3Request request)
    {
        using var checks = new BodyChecks(request, AlgorithmOf(request));
        Payload payload = BodyOf.Payload(request);
        Part part = await KeepAsync(request, payload, checks, request.Http.RequestAborted);
        IHeaderDictionary answer = request.Http.Response.Headers;
        answer.ETag = $"\"{part.ETag}\"";
        if (part.Checksum?.Split(':') is { } checksum)
            answer[BodyChecksum.Header(checksum[0])] = checksum[1];
        request.Http.Response.ContentLength = 0;
    }

    /// <summary>
    /// The checksum that the parts of an upload have; null: it was begun without. Throws where there is no such upload.
    /// </summary>
    public string? AlgorithmOf(S3Request request) => Find(request).Checksum?.Split(':')[0];

    /// <summary>Stores a body as the part that a request names.</summary>
    public async Task<Part> KeepAsync(
        S3Request request,
        Payload payload,
        BodyChecks checks,
        CancellationToken cancellation
    )
    {
        int number = NumberOf(request);
        IReadOnlyList<Run> stored = await store.StoreAsync(payload, checks, cancellation);
        var part = new Part(
            number,
            time.GetUtcNow(),
            payload.Length,
            Convert.ToHexStringLower(checks.Md5),
            stored,
            checks.Other
        );
        // The upload may have ended meanwhile.
        await store.CommitAsync(stored, change =>
        {
            Bucket bucket = change.Bucket(request.Bucket);
            change.Put(bucket, change.Upload(bucket, request.Key, request.Query["uploadId"]!), part);
            return true;
        });
        return part;
    }

    /// <summary>CompleteMultipartUpload.</summary>
    public async Task CompleteAsync(S3Request request)
    {
        var completion = new Completion(request, await BodyOf.XmlAsync(request));
        string name = request.Query["uploadId"]!;
        (Bucket bucket, StoredObject version) = await store.CommitAsync(change =>
        {
            Bucket found = change.Bucket(request.Bucket);
            // A client that lost the response sends the request again. Its conditions held the first time.
            if (change.Completed(found, request.Key, name) is { } made && completion.Repeats(made))
                return (found, made);
            Upload upload = change.Upload(found, request.Key, name);
            Conditions.CheckWrite(
                request.Header("If-Match"),
                request.Header("If-None-Match"),
                change.Newest(found, request.Key)
            );
            List<Part> parts = completion.Select(change.Parts(upload));
            StoredObject whole = BucketLock.Apply(change, found, completion.Join(upload, parts, time.GetUtcNow()));
            return (found, change.Complete(found, upload, parts, whole));
        });
        ObjectOperations.AddVersion(request.Http.Response.Headers, bucket, version);
        using var xml = new XmlAnswer("CompleteMultipartUploadResult");
        xml.Add(
                "Location",
                $"{request.Http.Request.Scheme}://"
                    + $"{request.Http.Request.Host}{PercentCode.Encode(request.Path, keepSlashes: true)}"
            )
            .Add("Bucket", request.Bucket)
            .Add("Key", System.Text.Encoding.UTF8.GetString(request.Key))
            .Add("ETag", $"\"{version.ETag}\"");
        await ObjectOperations.AddChecksum(xml, version.Checksum).SendAsync(request.Http.Response);
    }

    /// <summary>AbortMultipartUpload.</summary>
    public async Task AbortAsync(S3Request request)
    {
        await store.CommitAsync(
            change =>
            {
                change.DeleteUpload(
                    change.Upload(change.Bucket(request.Bucket), request.Key, request.Query["uploadId"]!)
                );
                return true;
            },
            frees: true
        );
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>ListParts.</summary>
    public Task ListAsync(S3Request request)
    {
        int max = request.Query.Number("max-parts", 1000, 1, 1000),
            after = request.Query.Number("part-number-marker", 0, 0, PartsMax);
        Upload upload = Find(request);
        List<Part> all = [.. store.Metadata.Read(tables => tables.Parts(upload)).Where(part => part.Number > after)];
        using var xml = new XmlAnswer("ListPartsResult");
        xml.Add("Bucket", request.Bucket)
            .Add("Key", System.Text.Encoding.UTF8.GetString(request.Key))
            .Add("UploadId", upload.Name)
            .Add("StorageClass", StorageClass.Of(upload.Headers))
            .Add("PartNumberMarker", after);
        if (upload.Checksum?.Split(':') is { } asked)
            xml.Add("ChecksumAlgorithm", asked[0]).Add("ChecksumType", UploadChecksum.TypeOf(asked[0], asked[1]));
        if (all.Count > max)
            xml.Add("NextPartNumberMarker", all[max - 1].Number);
        xml.Add("MaxParts", max).Add("IsTruncated", all.Count > max);
        foreach (Part part in all.Take(max))
        {
            xml.Add("Part", one =>
            {
                one.Add("PartNumber", part.Number)
                    .Add("LastModified", part.Created)
                    .Add("ETag", $"\"{part.ETag}\"")
                    .Add("Size", part.Size);
                ObjectOperations.AddChecksum(one, part.Checksum, withType: false);
            });
        }
        return xml.SendAsync(request.Http.Response);
    }

    private Upload Find(S3Request request) =>
        store.Metadata.Read(tables =>
            tables.Upload(tables.Bucket(request.Bucket), request.Key, request.Query["uploadId"]!)
        );
}
