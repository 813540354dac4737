using Microsoft.AspNetCore.Http;
using Rum.S3.Authorization;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

// What is known about objects besides their bytes.
internal sealed partial class ObjectOperations
{
    private const int PartsListedMax = 1000;

    private static readonly string[] Attributes = ["ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"];

    /// <summary>GetObjectTagging.</summary>
    public async Task GetTagsAsync(S3Request request)
    {
        using XmlAnswer xml = Tagging.ToXml(Find(request).Version.Tags);
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>PutObjectTagging.</summary>
    public async Task PutTagsAsync(S3Request request)
    {
        string? tags = Tagging.FromXml(await BodyOf.XmlAsync(request), Tagging.ObjectMax);
        await UpdateAsync(request, version => version with { Tags = tags });
    }

    /// <summary>DeleteObjectTagging.</summary>
    public async Task DeleteTagsAsync(S3Request request)
    {
        await UpdateAsync(request, static version => version with { Tags = null });
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>GetObjectAcl.</summary>
    public async Task GetAclAsync(S3Request request)
    {
        (Bucket bucket, StoredObject version) = Find(request);
        using XmlAnswer xml = Acl.ToXml(bucket, version.Acl);
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>PutObjectAcl.</summary>
    public async Task PutAclAsync(S3Request request)
    {
        string? acl = await Acl.FromAsync(request, store.Metadata.Read(tables => tables.Bucket(request.Bucket)).Owner);
        await UpdateAsync(request, version => version with { Acl = acl });
    }

    /// <summary>GetObjectRetention.</summary>
    public async Task GetRetentionAsync(S3Request request)
    {
        if (ObjectLock.Of(Find(request).Version.Headers) is not { Mode: { } mode, Until: { } until })
            throw NoLock("retention");
        using var xml = new XmlAnswer("Retention");
        await xml.Add("Mode", mode).Add("RetainUntilDate", until).SendAsync(request.Http.Response);
    }

    /// <summary>PutObjectRetention. A retention in force can only be extended, in the same mode.</summary>
    public async Task PutRetentionAsync(S3Request request)
    {
        ObjectLock wanted = LockRequest.FromRetention(await BodyOf.XmlAsync(request), time.GetUtcNow());
        bool bypasses = access.Bypasses(request, request.Key, request.Query["versionId"]);
        await UpdateAsync(request, version =>
        {
            ObjectLock old = ObjectLock.Of(version.Headers);
            if (old.Retains(time.GetUtcNow(), bypasses) && (wanted.Mode != old.Mode || wanted.Until < old.Until))
                throw S3Error.AccessDenied(
                    $"Access denied: the {old.Mode} retention until {old.Until:u} can only be extended."
                );
            return version with { Headers = (wanted with { Hold = old.Hold }).WriteTo(version.Headers) };
        });
    }

    /// <summary>GetObjectLegalHold.</summary>
    public async Task GetLegalHoldAsync(S3Request request)
    {
        string status = ObjectLock.Of(Find(request).Version.Headers).Hold ?? throw NoLock("legal hold");
        using var xml = new XmlAnswer("LegalHold");
        await xml.Add("Status", status).SendAsync(request.Http.Response);
    }

    /// <summary>PutObjectLegalHold.</summary>
    public async Task PutLegalHoldAsync(S3Request request)
    {
        string status = LockRequest.FromLegalHold(await BodyOf.XmlAsync(request));
        await UpdateAsync(request, version =>
            version with
            {
                Headers = HeaderLines.With(version.Headers, ObjectLock.HoldHeader, status),
            }
        );
    }

    /// <summary>GetObjectAttributes.</summary>
    public async Task GetAttributesAsync(S3Request request)
    {
        StoredObject version = Find(request).Version;
        string[] wanted = (
            request.Header("x-amz-object-attributes")
            ?? throw S3Error.InvalidArgument("The x-amz-object-attributes header is required.")
        ).Split(',', StringSplitOptions.TrimEntries);
        if (wanted.Except(Attributes).FirstOrDefault() is { } unknown)
            throw S3Error.InvalidArgument(
                $"'{unknown}' is not an object attribute. Use {string.Join(", ", Attributes)}."
            );
        request.Http.Response.Headers.LastModified = version.Created.ToString(
            "r",
            System.Globalization.CultureInfo.InvariantCulture
        );
        using var xml = new XmlAnswer("GetObjectAttributesResponse");
        if (wanted.Contains("ETag"))
            xml.Add("ETag", version.ETag);
        if (wanted.Contains("Checksum") && version.Checksum is not null)
            xml.Add("Checksum", one => AddChecksum(one, version.Checksum));
        if (wanted.Contains("ObjectParts") && version.Parts is { } parts)
            AddParts(request, xml, parts);
        if (wanted.Contains("StorageClass"))
            xml.Add("StorageClass", StorageClass.Of(version.Headers));
        if (wanted.Contains("ObjectSize"))
            xml.Add("ObjectSize", version.Size);
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>RestoreObject: nothing here was ever put where it has to be fetched from first.</summary>
    public Task RestoreAsync(S3Request request)
    {
        Find(request);
        throw new S3Error(403, "InvalidObjectState", "Restore is not allowed for the object's current storage class.");
    }

    private static void AddParts(S3Request request, XmlAnswer xml, IReadOnlyList<long> parts)
    {
        int after = Number("x-amz-part-number-marker", 0, parts.Count);
        int most = Number("x-amz-max-parts", PartsListedMax, PartsListedMax);
        int end = Math.Min(parts.Count, after + most);
        xml.Add("ObjectParts", all =>
        {
            all.Add("PartsCount", parts.Count).Add("PartNumberMarker", after).Add("NextPartNumberMarker", end);
            all.Add("MaxParts", most).Add("IsTruncated", end < parts.Count);
            for (int i = after; i < end; i++)
                all.Add("Part", one => one.Add("PartNumber", i + 1).Add("Size", parts[i]));
        });

        int Number(string header, int otherwise, int max) =>
            QueryValues.Number(header, request.Header(header), otherwise, 0, max);
    }

    private static S3Error NoLock(string kind) =>
        new(404, "NoSuchObjectLockConfiguration", $"The version has no {kind}.");

    private static StoredObject There(Tables tables, Bucket bucket, S3Request request)
    {
        if (request.Operation.Subresource is "retention" or "legal-hold")
            BucketLock.Require(tables, bucket);
        string? name = request.Query["versionId"];
        StoredObject? version = tables.Find(bucket, request.Key, name);
        if (name is null && version is null or { IsDeleteMarker: true })
            throw S3Error.NoSuchKey();
        if (version is null)
            throw S3Error.NoSuchVersion();
        if (version.IsDeleteMarker)
            throw new S3Error(405, "MethodNotAllowed", "This version is a delete marker.");
        Access.Confirm(request, version);
        return version;
    }

    // Also names the version in the response.
    private (Bucket Bucket, StoredObject Version) Find(S3Request request)
    {
        (Bucket bucket, StoredObject version) = store.Metadata.Read(tables =>
        {
            Bucket found = tables.Bucket(request.Bucket);
            return (found, There(tables, found, request));
        });
        AddVersion(request.Http.Response.Headers, bucket, version);
        return (bucket, version);
    }

    private async Task UpdateAsync(S3Request request, Func<StoredObject, StoredObject> update)
    {
        (Bucket bucket, StoredObject version) = await store.CommitAsync(change =>
        {
            Bucket found = change.Bucket(request.Bucket);
            StoredObject updated = update(There(change, found, request));
            change.Update(found, updated);
            return (found, updated);
        });
        AddVersion(request.Http.Response.Headers, bucket, version);
    }
}
