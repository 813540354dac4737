using Rum.S3.Operations;

namespace Rum.S3.Authorization;

/// <summary>The actions that a bucket policy can name, whether they are implemented or not.</summary>
internal static class PolicyActions
{
    // Each has a Get and a Put action.
    private const string Settings = """
        AccelerateConfiguration AnalyticsConfiguration BucketAbac BucketAcl BucketCORS BucketLogging
        BucketNotification BucketObjectLockConfiguration BucketOwnershipControls BucketPolicy
        BucketPublicAccessBlock BucketRequestPayment BucketTagging BucketVersioning BucketWebsite
        EncryptionConfiguration IntelligentTieringConfiguration InventoryConfiguration LifecycleConfiguration
        MetricsConfiguration ReplicationConfiguration Object ObjectAcl ObjectAnnotation ObjectLegalHold
        ObjectRetention ObjectTagging ObjectVersionAcl ObjectVersionAnnotation ObjectVersionTagging
        """;

    private const string Others = """
        AbortMultipartUpload BypassGovernanceRetention CreateBucket CreateBucketMetadataTableConfiguration
        DeleteBucket DeleteBucketMetadataTableConfiguration DeleteBucketOwnershipControls DeleteBucketPolicy
        DeleteBucketWebsite DeleteObject DeleteObjectAnnotation DeleteObjectTagging DeleteObjectVersion
        DeleteObjectVersionAnnotation DeleteObjectVersionTagging GetBucketLocation
        GetBucketMetadataTableConfiguration GetBucketPolicyStatus GetObjectAttributes GetObjectTorrent
        GetObjectVersion GetObjectVersionAttributes GetObjectVersionForReplication GetObjectVersionTorrent
        InitiateReplication ListAllMyBuckets ListBucket ListBucketMultipartUploads ListBucketVersions
        ListMultipartUploadParts ListObjectAnnotations ListTagsForResource ObjectOwnerOverrideToBucketOwner
        PauseReplication ReplicateDelete ReplicateObject ReplicateTags RestoreObject TagResource UntagResource
        UpdateBucketMetadataInventoryTableConfiguration UpdateBucketMetadataJournalTableConfiguration
        UpdateBucketMetadataAnnotationTableConfiguration UpdateObjectEncryption
        """;

    private static readonly string[] All =
    [
        .. Words(Settings).SelectMany(static name => (string[])[$"s3:Get{name}", $"s3:Put{name}"]),
        .. Words(Others).Select(static name => $"s3:{name}"),
    ];

    /// <summary>Whether a name, which may have wildcards, matches any of them.</summary>
    public static bool Has(string pattern) =>
        All.Any(action => BucketPolicy.Matches(pattern, action, ignoreCase: true));

    private static string[] Words(string text) => text.Split([' ', '\n']);
}
