using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>Creates and deletes buckets, and says what they are.</summary>
internal sealed class BucketOperations(ObjectStore store, string region, TimeProvider time)
{
    /// <summary>The setting with a bucket's ACL.</summary>
    public const string AclSetting = "acl";

    /// <summary>CreateBucket.</summary>
    public async Task CreateAsync(S3Request request)
    {
        CheckName(request.Bucket);
        string? acl = Acl.FromHeader(request);
        if ("true".Equals(request.Header("x-amz-bucket-object-lock-enabled"), StringComparison.OrdinalIgnoreCase))
            throw S3Error.NotImplemented("Object lock");
        // Says where, which is here.
        if (request.Http.Request.ContentLength > 0)
            await BodyOf.XmlAsync(request, "CreateBucketConfiguration");
        await store.CommitAsync(change =>
        {
            Bucket bucket = change.CreateBucket(request.Bucket, request.Caller!.Key.Id, time.GetUtcNow());
            if (acl is not null)
                change.Set(bucket, AclSetting, acl);
            return true;
        });
        request.Http.Response.Headers.Location = "/" + request.Bucket;
        request.Http.Response.ContentLength = 0;
    }

    /// <summary>HeadBucket.</summary>
    public Task HeadAsync(S3Request request)
    {
        store.Metadata.Read(tables => tables.Bucket(request.Bucket));
        request.Http.Response.Headers["x-amz-bucket-region"] = region;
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
        store.Metadata.Read(tables => tables.Bucket(request.Bucket));
        // The first region has no name there.
        using var xml = new XmlAnswer("LocationConstraint");
        if (region != "us-east-1")
            xml.Text(region);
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
        XElement document = await BodyOf.XmlAsync(request, "VersioningConfiguration");
        if (document.Element("MfaDelete")?.Value == "Enabled")
            throw S3Error.NotImplemented("MfaDelete");
        Versioning versioning = document.Element("Status")?.Value switch
        {
            "Enabled" => Versioning.Enabled,
            "Suspended" => Versioning.Suspended,
            _ => throw S3Error.MalformedXml("Status must be Enabled or Suspended."),
        };
        await store.CommitAsync(change =>
        {
            change.Set(change.Bucket(request.Bucket), versioning);
            return true;
        });
    }

    // docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html
    private static void CheckName(string name)
    {
        bool right =
            name.Length is >= 3 and <= 63
            && name.All(static letter =>
                char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter is '.' or '-'
            )
            && char.IsAsciiLetterOrDigit(name[0])
            && char.IsAsciiLetterOrDigit(name[^1])
            && !name.Contains("..", StringComparison.Ordinal);
        if (!right)
            throw new S3Error(
                400,
                "InvalidBucketName",
                $"'{name}' is not a valid bucket name. Use 3 to 63 lowercase letters, digits, "
                    + "hyphens and dots, with a letter or digit at both ends."
            );
    }
}
