using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Rum.S3.Authorization;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

// Deletions of objects and versions.
internal sealed partial class ObjectOperations
{
    private const int DeletedMax = 1000;

    /// <summary>DeleteObject.</summary>
    public async Task DeleteAsync(S3Request request)
    {
        string? name = request.Query["versionId"];
        bool bypasses = access.Bypasses(request, request.Key, name);
        (Bucket bucket, StoredObject? marker) = await store.CommitAsync(
            change =>
            {
                Bucket found = change.Bucket(request.Bucket);
                if (request.Header("If-Match") is { } match)
                    Conditions.CheckWrite(match, null, change.Find(found, request.Key, name));
                return (found, Delete(change, found, request.Key, name, bypasses));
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

    /// <summary>DeleteObjects.</summary>
    public async Task DeleteManyAsync(S3Request request)
    {
        XElement document = await BodyOf.XmlAsync(request);
        bool quiet = XmlText.IsTrue(document.Element("Quiet"));
        if (document.Elements("Object").Count() is 0 or > DeletedMax)
            throw S3Error.MalformedXml($"There must be 1 to {DeletedMax} objects.");
        Deletion[] wanted = [.. document.Elements("Object").Select(one => Authorized(request, one))];
        Deletion[] done = await store.CommitAsync(
            change =>
            {
                Bucket bucket = change.Bucket(request.Bucket);
                return Array.ConvertAll(wanted, one => one.Error is null ? Delete(change, bucket, one) : one);
            },
            frees: true
        );
        using var xml = new XmlAnswer("DeleteResult");
        foreach (Deletion one in done.Where(one => one.Error is not null || !quiet))
        {
            xml.Add(one.Error is null ? "Deleted" : "Error", entry =>
            {
                entry.Add("Key", Encoding.UTF8.GetString(one.Key)).Add("VersionId", one.Version);
                entry.Add("Code", one.Error?.Code).Add("Message", one.Error?.Message);
                if (one.Result is { IsDeleteMarker: true } marker)
                    entry.Add("DeleteMarker", true).Add("DeleteMarkerVersionId", marker.VersionName);
            });
        }
        await xml.SendAsync(request.Http.Response);
    }

    private Deletion Authorized(S3Request request, XElement entry)
    {
        byte[] key = Encoding.UTF8.GetBytes(entry.Element("Key")?.Value ?? "");
        if (key.Length == 0)
            throw new S3Error(400, "UserKeyMustBeSpecified", "Each Object needs a Key that is not empty.");
        S3Request.CheckLength(key);
        string? version = entry.Element("VersionId")?.Value;
        var deletion = new Deletion(key, version, access.Bypasses(request, key, version));
        return access.Allows(request, request.Bucket, key, version, Permission.DeleteObject)
            ? deletion
            : deletion with
            {
                Error = S3Error.AccessDenied(),
            };
    }

    private Deletion Delete(Change change, Bucket bucket, Deletion one)
    {
        try
        {
            return one with { Result = Delete(change, bucket, one.Key, one.Version, one.Bypasses) };
        }
        catch (S3Error e)
        {
            return one with { Error = e };
        }
    }

    // Returns the version that was deleted, or the new delete marker.
    private StoredObject? Delete(Change change, Bucket bucket, byte[] key, string? name, bool bypasses)
    {
        if (name is null)
            return change.Delete(bucket, key, time.GetUtcNow());
        if (change.Version(bucket, key, name) is not { } version)
            return null;
        change.Delete(bucket, version, time.GetUtcNow(), bypasses);
        return version;
    }

    private sealed record Deletion(
        byte[] Key,
        string? Version,
        bool Bypasses,
        StoredObject? Result = null,
        S3Error? Error = null
    );
}
