using System.Globalization;
using System.Security.Cryptography;
using System.Xml.Linq;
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
    private const long PartMin = 5L << 20;

    /// <summary>CreateMultipartUpload.</summary>
    public async Task BeginAsync(S3Request request)
    {
        string name = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(24));
        string? checksum = request.Header("x-amz-checksum-algorithm")?.ToUpperInvariant();
        if (checksum is not null && !BodyChecksum.Names.Contains(checksum))
            throw S3Error.InvalidRequest($"The checksum algorithm '{checksum}' is not supported.");
        string headers = StoredHeaders.From(request.Http.Request.Headers);
        string? tags = Tagging.FromHeader(request.Header("x-amz-tagging")),
            acl = Acl.FromHeader(request);
        string kind = checksum is null ? "" : KindOf(checksum, request.Header("x-amz-checksum-type"));
        await store.CommitAsync(change =>
        {
            Bucket bucket = change.Bucket(request.Bucket);
            change.Begin(
                new Upload(
                    0,
                    name,
                    bucket.Id,
                    request.Key,
                    time.GetUtcNow(),
                    headers,
                    checksum is null ? null : $"{checksum}:{kind}",
                    tags,
                    acl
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
        if (
            !int.TryParse(request.Query["partNumber"], NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            || number is < 1 or > PartsMax
        )
            throw S3Error.InvalidArgument($"Part number must be an integer between 1 and {PartsMax}, inclusive");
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
        XElement document = await BodyOf.XmlAsync(request, "CompleteMultipartUpload");
        List<(int Number, string ETag)> wanted =
        [
            .. document
                .Elements("Part")
                .Select(static part =>
                    (
                        int.TryParse(
                            part.Element("PartNumber")?.Value,
                            NumberStyles.None,
                            CultureInfo.InvariantCulture,
                            out int number
                        )
                            ? number
                            : throw S3Error.MalformedXml("A part has no number."),
                        (part.Element("ETag")?.Value ?? "").Trim('"', ' ')
                    )
                ),
        ];
        if (wanted.Count == 0)
            throw S3Error.MalformedXml("There must be at least one part.");
        for (int i = 1; i < wanted.Count; i++)
            if (wanted[i].Number <= wanted[i - 1].Number)
                throw new S3Error(
                    400,
                    "InvalidPartOrder",
                    "The list of parts was not in ascending order. Parts must be ordered by part number."
                );

        (Bucket bucket, StoredObject version) = await store.CommitAsync(change =>
        {
            Bucket found = change.Bucket(request.Bucket);
            Conditions.CheckWrite(
                request.Header("If-Match"),
                request.Header("If-None-Match"),
                change.Newest(found, request.Key)
            );
            Upload upload = change.Upload(found, request.Key, request.Query["uploadId"]!);
            Dictionary<int, Part> there = change.Parts(upload).ToDictionary(static part => part.Number);
            List<Part> parts =
            [
                .. wanted.Select(one =>
                    there.TryGetValue(one.Number, out Part? part) && part.ETag == one.ETag
                        ? part
                        : throw new S3Error(
                            400,
                            "InvalidPart",
                            $"Part {one.Number} with the ETag '{one.ETag}' was not found."
                        )
                ),
            ];
            if (parts.Take(parts.Count - 1).FirstOrDefault(static part => part.Size < PartMin) is { } small)
                throw new S3Error(
                    400,
                    "EntityTooSmall",
                    $"Part {small.Number} has {small.Size} bytes; all but the last need at least {PartMin}."
                );
            StoredObject whole = Whole(upload, parts);
            CheckWhole(request, whole.Checksum);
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
        if (version.Checksum?.Split(':') is { } checksum)
            xml.Add("Checksum" + checksum[0], checksum[1])
                .Add("ChecksumType", checksum[1].Contains('-') ? "COMPOSITE" : "FULL_OBJECT");
        await xml.SendAsync(request.Http.Response);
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
            .Add("StorageClass", "STANDARD")
            .Add("PartNumberMarker", after);
        if (upload.Checksum?.Split(':') is { } asked)
            xml.Add("ChecksumAlgorithm", asked[0]).Add("ChecksumType", KindOf(asked[0], asked[1]));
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
                if (part.Checksum?.Split(':') is { } checksum)
                    one.Add("Checksum" + checksum[0], checksum[1]);
            });
        }
        return xml.SendAsync(request.Http.Response);
    }

    private Upload Find(S3Request request) =>
        store.Metadata.Read(tables =>
            tables.Upload(tables.Bucket(request.Bucket), request.Key, request.Query["uploadId"]!)
        );

    private StoredObject Whole(Upload upload, List<Part> parts) =>
        new()
        {
            Key = upload.Key,
            Created = time.GetUtcNow(),
            Size = parts.Sum(static part => part.Size),
            // The MD5 of the parts' MD5s, and how many there are.
            ETag =
                Convert.ToHexStringLower(
                    MD5.HashData([.. parts.SelectMany(static part => Convert.FromHexString(part.ETag))])
                ) + $"-{parts.Count}",
            Headers = upload.Headers,
            Checksum = ChecksumOf(upload, parts),
            Tags = upload.Tags,
            Acl = upload.Acl,
            Parts = [.. parts.Select(static part => part.Size)],
        };

    // Refuses what has another checksum than its client says.
    private static void CheckWhole(S3Request request, string? found)
    {
        foreach (string name in BodyChecksum.Names)
        {
            if (
                request.Header(BodyChecksum.Header(name)) is { } said
                && found?.StartsWith(name + ":", StringComparison.Ordinal) == true
                && found[(name.Length + 1)..] != said
            )
                throw new S3Error(
                    400,
                    "BadDigest",
                    $"The {name} you specified did not match the calculated checksum: "
                        + $"{said} is not {found[(name.Length + 1)..]}."
                );
        }
    }

    // COMPOSITE is the checksum of the parts' checksums, FULL_OBJECT that of all bytes.
    private static string KindOf(string algorithm, string? said)
    {
        const string Composite = "COMPOSITE",
            Full = "FULL_OBJECT";
        if (string.IsNullOrEmpty(said))
            return algorithm == "CRC64NVME" ? Full : Composite;
        bool fits = said == Composite ? algorithm != "CRC64NVME" : said == Full && JoinedChecksum.IsFor(algorithm);
        return fits
            ? said
            : throw S3Error.InvalidRequest(
                $"The {said} checksum type cannot be used with the {algorithm} checksum algorithm."
            );
    }

    private static string? ChecksumOf(Upload upload, List<Part> parts)
    {
        if (
            upload.Checksum?.Split(':') is not { } asked
            || parts.Any(part => part.Checksum?.StartsWith(asked[0] + ":", StringComparison.Ordinal) != true)
        )
            return null;
        IEnumerable<(string Checksum, long Size)> all = parts.Select(part =>
            (part.Checksum![(asked[0].Length + 1)..], part.Size)
        );
        if (KindOf(asked[0], asked[1]) == "FULL_OBJECT")
            return $"{asked[0]}:{JoinedChecksum.Of(asked[0], all)}";
        using BodyChecksum checksum = BodyChecksum.Create(asked[0]);
        foreach ((string one, _) in all)
            checksum.Append(Convert.FromBase64String(one));
        return $"{asked[0]}:{checksum.End()}-{parts.Count}";
    }
}
