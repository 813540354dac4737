using System.Text;
using Rum.S3.Http;
using Rum.S3.Operations;
using Rum.S3.Signing;
using Rum.S3.Store;

namespace Rum.S3.Authorization;

/// <summary>
/// What a caller who is not an owner may do in one bucket. The policy decides first, then the user's rights, then the
/// ACLs.
/// </summary>
internal sealed class BucketAccess(Tables tables, Bucket bucket, S3Request request)
{
    private readonly AccessKey? _caller = request.Caller?.Key;
    private readonly BucketPolicy? _policy = tables.Setting(bucket, SettingOperations.Policy) is { } text
        ? BucketPolicy.Parse(text)
        : null;

    /// <summary>Whether the caller has a permission on the bucket (the key is empty), an object or a version.</summary>
    public bool Allows(Permission permission, byte[] key, string? version)
    {
        if (permission.Need == Need.Policy && _caller is null)
            return false;
        Permission exact = version is null ? permission : permission.ForVersion;
        string resource = key.Length == 0 ? bucket.Name : $"{bucket.Name}/{Encoding.UTF8.GetString(key)}";
        bool? policy = _policy?.Allows(request, exact.Action, resource, version);
        // A Deny of the plain action also covers versions.
        if (
            policy == false
            || (exact != permission && _policy?.Allows(request, permission.Action, resource, version) == false)
        )
            return false;
        bool allows = policy == true || HasRight(exact.Need) || IsGranted(exact.Need, key, version);
        if (exact.Need != Need.Read)
            return allows;
        // Exactly those who may list the bucket are told that an object does not exist.
        bool lists = Allows(Permission.ListBucket, [], null);
        return allows != lists && tables.Find(bucket, key, version) is null or { IsDeleteMarker: true }
            ? lists
            : allows;
    }

    private bool HasRight(Need need) =>
        need switch
        {
            Need.List or Need.Read or Need.Describe => _caller?.For(bucket.Name) >= BucketRight.Read,
            Need.Write or Need.Amend => _caller?.For(bucket.Name) >= BucketRight.Write,
            _ => false,
        };

    private bool IsGranted(Need need, byte[] key, string? version)
    {
        string? grant = need switch
        {
            Need.List or Need.Read => Acl.Read,
            Need.Write => Acl.Write,
            Need.ReadAcl => Acl.ReadAcl,
            Need.WriteAcl => Acl.WriteAcl,
            _ => null,
        };
        if (grant is null)
            return false;
        if (key.Length == 0 || need == Need.Write)
            return Acl.Allows(tables.Setting(bucket, BucketOperations.AclSetting), _caller, grant);
        request.ObjectGrant = grant;
        return Acl.Allows(tables.Find(bucket, key, version)?.Acl, _caller, grant);
    }
}
