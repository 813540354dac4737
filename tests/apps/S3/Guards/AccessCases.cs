namespace Rum.Tests.Guards;

/// <summary>
/// What each operation needs, from "Required permissions for Amazon S3 API operations" and "Mapping of ACL permissions
/// and access policy permissions" in S3's user guide. The users' rights are those of docs/using/s3.md.
/// </summary>
internal static class AccessCases
{
    // Request | header | all actions that it needs | the user's right that allows it | the ACL grant that allows it.
    // Most writes name something that does not exist, or have no valid body, so an allowed one changes nothing.
    private const string Table = """
        HEAD /                         |                                      | ListBucket                        | read  | bucket READ
        GET /                          |                                      | ListBucket                        | read  | bucket READ
        GET /?list-type=2              |                                      | ListBucket                        | read  | bucket READ
        GET /?versions                 |                                      | ListBucketVersions                | read  | bucket READ
        GET /?uploads                  |                                      | ListBucketMultipartUploads        | read  | bucket READ
        GET /?location                 |                                      | GetBucketLocation                 | read  |
        GET /?versioning               |                                      | GetBucketVersioning               | read  |
        PUT /?versioning               |                                      | PutBucketVersioning               |       |
        GET /?object-lock              |                                      | GetBucketObjectLockConfiguration  | read  |
        PUT /?object-lock              |                                      | PutBucketObjectLockConfiguration  |       |
        DELETE /                       |                                      | DeleteBucket                      |       |
        GET /?acl                      |                                      | GetBucketAcl                      |       | bucket READ_ACP
        PUT /?acl                      |                                      | PutBucketAcl                      |       | bucket WRITE_ACP
        GET /?policy                   |                                      | GetBucketPolicy                   |       |
        PUT /?policy                   |                                      | PutBucketPolicy                   |       |
        GET /?policyStatus             |                                      | GetBucketPolicyStatus             |       |
        GET /?tagging                  |                                      | GetBucketTagging                  |       |
        PUT /?tagging                  |                                      | PutBucketTagging                  |       |
        DELETE /?tagging               |                                      | PutBucketTagging                  |       |
        GET /?cors                     |                                      | GetBucketCORS                     |       |
        PUT /?cors                     |                                      | PutBucketCORS                     |       |
        DELETE /?cors                  |                                      | PutBucketCORS                     |       |
        GET /?lifecycle                |                                      | GetLifecycleConfiguration         |       |
        PUT /?lifecycle                |                                      | PutLifecycleConfiguration         |       |
        DELETE /?lifecycle             |                                      | PutLifecycleConfiguration         |       |
        GET /?ownershipControls        |                                      | GetBucketOwnershipControls        |       |
        PUT /?ownershipControls        |                                      | PutBucketOwnershipControls        |       |
        DELETE /?ownershipControls     |                                      | PutBucketOwnershipControls        |       |
        GET /?accelerate               |                                      | GetAccelerateConfiguration        |       |
        PUT /?accelerate               |                                      | PutAccelerateConfiguration        |       |
        GET /?logging                  |                                      | GetBucketLogging                  |       |
        PUT /?logging                  |                                      | PutBucketLogging                  |       |
        GET /?notification             |                                      | GetBucketNotification             |       |
        PUT /?notification             |                                      | PutBucketNotification             |       |
        GET /?requestPayment           |                                      | GetBucketRequestPayment           |       |
        PUT /?requestPayment           |                                      | PutBucketRequestPayment           |       |
        GET /?encryption               |                                      | GetEncryptionConfiguration        |       |
        DELETE /?encryption            |                                      | PutEncryptionConfiguration        |       |
        GET /?publicAccessBlock        |                                      | GetBucketPublicAccessBlock        |       |
        DELETE /?publicAccessBlock     |                                      | PutBucketPublicAccessBlock        |       |
        GET /?replication              |                                      | GetReplicationConfiguration       |       |
        DELETE /?replication           |                                      | PutReplicationConfiguration       |       |
        GET /?website                  |                                      | GetBucketWebsite                  |       |
        DELETE /?website               |                                      | DeleteBucketWebsite               |       |
        GET /o                         |                                      | GetObject                         | read  | object READ
        HEAD /o                        |                                      | GetObject                         | read  | object READ
        GET /o?versionId=null          |                                      | GetObjectVersion                  | read  | object READ
        HEAD /o?versionId=null         |                                      | GetObjectVersion                  | read  | object READ
        GET /o?attributes              |                                      | GetObject GetObjectAttributes     | read  | object READ
        GET /o?attributes&versionId=null |                          | GetObjectVersion GetObjectVersionAttributes | read  | object READ
        GET /o?acl                     |                                      | GetObjectAcl                      |       | object READ_ACP
        PUT /o?acl                     |                                      | PutObjectAcl                      |       | object WRITE_ACP
        GET /o?acl&versionId=null      |                                      | GetObjectVersionAcl               |       | object READ_ACP
        PUT /o?acl&versionId=null      |                                      | PutObjectVersionAcl               |       | object WRITE_ACP
        GET /o?tagging                 |                                      | GetObjectTagging                  | read  |
        PUT /o?tagging                 |                                      | PutObjectTagging                  | write |
        DELETE /o?tagging              |                                      | DeleteObjectTagging               | write |
        GET /o?tagging&versionId=null  |                                      | GetObjectVersionTagging           | read  |
        PUT /o?tagging&versionId=null  |                                      | PutObjectVersionTagging           | write |
        DELETE /o?tagging&versionId=null |                                    | DeleteObjectVersionTagging        | write |
        GET /o?retention               |                                      | GetObjectRetention                | read  |
        PUT /o?retention               |                                      | PutObjectRetention                | write |
        GET /o?legal-hold              |                                      | GetObjectLegalHold                | read  |
        PUT /o?legal-hold              |                                      | PutObjectLegalHold                |       |
        POST /o?restore                |                                      | RestoreObject                     | write |
        PUT /new                       |                                      | PutObject                         | write | bucket WRITE
        PUT /new                       | x-amz-acl=public-read                | PutObject PutObjectAcl            | write | bucket WRITE
        PUT /new                       | x-amz-tagging=a=b                    | PutObject PutObjectTagging        | write |
        PUT /new                       | x-amz-object-lock-mode=GOVERNANCE    | PutObject PutObjectRetention      | write |
        PUT /new                       | x-amz-object-lock-legal-hold=ON      | PutObject PutObjectLegalHold      | write |
        PUT /new                       | x-amz-copy-source=/o                 | PutObject GetObject               | write |
        PUT /new                       | x-amz-copy-source=/o?versionId=null  | PutObject GetObjectVersion        | write |
        DELETE /new                    |                                      | DeleteObject                      | write | bucket WRITE
        DELETE /new?versionId=null     |                                      | DeleteObjectVersion               | write |
        POST /?delete                  |                                      | DeleteObject                      | write | bucket WRITE
        POST /new?uploads              |                                      | PutObject                         | write | bucket WRITE
        POST /new?uploads              | x-amz-tagging=a=b                    | PutObject PutObjectTagging        | write |
        PUT /new?uploadId=0            |                                      | PutObject                         | write | bucket WRITE
        PUT /new?uploadId=0            | x-amz-copy-source=/o                 | PutObject GetObject               | write |
        POST /new?uploadId=0           |                                      | PutObject                         | write | bucket WRITE
        GET /new?uploadId=0            |                                      | ListMultipartUploadParts          | write | bucket WRITE
        DELETE /new?uploadId=0         |                                      | AbortMultipartUpload              | write | bucket WRITE
        DELETE /?policy                |                                      | DeleteBucketPolicy                |       |
        """;

    /// <summary>The cases for a bucket with the object "o". The last one deletes the policy.</summary>
    public static IEnumerable<(RawRequest Request, string[] Actions, string Right, string Grant)> In(string bucket)
    {
        foreach (
            string[] row in Table.Split('\n').Select(static line => line.Split('|', StringSplitOptions.TrimEntries))
        )
        {
            string[] words = row[0].Split(' ', '?');
            string query = words.ElementAtOrDefault(2) ?? "",
                body = query == "delete" ? "<Delete><Object><Key>new</Key></Object></Delete>" : "";
            var request = new RawRequest(words[0], bucket + words[1], query, body);
            if (row[1].Split('=', 2) is [string name, string value])
                request = request.With(name, value.StartsWith('/') ? bucket + value : value);
            yield return (request, [.. row[2].Split(' ').Select(static action => $"s3:{action}")], row[3], row[4]);
        }
    }
}
