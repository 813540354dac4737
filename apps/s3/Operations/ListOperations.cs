using System.Text;
using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Routing;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>Lists of objects, versions and uploads.</summary>
internal sealed class ListOperations(ObjectStore store)
{
    private const int Most = 1000;

    /// <summary>ListObjects and ListObjectsV2.</summary>
    public Task ObjectsAsync(S3Request request)
    {
        QueryValues query = request.Query;
        bool isV2 = query.Has(OperationTable.ListType);
        if (isV2 && query[OperationTable.ListType] != "2")
            throw S3Error.InvalidArgument("list-type must be 2.");
        string? token = query["continuation-token"],
            after = isV2 ? query["start-after"] : query["marker"];
        byte[] marker = string.IsNullOrEmpty(token) ? Listing.Bytes(after) : Listing.FromToken(token);
        int max = query.Number("max-keys", Most, 0, Most);
        bool more = false;
        (Bucket bucket, List<Listed> all) = store.Metadata.Read(tables =>
        {
            Bucket found = tables.Bucket(request.Bucket);
            return (
                found,
                max == 0 ? [] : ListingOf(tables, found, query).After(marker, max, versions: false, 0, out more)
            );
        });

        using var xml = new XmlAnswer("ListBucketResult");
        Names names = Begin(xml, request, max);
        if (isV2)
        {
            xml.Add("KeyCount", all.Count).Add("ContinuationToken", token).Add("StartAfter", names.Text(after));
            if (more)
                xml.Add("NextContinuationToken", Listing.ToToken(all[^1].Name));
        }
        else
        {
            xml.Add("Marker", names.Text(after ?? ""));
            if (more)
                xml.Add("NextMarker", names.Text(all[^1].Name));
        }
        xml.Add("IsTruncated", more);
        foreach (Listed one in all)
        {
            if (one.Version is not { } version)
                continue;
            xml.Add("Contents", content =>
            {
                content.Add("Key", names.Text(version.Key));
                Describe(content, version);
                if (!isV2 || "true".Equals(query["fetch-owner"], StringComparison.OrdinalIgnoreCase))
                    content.AddOwner("Owner", bucket.Owner);
            });
        }
        AddPrefixes(xml, all, names);
        return xml.SendAsync(request.Http.Response);
    }

    /// <summary>ListObjectVersions.</summary>
    public Task VersionsAsync(S3Request request)
    {
        QueryValues query = request.Query;
        string? marker = query["key-marker"],
            versionMarker = query["version-id-marker"];
        int max = query.Number("max-keys", Most, 0, Most);
        bool more = false;
        (Bucket bucket, List<Listed> all) = store.Metadata.Read(tables =>
        {
            Bucket found = tables.Bucket(request.Bucket);
            byte[] key = Listing.Bytes(marker);
            Listing listing = ListingOf(tables, found, query);
            long after = listing.Position(key, versionMarker);
            return (found, max == 0 ? [] : listing.After(key, max, versions: true, after, out more));
        });

        using var xml = new XmlAnswer("ListVersionsResult");
        Names names = Begin(xml, request, max);
        xml.Add("KeyMarker", names.Text(marker ?? "")).Add("VersionIdMarker", versionMarker ?? "");
        if (more)
            xml.Add("NextKeyMarker", names.Text(all[^1].Name))
                .Add("NextVersionIdMarker", MarkerOf(bucket, all[^1].Version));
        xml.Add("IsTruncated", more);
        foreach (Listed one in all)
        {
            if (one.Version is not { } version)
                continue;
            xml.Add(version.IsDeleteMarker ? "DeleteMarker" : "Version", content =>
            {
                content
                    .Add("Key", names.Text(version.Key))
                    .Add("VersionId", version.VersionName)
                    .Add("IsLatest", one.IsNewest);
                if (version.IsDeleteMarker)
                    content.Add("LastModified", version.Created);
                else
                    Describe(content, version);
                content.AddOwner("Owner", bucket.Owner);
            });
        }
        AddPrefixes(xml, all, names);
        return xml.SendAsync(request.Http.Response);
    }

