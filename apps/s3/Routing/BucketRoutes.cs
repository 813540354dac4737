using Rum.S3.Authorization;
using Rum.S3.Operations;

namespace Rum.S3.Routing;

/// <summary>The implemented operations on buckets.</summary>
internal static class BucketRoutes
{
    private static readonly string[] Names = ["prefix", "delimiter", "encoding-type"];

    // No object is ever archived, so none has a restore status to list.
    private static readonly string[] Attributes = ["x-amz-optional-object-attributes"];

    public static Operation[] Of(BucketOperations buckets, ListOperations lists, SettingOperations settings) =>
        [
            new("CreateBucket", "PUT /bucket", Need.Own, buckets.CreateAsync)
            {
                Headers = [.. HeaderGroups.Acl, "x-amz-bucket-object-lock-enabled", "x-amz-object-ownership"],
                Document = new("CreateBucketConfiguration(LocationConstraint Tags(Tag*(Key Value)))"),
            },
            new("HeadBucket", "HEAD /bucket", Need.List, buckets.HeadAsync, "ListBucket"),
            new("DeleteBucket", "DELETE /bucket", Need.Configure, buckets.DeleteAsync),
            new("ListBuckets", "GET /", Need.Each, buckets.ListAsync, "ListAllMyBuckets")
            {
                Parameters = ["prefix", "bucket-region", "max-buckets", "continuation-token"],
            },
            new("GetBucketLocation", "GET /bucket?location", Need.Describe, buckets.LocationAsync),
            new("GetBucketVersioning", "GET /bucket?versioning", Need.Describe, buckets.GetVersioningAsync),
            new("PutBucketVersioning", "PUT /bucket?versioning", Need.Configure, buckets.PutVersioningAsync)
            {
                Document = new("VersioningConfiguration(Status MfaDelete)"),
            },
            new(
                "GetObjectLockConfiguration",
                "GET /bucket?object-lock",
                Need.Describe,
                buckets.GetLockAsync,
                "GetBucketObjectLockConfiguration"
            ),
            new(
                "PutObjectLockConfiguration",
                "PUT /bucket?object-lock",
                Need.Configure,
                buckets.PutLockAsync,
                "PutBucketObjectLockConfiguration"
            )
            {
                // S3 no longer requires the token, and does not check it.
                Headers = ["x-amz-bucket-object-lock-token"],
                Document = new("ObjectLockConfiguration(ObjectLockEnabled Rule(DefaultRetention(Mode Days Years)))"),
            },
            .. Lists(lists),
            .. Settings(settings),
            .. Documents(settings),
            .. Features(settings),
        ];

    private static Operation[] Lists(ListOperations lists) =>
        [
            new("ListObjects", "GET /bucket", Need.List, lists.ObjectsAsync, "ListBucket")
            {
                Parameters = [.. Names, "max-keys", "marker"],
                Headers = Attributes,
            },
            new("ListObjectsV2", "GET /bucket?list-type", Need.List, lists.ObjectsAsync, "ListBucket")
            {
                Parameters = [.. Names, "max-keys", "continuation-token", "start-after", "fetch-owner"],
                Headers = Attributes,
            },
            new("ListObjectVersions", "GET /bucket?versions", Need.List, lists.VersionsAsync, "ListBucketVersions")
            {
                Parameters = [.. Names, "max-keys", "key-marker", "version-id-marker"],
                Headers = Attributes,
            },
            new(
                "ListMultipartUploads",
                "GET /bucket?uploads",
                Need.List,
                lists.UploadsAsync,
                "ListBucketMultipartUploads"
            )
            {
                Parameters = [.. Names, "max-uploads", "key-marker", "upload-id-marker"],
            },
        ];

    private static Operation[] Settings(SettingOperations settings) =>
        [
            new("GetBucketAcl", "GET /bucket?acl", Need.ReadAcl, settings.GetAclAsync),
            new("PutBucketAcl", "PUT /bucket?acl", Need.WriteAcl, settings.PutAclAsync)
            {
                Headers = HeaderGroups.Acl,
                Document = Acl.Shape,
            },
            new("GetBucketPolicy", "GET /bucket?policy", Need.Policy, settings.GetPolicyAsync),
            new("GetBucketPolicyStatus", "GET /bucket?policyStatus", Need.Configure, settings.GetPolicyStatusAsync),
            new("PutBucketPolicy", "PUT /bucket?policy", Need.Policy, settings.PutPolicyAsync)
            {
                // No policy locks an owner out.
                Headers = ["x-amz-confirm-remove-self-bucket-access"],
            },
            new("DeleteBucketPolicy", "DELETE /bucket?policy", Need.Policy, settings.DeleteAsync),
            new("GetBucketTagging", "GET /bucket?tagging", Need.Configure, settings.GetTagsAsync),
            new("PutBucketTagging", "PUT /bucket?tagging", Need.Configure, settings.PutTagsAsync)
            {
                Document = Tagging.Shape,
            },
            new(
                "DeleteBucketTagging",
                "DELETE /bucket?tagging",
                Need.Configure,
                settings.DeleteAsync,
                "PutBucketTagging"
            ),
        ];

    // Settings that are stored as the XML that set them.
    private static IEnumerable<Operation> Documents(SettingOperations settings)
    {
        (string Name, string Subresource, string Action, XmlShape Shape, string[] Headers)[] all =
        [
            ("BucketCors", SettingOperations.Cors, "BucketCORS", CorsRules.Shape, []),
            (
                "BucketLifecycleConfiguration",
                SettingOperations.Lifecycle,
                "LifecycleConfiguration",
                LifecycleRule.Shape,
                [SettingOperations.TransitionMinimum]
            ),
            ("BucketOwnershipControls", SettingOperations.Ownership, "BucketOwnershipControls", Ownership.Shape, []),
        ];
        foreach ((string name, string subresource, string action, XmlShape shape, string[] headers) in all)
        {
            string path = $"/bucket?{subresource}";
            yield return new($"Get{name}", $"GET {path}", Need.Configure, settings.GetDocumentAsync, $"Get{action}");
            yield return new($"Put{name}", $"PUT {path}", Need.Configure, settings.PutDocumentAsync, $"Put{action}")
            {
                Headers = headers,
                Document = shape,
            };
            yield return new($"Delete{name}", $"DELETE {path}", Need.Configure, settings.DeleteAsync, $"Put{action}");
        }
    }

    // Features that are always off: clients can read that, and switch them off again.
    private static IEnumerable<Operation> Features(SettingOperations settings)
    {
        foreach (AbsentFeature feature in AbsentFeature.All)
        {
            (string name, string path) = (feature.Name, $"/bucket?{feature.Subresource}");
            yield return new($"Get{name}", $"GET {path}", Need.Configure, request =>
                settings.GetAbsentAsync(request, feature)
            );
            if (feature.Off is null)
                yield return new(
                    $"Delete{name}",
                    $"DELETE {path}",
                    Need.Configure,
                    settings.DeleteAsync,
                    feature.DeleteAction
                );
            else
                yield return new($"Put{name}", $"PUT {path}", Need.Configure, settings.PutAbsentAsync)
                {
                    // There is no destination to validate.
                    Headers = feature.Subresource == "notification" ? ["x-amz-skip-destination-validation"] : [],
                    Document = feature.Off,
                };
        }
    }
}
