using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Rum.S3.Http;
using Rum.S3.Signing;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>Creates, lists and deletes buckets, and sets how they keep versions.</summary>
internal sealed partial class BucketOperations(ObjectStore store, string region, TimeProvider time)
{
    /// <summary>The setting with a bucket's ACL.</summary>
    public const string AclSetting = "acl";

    private const string RegionSetting = "location",
        FirstRegion = "us-east-1";
    private const int ListedMax = 10_000;

    /// <summary>CreateBucket.</summary>
    public async Task CreateAsync(S3Request request)
    {
        if (!BucketName().IsMatch(request.Bucket))
            throw new S3Error(
                400,
                "InvalidBucketName",
                $"'{request.Bucket}' is not a valid bucket name. Use 3 to 63 lowercase letters, digits, "
                    + "hyphens and dots, with a letter or digit at both ends, and no IP address."
            );
        bool locks = request.Flag("x-amz-bucket-object-lock-enabled");
        XElement? document = await BodyOf.OptionalXmlAsync(request);
        (string Name, string? Value)[] settings =
        [
            (AclSetting, Acl.FromHeader(request)),
            (RegionSetting, RegionOf(document)),
            (SettingOperations.Ownership, Ownership.FromHeader(request.Header("x-amz-object-ownership"))),
            (SettingOperations.Tags, Tagging.FromList(document?.Element("Tags"), Tagging.BucketMax)),
        ];
        string owner = request.Caller!.Key.Id;
        await store.CommitAsync(change =>
        {
            // In the first region S3 lets an owner create a bucket again, and resets its ACL. Here that succeeds only
            // if there is nothing to change.
            if (
                change.TryBucket(request.Bucket) is { } there
                && there.Owner == owner
                && RegionOf(change, there) == FirstRegion
                && (!locks || BucketLock.Of(change, there) is not null)
                && settings.All(one =>
                    (one.Value is null && one.Name != AclSetting) || one.Value == change.Setting(there, one.Name)
                )
            )
                return false;
            Bucket bucket = change.CreateBucket(request.Bucket, owner, time.GetUtcNow());
            foreach ((string name, string? value) in settings.Where(static one => one.Value is not null))
                SettingOperations.Set(change, bucket, name, value);
            if (locks)
            {
                change.Set(bucket, Versioning.Enabled);
                new BucketLock().Save(change, bucket);
            }
            return true;
        });
        request.Http.Response.Headers.Location = "/" + request.Bucket;
        request.Http.Response.ContentLength = 0;
    }

    /// <summary>ListBuckets: those in which the caller has a right.</summary>
    public Task ListAsync(S3Request request)
    {
        AccessKey caller = request.Caller?.Key ?? throw S3Error.AccessDenied();
        QueryValues query = request.Query;
        int max = query.Number("max-buckets", int.MaxValue - 1, 1, ListedMax);
        byte[] after = Listing.FromToken(query["continuation-token"] ?? "");
        List<(Bucket Bucket, string Region)> all = store.Metadata.Read(tables =>
            tables
                .Buckets()
                .Where(one =>
                    caller.For(one.Name) != BucketRight.None
                    && one.Name.StartsWith(query["prefix"] ?? "", StringComparison.Ordinal)
                    && Listing.Compare(Listing.Bytes(one.Name), after) > 0
                )
                .Select(one => (one, Region: RegionOf(tables, one)))
                .Where(one => one.Region == (query["bucket-region"] ?? one.Region))
                .Take(max + 1)
                .ToList()
        );
        using var xml = new XmlAnswer("ListAllMyBucketsResult");
        xml.AddOwner("Owner", caller.Id)
            .Add("Buckets", list =>
            {
                // As in S3, the region is listed only for a request with parameters.
                foreach ((Bucket bucket, string where) in all.Take(max))
                    list.Add("Bucket", one =>
                        one.Add("Name", bucket.Name)
                            .Add("CreationDate", bucket.Created)
                            .Add("BucketRegion", query.All.Count > 0 ? where : null)
                    );
            });
        if (all.Count > max)
            xml.Add("ContinuationToken", Listing.ToToken(Listing.Bytes(all[max - 1].Bucket.Name)));
        return xml.Add("Prefix", query["prefix"]).SendAsync(request.Http.Response);
    }

