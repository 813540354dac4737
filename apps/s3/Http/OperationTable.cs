using Rum.S3.Operations;
using Rum.S3.Signing;
using Rum.S3.Store;

namespace Rum.S3.Http;

/// <summary>
/// Which request is which operation: by its method, by whether it names an object, and by a word in its query.
/// </summary>
internal sealed class OperationTable
{
    private readonly Dictionary<(string Method, bool HasKey, string Word), Operation> _all = [];
    private readonly HashSet<string> _words;

    public OperationTable(
        ObjectStore store,
        Access access,
        SignatureV4 signatures,
        SignatureV2 oldSignatures,
        string region,
        TimeProvider time
    )
    {
        var objects = new ObjectOperations(store, access, time);
        var forms = new FormOperations(objects, access, signatures, oldSignatures, time);
        var parts = new PartOperations(store, time);
        var buckets = new BucketOperations(store, region, time);
        var lists = new ListOperations(store);
        var settings = new SettingOperations(store);

        Bucket("PUT", "", "s3:CreateBucket", Need.Own, buckets.CreateAsync);
        Bucket("HEAD", "", "s3:ListBucket", Need.List, buckets.HeadAsync);
        Bucket("DELETE", "", "s3:DeleteBucket", Need.Own, buckets.DeleteAsync);
        Bucket("GET", "", "s3:ListBucket", Need.List, lists.ObjectsAsync);
        Bucket("GET", "versions", "s3:ListBucketVersions", Need.List, lists.VersionsAsync);
        Bucket("GET", "uploads", "s3:ListBucketMultipartUploads", Need.List, lists.UploadsAsync);
        Bucket("GET", "location", "s3:GetBucketLocation", Need.List, buckets.LocationAsync);
        Bucket("POST", "", "s3:PutObject", Need.Each, forms.UploadAsync);
        Bucket("POST", "delete", "s3:DeleteObject", Need.Each, objects.DeleteManyAsync);
        Bucket("GET", "versioning", "s3:GetBucketVersioning", Need.Own, buckets.GetVersioningAsync);
        Bucket("PUT", "versioning", "s3:PutBucketVersioning", Need.Own, buckets.PutVersioningAsync);
        Bucket("GET", "acl", "s3:GetBucketAcl", Need.Own, settings.GetAclAsync);
        Bucket("PUT", "acl", "s3:PutBucketAcl", Need.Own, settings.PutAclAsync);
        Bucket("GET", "policy", "s3:GetBucketPolicy", Need.Own, settings.GetPolicyAsync);
        Bucket("GET", "policyStatus", "s3:GetBucketPolicyStatus", Need.Own, settings.GetPolicyStatusAsync);
        Bucket("PUT", "policy", "s3:PutBucketPolicy", Need.Own, settings.PutPolicyAsync);
        Bucket("GET", "tagging", "s3:GetBucketTagging", Need.Own, settings.GetTagsAsync);
        Bucket("PUT", "tagging", "s3:PutBucketTagging", Need.Own, settings.PutTagsAsync);
        foreach (string name in (string[])[SettingOperations.Cors, SettingOperations.Lifecycle])
        {
            Bucket("GET", name, "s3:GetBucketSettings", Need.Own, request => settings.GetDocumentAsync(request, name));
            Bucket("PUT", name, "s3:PutBucketSettings", Need.Own, request => settings.PutDocumentAsync(request, name));
        }
        foreach (
            string name in (string[])
                [SettingOperations.Cors, SettingOperations.Lifecycle, SettingOperations.Policy, SettingOperations.Tags]
        )
            Bucket("DELETE", name, "s3:PutBucketSettings", Need.Own, request => settings.DeleteAsync(request, name));
        foreach (string name in SettingOperations.Unset)
            Bucket("GET", name, "s3:GetBucketSettings", Need.Own, request => settings.GetUnsetAsync(request, name));
        foreach (string name in SettingOperations.Emptied)
            Bucket("PUT", name, "s3:PutBucketSettings", Need.Own, request => settings.PutUnsetAsync(request, name));
        foreach (string name in SettingOperations.Deleted)
            Bucket("DELETE", name, "s3:PutBucketSettings", Need.Own, settings.DeleteUnsetAsync);

        Object("PUT", "", "s3:PutObject", Need.Write, request =>
            ObjectOperations.SourceOf(request) is null ? objects.PutAsync(request) : objects.CopyAsync(request)
        );
        Object("GET", "", "s3:GetObject", Need.Read, objects.GetAsync);
        Object("HEAD", "", "s3:GetObject", Need.Read, objects.GetAsync);
        Object("DELETE", "", "s3:DeleteObject", Need.Write, objects.DeleteAsync);
        Object("GET", "attributes", "s3:GetObjectAttributes", Need.Read, objects.GetAttributesAsync);
        Object("GET", "tagging", "s3:GetObjectTagging", Need.Read, objects.GetTagsAsync);
        Object("PUT", "tagging", "s3:PutObjectTagging", Need.Write, objects.PutTagsAsync);
        Object("DELETE", "tagging", "s3:DeleteObjectTagging", Need.Write, objects.DeleteTagsAsync);
        Object("GET", "acl", "s3:GetObjectAcl", Need.Own, objects.GetAclAsync);
        Object("PUT", "acl", "s3:PutObjectAcl", Need.Own, objects.PutAclAsync);
        Object("POST", "restore", "s3:RestoreObject", Need.Write, objects.RestoreAsync);
        Object("POST", "uploads", "s3:PutObject", Need.Write, parts.BeginAsync);
        Object("PUT", "uploadId", "s3:PutObject", Need.Write, request =>
            ObjectOperations.SourceOf(request) is null ? parts.PutAsync(request) : objects.CopyPartAsync(request, parts)
        );
        Object("POST", "uploadId", "s3:PutObject", Need.Write, parts.CompleteAsync);
        Object("DELETE", "uploadId", "s3:AbortMultipartUpload", Need.Write, parts.AbortAsync);
        Object("GET", "uploadId", "s3:ListMultipartUploadParts", Need.Write, parts.ListAsync);
        string[] words =
        [
            .. _all.Keys.Select(static key => key.Word),
            "abac",
            "annotation",
            "metadataConfiguration",
            "metadataTable",
            "renameObject",
            "session",
            "legal-hold",
            "retention",
            "torrent",
            "select",
            "analytics",
            "intelligent-tiering",
            "inventory",
            "metrics",
        ];
        _words = new HashSet<string>(words, StringComparer.OrdinalIgnoreCase);
        Buckets = new Operation("s3:ListAllMyBuckets", Need.List, lists.BucketsAsync);
    }

