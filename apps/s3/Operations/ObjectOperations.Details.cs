using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

// What is known about objects besides their bytes, and many deletions at once.
internal sealed partial class ObjectOperations
{
    private const int DeletedMax = 1000,
        PartsListedMax = 1000;

    /// <summary>DeleteObjects.</summary>
    public async Task DeleteManyAsync(S3Request request)
    {
        XElement document = await BodyOf.XmlAsync(request, "Delete");
        bool quiet = document.Element("Quiet")?.Value == "true";
        List<(string Key, string? Version)> wanted =
        [
            .. document
                .Elements("Object")
                .Select(static one =>
                    (
                        one.Element("Key")?.Value ?? throw S3Error.MalformedXml("An Object has no Key."),
                        one.Element("VersionId")?.Value
                    )
                ),
        ];
        if (wanted.Count is 0 or > DeletedMax)
            throw S3Error.MalformedXml($"There must be 1 to {DeletedMax} objects.");
        // ETag, LastModifiedTime and Size make a deletion conditional.
        if (
            document
                .Elements("Object")
                .Elements()
                .FirstOrDefault(static one => one.Name.LocalName is not ("Key" or "VersionId")) is
            { } condition
        )
            throw S3Error.NotImplemented($"{condition.Name} in DeleteObjects");
        Dictionary<(string, string?), S3Error> denied = Denied(request, wanted);
        List<(string Key, string? Version, StoredObject? Deleted, S3Error? Error)> all = await store.CommitAsync(
            change =>
            {
                Bucket bucket = change.Bucket(request.Bucket);
                var done = new List<(string, string?, StoredObject?, S3Error?)>();
                foreach ((string key, string? version) in wanted)
                {
                    if (denied.TryGetValue((key, version), out S3Error? refusal))
                    {
                        done.Add((key, version, null, refusal));
                        continue;
                    }
                    try
                    {
                        done.Add((key, version, Delete(change, bucket, Encoding.UTF8.GetBytes(key), version), null));
                    }
                    catch (S3Error e)
                    {
                        done.Add((key, version, null, e));
                    }
                }
                return done;
            },
            frees: true
        );
        using var xml = new XmlAnswer("DeleteResult");
        foreach ((string key, string? version, StoredObject? deleted, S3Error? error) in all)
        {
            if (error is not null)
            {
                xml.Add("Error", one =>
                    one.Add("Key", key).Add("VersionId", version).Add("Code", error.Code).Add("Message", error.Message)
                );
            }
            else if (!quiet)
            {
                xml.Add("Deleted", one =>
                {
                    one.Add("Key", key).Add("VersionId", version);
                    if (deleted is { IsDeleteMarker: true })
                        one.Add("DeleteMarker", true).Add("DeleteMarkerVersionId", deleted.VersionName);
                });
            }
        }
        await xml.SendAsync(request.Http.Response);
    }

    private Dictionary<(string, string?), S3Error> Denied(S3Request request, List<(string, string?)> objects)
    {
        var denied = new Dictionary<(string, string?), S3Error>();
        if (request.Caller is { Key.IsOwner: true })
            return denied;
        foreach ((string key, string? version) in objects)
        {
            try
            {
                access.Check(
                    request,
                    request.Bucket,
                    Encoding.UTF8.GetBytes(key),
                    version,
                    Need.Write,
                    "s3:DeleteObject"
                );
            }
            catch (S3Error e) when (e.Code == "AccessDenied")
            {
                denied[(key, version)] = e;
            }
        }
        return denied;
    }

    /// <summary>GetObjectTagging.</summary>
    public async Task GetTagsAsync(S3Request request)
    {
        using XmlAnswer xml = Tagging.ToXml(Find(request).Version.Tags);
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>PutObjectTagging.</summary>
    public async Task PutTagsAsync(S3Request request)
    {
        string? tags = Tagging.FromXml(await BodyOf.XmlAsync(request, "Tagging"), 10);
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
        string? acl = await Acl.FromAsync(request);
        await UpdateAsync(request, version => version with { Acl = acl });
    }

    /// <summary>GetObjectAttributes.</summary>
    public async Task GetAttributesAsync(S3Request request)
    {
        (Bucket bucket, StoredObject version) = Find(request);
        string[] wanted = (
            request.Header("x-amz-object-attributes")
            ?? throw S3Error.InvalidArgument("The x-amz-object-attributes header is required.")
        ).Split(',', StringSplitOptions.TrimEntries);
        AddVersion(request.Http.Response.Headers, bucket, version);
        request.Http.Response.Headers.LastModified = version.Created.ToString(
            "r",
            System.Globalization.CultureInfo.InvariantCulture
        );
        using var xml = new XmlAnswer("GetObjectAttributesResponse");
        if (wanted.Contains("ETag"))
            xml.Add("ETag", version.ETag);
        if (wanted.Contains("Checksum") && version.Checksum?.Split(':') is { } checksum)
            xml.Add("Checksum", one =>
                one.Add("Checksum" + checksum[0], checksum[1])
                    .Add("ChecksumType", checksum[1].Contains('-') ? "COMPOSITE" : "FULL_OBJECT")
            );
        if (wanted.Contains("ObjectParts") && version.Parts is { } parts)
            AddParts(request, xml, parts);
        if (wanted.Contains("StorageClass"))
            xml.Add("StorageClass", "STANDARD");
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

    private static StoredObject There(Tables tables, Bucket bucket, S3Request request)
    {
        string? name = request.Query["versionId"];
        StoredObject? version = name is null
            ? tables.Newest(bucket, request.Key)
            : tables.Version(bucket, request.Key, name);
        if (version is null)
            throw name is null ? S3Error.NoSuchKey() : S3Error.NoSuchVersion();
        return !version.IsDeleteMarker
            ? version
            : throw new S3Error(405, "MethodNotAllowed", "This version is a delete marker.");
    }

    private (Bucket Bucket, StoredObject Version) Find(S3Request request) =>
        store.Metadata.Read(tables =>
        {
            Bucket bucket = tables.Bucket(request.Bucket);
            return (bucket, There(tables, bucket, request));
        });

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