    /// <summary>HeadBucket.</summary>
    public Task HeadAsync(S3Request request)
    {
        request.Http.Response.Headers["x-amz-bucket-region"] = RegionOf(request);
        return Task.CompletedTask;
    }

    /// <summary>DeleteBucket.</summary>
    public async Task DeleteAsync(S3Request request)
    {
        await store.CommitAsync(
            change =>
            {
                change.DeleteBucket(change.Bucket(request.Bucket));
                return true;
            },
            frees: true
        );
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>GetBucketLocation.</summary>
    public async Task LocationAsync(S3Request request)
    {
        string where = RegionOf(request);
        // The first region has no name there.
        using var xml = new XmlAnswer("LocationConstraint");
        if (where != FirstRegion)
            xml.Text(where);
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>GetBucketVersioning.</summary>
    public async Task GetVersioningAsync(S3Request request)
    {
        Bucket bucket = store.Metadata.Read(tables => tables.Bucket(request.Bucket));
        using var xml = new XmlAnswer("VersioningConfiguration");
        await xml.Add("Status", bucket.Versioning == Versioning.Off ? null : bucket.Versioning.ToString())
            .SendAsync(request.Http.Response);
    }

    /// <summary>PutBucketVersioning.</summary>
    public async Task PutVersioningAsync(S3Request request)
    {
        XElement document = await BodyOf.XmlAsync(request);
        if (document.Element("MfaDelete")?.Value is { } mfa and not "Disabled")
            throw mfa == "Enabled"
                ? S3Error.NotImplemented("MfaDelete")
                : S3Error.MalformedXml("MfaDelete must be Enabled or Disabled.");
        Versioning versioning = document.Element("Status")?.Value switch
        {
            "Enabled" => Versioning.Enabled,
            "Suspended" => Versioning.Suspended,
            null => throw new S3Error(400, "IllegalVersioningConfigurationException", "The Status is missing."),
            _ => throw S3Error.MalformedXml("Status must be Enabled or Suspended."),
        };
        await store.CommitAsync(change =>
        {
            Bucket bucket = change.Bucket(request.Bucket);
            if (versioning != Versioning.Enabled && BucketLock.Of(change, bucket) is not null)
                throw InvalidState("The bucket has object lock, so its versioning cannot be suspended.");
            change.Set(bucket, versioning);
            return true;
        });
    }

    /// <summary>GetObjectLockConfiguration.</summary>
    public async Task GetLockAsync(S3Request request)
    {
        BucketLock found = store.Metadata.Read(tables => BucketLock.Of(tables, tables.Bucket(request.Bucket)))
            ?? throw new S3Error(404, "ObjectLockConfigurationNotFoundError", "The bucket has no object lock.");
        using XmlAnswer xml = found.ToXml();
        await xml.SendAsync(request.Http.Response);
    }

    /// <summary>PutObjectLockConfiguration.</summary>
    public async Task PutLockAsync(S3Request request)
    {
        BucketLock wanted = BucketLock.Parse(await BodyOf.XmlAsync(request));
        await store.CommitAsync(change =>
        {
            Bucket bucket = change.Bucket(request.Bucket);
            if (bucket.Versioning != Versioning.Enabled)
                throw InvalidState("Object lock requires versioning. Enable the bucket's versioning first.");
            wanted.Save(change, bucket);
            return true;
        });
    }

    private static S3Error InvalidState(string why) => new(409, "InvalidBucketState", why);

    private static string? RegionOf(XElement? configuration) =>
        configuration?.Element("LocationConstraint")?.Value is not { Length: > 0 } name ? null
        : RegionName().IsMatch(name) ? name
        : throw new S3Error(400, "InvalidLocationConstraint", "The LocationConstraint is not the name of a region.");

    // docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html
    [GeneratedRegex(@"^(?!.*\.\.)(?!([0-9]+\.){3}[0-9]+$)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]\z")]
    private static partial Regex BucketName();

    [GeneratedRegex(@"^[A-Za-z0-9._:-]{1,64}\z")]
    private static partial Regex RegionName();

    private string RegionOf(S3Request request) =>
        store.Metadata.Read(tables => RegionOf(tables, tables.Bucket(request.Bucket)));

    private string RegionOf(Tables tables, Bucket bucket) => tables.Setting(bucket, RegionSetting) ?? region;
}
