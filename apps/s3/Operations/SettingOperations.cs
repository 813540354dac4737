using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Rum.Core.Configuration;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>What buckets are set to. Documents are kept as they came once they were understood.</summary>
internal sealed class SettingOperations(ObjectStore store)
{
    public const string Cors = "cors",
        Lifecycle = "lifecycle",
        Ownership = "ownershipControls",
        Policy = "policy",
        Tags = "tagging";

    /// <summary>A header of lifecycle configurations. It concerns transitions only, so it is just kept.</summary>
    public const string TransitionMinimum = "x-amz-transition-default-minimum-object-size";

    private const string QuotaTag = "rum-quota";

    private static readonly Dictionary<string, string> NotFound = new()
    {
        [Cors] = "NoSuchCORSConfiguration",
        [Lifecycle] = "NoSuchLifecycleConfiguration",
        [Ownership] = "OwnershipControlsNotFoundError",
        [Policy] = "NoSuchBucketPolicy",
        [Tags] = "NoSuchTagSet",
    };

    /// <summary>Sets one of a bucket's settings; null deletes it.</summary>
    public static void Set(Change change, Bucket bucket, string name, string? value)
    {
        change.Set(bucket, name, value);
        if (name == Tags)
            change.SetQuota(bucket, QuotaOf(value));
    }

    /// <summary>Reports that a feature is off.</summary>
    public async Task GetAbsentAsync(S3Request request, AbsentFeature feature)
    {
        store.Metadata.Read(tables => tables.Bucket(request.Bucket));
        if (feature.Off is null)
            throw new S3Error(404, feature.NotFound, $"The bucket has no {feature.Subresource}.");
        using var xml = new XmlAnswer(feature.Off.Name);
        if (feature.Subresource == "requestPayment")
            xml.Add("Payer", "BucketOwner");
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>Accepts a document that leaves such a feature off.</summary>
    public async Task PutAbsentAsync(S3Request request)
    {
        XElement document = await BodyOf.XmlAsync(request);
        store.Metadata.Read(tables => tables.Bucket(request.Bucket));
        if (!document.Elements().All(IsOff))
            throw S3Error.NotImplemented($"A bucket's {request.Operation.Subresource}");
    }

    /// <summary>GetBucketAcl.</summary>
    public async Task GetAclAsync(S3Request request)
    {
        (Bucket bucket, string? acl) = store.Metadata.Read(tables =>
            tables.Bucket(request.Bucket) is var found
                ? (found, tables.Setting(found, BucketOperations.AclSetting))
                : default
        );
        using XmlAnswer xml = Acl.ToXml(bucket, acl);
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>PutBucketAcl.</summary>
    public async Task PutAclAsync(S3Request request)
    {
        string owner = store.Metadata.Read(tables => tables.Bucket(request.Bucket)).Owner;
        string? acl = await Acl.FromAsync(request, owner);
        await SetAsync(request, BucketOperations.AclSetting, acl);
    }

    /// <summary>GetBucketTagging.</summary>
    public async Task GetTagsAsync(S3Request request)
    {
        using XmlAnswer xml = Tagging.ToXml(Get(request, Tags));
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>PutBucketTagging.</summary>
    public async Task PutTagsAsync(S3Request request)
    {
        string? tags = Tagging.FromXml(await BodyOf.XmlAsync(request), Tagging.BucketMax);
        await SetAsync(request, Tags, tags);
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>GetBucketPolicy.</summary>
    public Task GetPolicyAsync(S3Request request)
    {
        string policy = Get(request, Policy);
        request.Http.Response.ContentType = "application/json";
        return request.Http.Response.WriteAsync(policy);
    }

    /// <summary>GetBucketPolicyStatus.</summary>
    public async Task GetPolicyStatusAsync(S3Request request)
    {
        bool isPublic = BucketPolicy.Parse(Get(request, Policy)).IsPublic;
        using var xml = new XmlAnswer("PolicyStatus");
        await xml.Add("IsPublic", isPublic).SendAsync(request.Http.Response);
    }

    /// <summary>PutBucketPolicy.</summary>
    public async Task PutPolicyAsync(S3Request request)
    {
        string text = await BodyOf.TextAsync(request);
        store.Metadata.Read(tables => tables.Bucket(request.Bucket));
        BucketPolicy.Check(text, request.Bucket);
        await SetAsync(request, Policy, text);
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>GetBucketCors, GetBucketLifecycleConfiguration and GetBucketOwnershipControls.</summary>
    public async Task GetDocumentAsync(S3Request request)
    {
        string document = Get(request, request.Operation.Subresource);
        if (request.Operation.Subresource == Lifecycle)
            request.Http.Response.Headers[TransitionMinimum] = store.Metadata.Read(tables =>
                tables.Setting(tables.Bucket(request.Bucket), TransitionMinimum)
            );
        request.Http.Response.ContentType = "application/xml";
        await request.Http.Response.WriteAsync(document);
    }

    /// <summary>PutBucketCors, PutBucketLifecycleConfiguration and PutBucketOwnershipControls.</summary>
    public async Task PutDocumentAsync(S3Request request)
    {
        string name = request.Operation.Subresource;
        XElement document = await BodyOf.XmlAsync(request);
        Action<XElement> check = name switch
        {
            Cors => CorsRules.Check,
            Lifecycle => LifecycleRule.Check,
            _ => Operations.Ownership.Check,
        };
        check(document);
        if (name == Lifecycle)
            LifecycleRule.AssignIds(document);
        string? minimum = request.Header(TransitionMinimum);
        if (minimum is not (null or "varies_by_storage_class" or "all_storage_classes_128K"))
            throw S3Error.InvalidRequest($"'{minimum}' is not a valid {TransitionMinimum}.");
        string text = XmlText.Write(document);
        await store.CommitAsync(change =>
        {
            Bucket bucket = change.Bucket(request.Bucket);
            change.Set(bucket, name, text);
            if (name == Lifecycle)
                change.Set(bucket, TransitionMinimum, minimum);
            return true;
        });
        request.Http.Response.Headers[TransitionMinimum] = minimum;
    }

    /// <summary>DeleteBucketPolicy and the like.</summary>
    public async Task DeleteAsync(S3Request request)
    {
        await SetAsync(request, request.Operation.Subresource, null);
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static bool IsOff(XElement one) =>
        (one.Name.LocalName, one.Value) is ("Payer", "BucketOwner") or ("Status", "Suspended");

    private string Get(S3Request request, string name) =>
        store.Metadata.Read(tables => tables.Setting(tables.Bucket(request.Bucket), name))
        ?? throw new S3Error(404, NotFound[name], $"The bucket has no {name}.");

    private Task<bool> SetAsync(S3Request request, string name, string? value) =>
        store.CommitAsync(change =>
        {
            Set(change, change.Bucket(request.Bucket), name, value);
            return true;
        });

    // S3 has no quotas; a tag can be set by every client.
    private static long? QuotaOf(string? tags) =>
        new QueryValues(tags ?? "")[QuotaTag] is not { } text ? null
        : ByteSize.TryParse(text, out long bytes) ? bytes
        : throw new S3Error(400, "InvalidTag", $"{QuotaTag} is '{text}': it must be {ByteSize.Expected}.");
}
