using Rum.S3.Operations;
using Rum.S3.Signing;
using Rum.S3.Store;

namespace Rum.S3.Http;

/// <summary>What an operation does to a bucket, as far as rights go.</summary>
internal enum Need
{
    /// <summary>List what is in it.</summary>
    List,

    /// <summary>Read an object.</summary>
    Read,

    /// <summary>Write or delete objects.</summary>
    Write,

    /// <summary>Create, delete or set up buckets.</summary>
    Own,

    /// <summary>What the operation itself asks for each of its objects.</summary>
    Each,
}

/// <summary>
/// Decides who may do what. An owner's key may do everything; others what their rights, the bucket's policy and the
/// ACLs say.
/// </summary>
internal sealed class Access(ObjectStore store)
{
    private const string DeleteVersion = "s3:DeleteObjectVersion";

    // S3 has separate actions for requests that name a version.
    private static readonly Dictionary<string, string> VersionActions = new()
    {
        ["s3:GetObject"] = "s3:GetObjectVersion",
        ["s3:DeleteObject"] = DeleteVersion,
        ["s3:GetObjectAttributes"] = "s3:GetObjectVersionAttributes",
        ["s3:GetObjectTagging"] = "s3:GetObjectVersionTagging",
        ["s3:PutObjectTagging"] = "s3:PutObjectVersionTagging",
        ["s3:DeleteObjectTagging"] = "s3:DeleteObjectVersionTagging",
    };

    /// <summary>Refuses what isn't allowed.</summary>
    /// <param name="request">Who asks, and how.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="key">The object; empty: none.</param>
    /// <param name="version">Its version; null: the newest.</param>
    /// <param name="need">What it takes.</param>
    /// <param name="action">S3's name of it: "s3:GetObject".</param>
    public void Check(S3Request request, string bucket, byte[] key, string? version, Need need, string action)
    {
        if (request.Caller is { Key.IsOwner: true } || need == Need.Each)
            return;
        string? denied =
            need == Need.Own
                ? null
                : store.Metadata.Read(tables => Refusal(tables, request, bucket, key, version, need, action));
        if (denied is not null || need == Need.Own)
            throw S3Error.AccessDenied(denied ?? "This operation requires an owner's access key.");
    }

    // Only the exact action can allow a request, but each action that the request implies can deny it.
    private static bool? Judge(
        BucketPolicy policy,
        S3Request request,
        string action,
        string exact,
        string resource,
        string? version
    )
    {
        bool uploads = action == "s3:PutObject";
        if (
            (exact != action && Denies(action))
            || (uploads && Acl.FromHeader(request) is not null && Denies("s3:PutObjectAcl"))
            || (uploads && request.Header("x-amz-tagging") is not null && Denies("s3:PutObjectTagging"))
        )
            return false;
        return policy.Allows(request, exact, resource, version);

        bool Denies(string implied) => policy.Allows(request, implied, resource, version) == false;
    }

    private static string? Refusal(
        Tables tables,
        S3Request request,
        string name,
        byte[] key,
        string? version,
        Need need,
        string action
    )
    {
        const string Denied = "Access denied.";
        AccessKey? caller = request.Caller?.Key;
        // Who may not even know whether there is such a bucket isn't told.
        if (tables.TryBucket(name) is not { } bucket)
            return caller is null ? Denied : throw S3Error.NoSuchBucket(name);
        string resource = key.Length == 0 ? name : $"{name}/{System.Text.Encoding.UTF8.GetString(key)}";
        string exact = version is null ? action : VersionActions.GetValueOrDefault(action, action);
        bool? policy = tables.Setting(bucket, SettingOperations.Policy) is { } text
            ? Judge(BucketPolicy.Parse(text), request, action, exact, resource, version)
            : null;
        if (policy is { } said)
            return said ? null : Denied;
        if (caller?.For(name) >= (need == Need.Write ? BucketRight.Write : BucketRight.Read))
            return null;
        // As in S3, no ACL lets anyone destroy history.
        if (exact == DeleteVersion)
            return Denied;
        string? acl =
            need == Need.Read
                ? (version is null ? tables.Newest(bucket, key) : tables.Version(bucket, key, version))?.Acl
                : tables.Setting(bucket, BucketOperations.AclSetting);
        return Acl.Allows(acl, caller, need == Need.Write) ? null : Denied;
    }
}
