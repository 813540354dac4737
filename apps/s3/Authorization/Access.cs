using Rum.S3.Http;
using Rum.S3.Operations;
using Rum.S3.Routing;
using Rum.S3.Store;

namespace Rum.S3.Authorization;

/// <summary>Checks each permission that a request needs. An owner's access key has them all.</summary>
internal sealed class Access(ObjectStore store)
{
    /// <summary>
    /// Repeats the check of an object's ACL on the version that the operation found: the object may have been replaced
    /// since the request was authorized.
    /// </summary>
    public static void Confirm(S3Request request, StoredObject version)
    {
        if (request.ObjectGrant is { } grant && !Acl.Allows(version.Acl, request.Caller?.Key, grant))
            throw S3Error.AccessDenied();
    }

    /// <summary>Refuses a request unless its caller may do all that it asks for, to the object with this key.</summary>
    public void Authorize(S3Request request, byte[] key, Permission permission)
    {
        if (permission.Need != Need.Own && request.Bucket.Length > 0)
            CheckOwner(request.Bucket, request.Header("x-amz-expected-bucket-owner"));
        CopySource? source = CopySource.Of(request);
        if (source is not null)
            CheckOwner(source.Bucket, request.Header("x-amz-source-expected-bucket-owner"));
        if (IsOwner(request) || permission.Need == Need.Each)
            return;
        if (permission.Need == Need.Own)
            throw S3Error.AccessDenied("This operation requires an owner's access key.");
        foreach (Permission one in Implied(request, permission).Prepend(permission))
            Check(request, request.Bucket, key, request.Query["versionId"], one);
        if (source is not null)
            Check(request, source.Bucket, source.Key, source.Version, Permission.GetObject);
    }

    /// <summary>Refuses a request whose caller lacks one permission.</summary>
    public void Check(S3Request request, string bucket, byte[] key, string? version, Permission permission)
    {
        if (!Allows(request, bucket, key, version, permission))
            throw S3Error.AccessDenied(
                $"Access denied: {(version is null ? permission : permission.ForVersion).Action} is not allowed."
            );
    }

    /// <summary>Whether the caller has a permission on a bucket (the key is empty), an object or a version.</summary>
    public bool Allows(S3Request request, string bucket, byte[] key, string? version, Permission permission) =>
        IsOwner(request)
        || store.Metadata.Read(tables =>
            new BucketAccess(tables, tables.Bucket(bucket), request).Allows(permission, key, version)
        );

    /// <summary>Whether a request asks to override governance retention, and its caller may.</summary>
    public bool Bypasses(S3Request request, byte[] key, string? version) =>
        request.Flag(HeaderGroups.Bypass) && Allows(request, request.Bucket, key, version, Permission.BypassRetention);

    private static bool IsOwner(S3Request request) => request.Caller is { Key.IsOwner: true };

    private static IEnumerable<Permission> Implied(S3Request request, Permission permission)
    {
        if (permission.Action == "s3:GetObjectAttributes")
            yield return Permission.GetObject;
        if (permission != Permission.PutObject)
            yield break;
        if (Acl.FromHeader(request) is not null)
            yield return Permission.PutFirstAcl;
        if (!string.IsNullOrEmpty(request.Header("x-amz-tagging")))
            yield return Permission.PutTags;
        if (request.Header(ObjectLock.ModeHeader) is not null)
            yield return Permission.PutRetention;
        // On a new version the hold can only be placed, so the right to write is enough.
        if (request.Header(ObjectLock.HoldHeader) is not null)
            yield return Permission.PutLegalHold with
            {
                Need = Need.Amend,
            };
    }

    private void CheckOwner(string bucket, string? expected)
    {
        if (expected is not null && store.Metadata.Read(tables => tables.Bucket(bucket)).Owner != expected)
            throw S3Error.AccessDenied(
                $"The bucket '{bucket}' is not owned by '{expected}'. Its owner is the access key that created it."
            );
    }
}
