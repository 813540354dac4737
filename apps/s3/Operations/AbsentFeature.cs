using Rum.S3.Routing;

namespace Rum.S3.Operations;

/// <summary>A feature of S3's buckets that cannot be switched on here.</summary>
/// <param name="Subresource">Its query parameter.</param>
/// <param name="Name">Its name in actions, after Get or Put.</param>
/// <param name="Off">The document that switches it off; null: a DELETE does.</param>
/// <param name="NotFound">S3's error code where it is off and has no such document.</param>
internal sealed record AbsentFeature(string Subresource, string Name, XmlShape? Off, string NotFound = "")
{
    public static readonly AbsentFeature[] All =
    [
        new("accelerate", "AccelerateConfiguration", new("AccelerateConfiguration(Status)")),
        new("logging", "BucketLogging", new("BucketLoggingStatus()")),
        new("notification", "BucketNotification", new("NotificationConfiguration()")),
        new("requestPayment", "BucketRequestPayment", new("RequestPaymentConfiguration(Payer)")),
        new("encryption", "EncryptionConfiguration", null, "ServerSideEncryptionConfigurationNotFoundError"),
        new("publicAccessBlock", "BucketPublicAccessBlock", null, "NoSuchPublicAccessBlockConfiguration"),
        new("replication", "ReplicationConfiguration", null, "ReplicationConfigurationNotFoundError"),
        new("website", "BucketWebsite", null, "NoSuchWebsiteConfiguration"),
    ];

    /// <summary>The action that its DELETE needs.</summary>
    public string DeleteAction => Subresource == "website" ? $"Delete{Name}" : $"Put{Name}";
}
