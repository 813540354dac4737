namespace Rum.S3.Routing;

/// <summary>The operations of S3 that are not implemented.</summary>
internal static class MissingOperations
{
    /// <summary>Their names by route. A list of configurations or annotations shares the route of the Get.</summary>
    public static readonly Dictionary<string, string> Routes = new()
    {
        ["GET /?max-directory-buckets"] = "ListDirectoryBuckets",
        ["GET /bucket?session"] = "CreateSession",
        ["GET /bucket?abac"] = "GetBucketAbac",
        ["PUT /bucket?abac"] = "PutBucketAbac",
        ["PUT /bucket?encryption"] = "PutBucketEncryption",
        ["PUT /bucket?publicAccessBlock"] = "PutPublicAccessBlock",
        ["PUT /bucket?replication"] = "PutBucketReplication",
        ["PUT /bucket?website"] = "PutBucketWebsite",
        ["GET /bucket?analytics"] = "GetBucketAnalyticsConfiguration",
        ["PUT /bucket?analytics"] = "PutBucketAnalyticsConfiguration",
        ["DELETE /bucket?analytics"] = "DeleteBucketAnalyticsConfiguration",
        ["GET /bucket?intelligent-tiering"] = "GetBucketIntelligentTieringConfiguration",
        ["PUT /bucket?intelligent-tiering"] = "PutBucketIntelligentTieringConfiguration",
        ["DELETE /bucket?intelligent-tiering"] = "DeleteBucketIntelligentTieringConfiguration",
        ["GET /bucket?inventory"] = "GetBucketInventoryConfiguration",
        ["PUT /bucket?inventory"] = "PutBucketInventoryConfiguration",
        ["DELETE /bucket?inventory"] = "DeleteBucketInventoryConfiguration",
        ["GET /bucket?metrics"] = "GetBucketMetricsConfiguration",
        ["PUT /bucket?metrics"] = "PutBucketMetricsConfiguration",
        ["DELETE /bucket?metrics"] = "DeleteBucketMetricsConfiguration",
        ["GET /bucket?metadataConfiguration"] = "GetBucketMetadataConfiguration",
        ["POST /bucket?metadataConfiguration"] = "CreateBucketMetadataConfiguration",
        ["DELETE /bucket?metadataConfiguration"] = "DeleteBucketMetadataConfiguration",
        ["GET /bucket?metadataTable"] = "GetBucketMetadataTableConfiguration",
        ["POST /bucket?metadataTable"] = "CreateBucketMetadataTableConfiguration",
        ["DELETE /bucket?metadataTable"] = "DeleteBucketMetadataTableConfiguration",
        ["PUT /bucket?metadataAnnotationTable"] = "UpdateBucketMetadataAnnotationTableConfiguration",
        ["PUT /bucket?metadataInventoryTable"] = "UpdateBucketMetadataInventoryTableConfiguration",
        ["PUT /bucket?metadataJournalTable"] = "UpdateBucketMetadataJournalTableConfiguration",
        ["GET /bucket/key?annotation"] = "GetObjectAnnotation",
        ["PUT /bucket/key?annotation"] = "PutObjectAnnotation",
        ["DELETE /bucket/key?annotation"] = "DeleteObjectAnnotation",
        ["PUT /bucket/key?encryption"] = "UpdateObjectEncryption",
        ["PUT /bucket/key?renameObject"] = "RenameObject",
        ["POST /bucket/key?select"] = "SelectObjectContent",
        ["GET /bucket/key?torrent"] = "GetObjectTorrent",
    };
}