    /// <summary>The one that names no bucket.</summary>
    public Operation Buckets { get; }

    /// <summary>What a request asks for. Throws where that isn't built.</summary>
    public Operation Find(S3Request request)
    {
        bool hasKey = request.Key.Length > 0;
        string[] words =
        [
            .. request.Query.All.Where(one => IsSubresource(request, one)).Select(static one => one.Name).Distinct(),
        ];
        string word = string.Join('&', words);
        if (_all.TryGetValue((request.Method, hasKey, word), out Operation? operation))
        {
            Unsupported.Refuse(request, word);
            return operation;
        }
        if (word.Length == 0 && request.Method is not ("POST" or "GET" or "PUT" or "DELETE" or "HEAD"))
            throw new S3Error(405, "MethodNotAllowed", $"{request.Method} is not an S3 method.");
        throw S3Error.NotImplemented(
            $"{request.Method} {(hasKey ? "of an object" : "of a bucket")}{(word.Length > 0 ? $" with ?{word}" : "")}"
        );
    }

    // S3 selects new operations by a parameter without a value, and a write must never take one for the plain
    // operation. A read may have such a parameter to bypass a cache.
    private bool IsSubresource(S3Request request, (string Name, string Value) parameter) =>
        parameter.Name.Length > 0
        && (
            _words.Contains(parameter.Name)
            || (request.Writes && parameter.Value.Length == 0 && !IsOption(parameter.Name))
        );

    private static bool IsOption(string name) =>
        name is "versionId"
        || name.StartsWith("x-", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("content-", StringComparison.OrdinalIgnoreCase);

    private void Bucket(string method, string word, string action, Need need, Func<S3Request, Task> run) =>
        _all.Add((method, false, word), new Operation(action, need, run, word));

    private void Object(string method, string word, string action, Need need, Func<S3Request, Task> run) =>
        _all.Add((method, true, word), new Operation(action, need, run, word));
}