    /// <summary>ListMultipartUploads.</summary>
    public Task UploadsAsync(S3Request request)
    {
        QueryValues query = request.Query;
        byte[] marker = Listing.Bytes(query["key-marker"]);
        string idMarker = query["upload-id-marker"] ?? "";
        int max = query.Number("max-uploads", Most, 1, Most);
        (Bucket bucket, List<(Upload? Upload, byte[] Name)> all) = store.Metadata.Read(tables =>
        {
            Bucket found = tables.Bucket(request.Bucket);
            return (found, ListingOf(tables, found, query).UploadsAfter(marker, idMarker).Take(max + 1).ToList());
        });
        bool more = all.Count > max;
        if (more)
            all.RemoveAt(max);

        using var xml = new XmlAnswer("ListMultipartUploadsResult");
        Names names = AddFilter(xml.Add("Bucket", request.Bucket), query);
        xml.Add("KeyMarker", names.Text(marker)).Add("UploadIdMarker", idMarker).Add("MaxUploads", max);
        if (more)
            xml.Add("NextKeyMarker", names.Text(all[^1].Name)).Add("NextUploadIdMarker", all[^1].Upload?.Name ?? "");
        xml.Add("IsTruncated", more);
        foreach (Upload upload in all.Select(static one => one.Upload).OfType<Upload>())
            xml.Add("Upload", one =>
                one.Add("Key", names.Text(upload.Key))
                    .Add("UploadId", upload.Name)
                    .AddOwner("Owner", bucket.Owner)
                    .Add("Initiated", upload.Created)
                    .Add("StorageClass", StorageClass.Of(upload.Headers))
            );
        foreach ((_, byte[] common) in all.Where(static one => one.Upload is null))
            xml.Add("CommonPrefixes", prefix => prefix.Add("Prefix", names.Text(common)));
        return xml.SendAsync(request.Http.Response);
    }

    // Among several versions, "null" would lose its place once that version is deleted. Its number keeps it.
    private static string? MarkerOf(Bucket bucket, StoredObject? version) =>
        version is null || bucket.Versioning == Versioning.Off
            ? version?.VersionName
            : StoredObject.NameOf(version.Version);

    private static Listing ListingOf(Tables tables, Bucket bucket, QueryValues query) =>
        new(tables, bucket, Listing.Bytes(query["prefix"]), Listing.Bytes(query["delimiter"]));

    private static Names Begin(XmlAnswer xml, S3Request request, int max) =>
        AddFilter(xml.Add("Name", request.Bucket).Add("MaxKeys", max), request.Query);

    private static Names AddFilter(XmlAnswer xml, QueryValues query)
    {
        string? encoding = query["encoding-type"];
        if (encoding is not (null or "" or "url"))
            throw S3Error.InvalidArgument("encoding-type must be url.");
        var names = new Names(encoding == "url");
        xml.Add("Prefix", names.Text(query["prefix"] ?? "")).Add("EncodingType", encoding);
        if (query["delimiter"] is { Length: > 0 } delimiter)
            xml.Add("Delimiter", names.Text(delimiter));
        return names;
    }

    private static void Describe(XmlAnswer content, StoredObject version)
    {
        content
            .Add("LastModified", version.Created)
            .Add("ETag", $"\"{version.ETag}\"")
            .Add("Size", version.Size)
            .Add("StorageClass", StorageClass.Of(version.Headers));
        if (version.Checksum is { } checksum)
            content
                .Add("ChecksumAlgorithm", checksum[..checksum.IndexOf(':')])
                .Add("ChecksumType", BodyChecksum.TypeOf(checksum));
    }

    private static void AddPrefixes(XmlAnswer xml, List<Listed> all, Names names)
    {
        foreach (Listed one in all)
            if (one.Version is null)
                xml.Add("CommonPrefixes", prefix => prefix.Add("Prefix", names.Text(one.Prefix)));
    }

    // Names as they are, or percent-encoded, since XML has no way to write some letters.
    private readonly record struct Names(bool Encoded)
    {
        public string? Text(string? name) =>
            name is null ? null
            : Encoded ? PercentCode.Encode(name, keepSlashes: true)
            : name;

        public string Text(byte[] name) =>
            Encoded ? PercentCode.Encode(name, keepSlashes: true) : Encoding.UTF8.GetString(name);
    }
}
