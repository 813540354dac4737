using Rum.S3.Authorization;
using Rum.S3.Operations;
using static Rum.S3.Routing.HeaderGroups;

namespace Rum.S3.Routing;

/// <summary>The implemented operations on objects.</summary>
internal static class ObjectRoutes
{
    private static readonly string[] Version = ["versionId"],
        Part = ["partNumber"],
        Read = [.. Version, .. Part, .. StoredHeaders.Overrides];

    public static Operation[] Of(ObjectOperations objects, FormOperations forms, PartOperations parts) =>
        [
            new("PutObject", "PUT /bucket/key", Need.Write, objects.PutAsync)
            {
                Headers = [.. Description, .. WriteConditions],
            },
            new("PostObject", "POST /bucket", Need.Each, forms.UploadAsync, "PutObject")
            {
                Headers = [.. Description, .. WriteConditions],
            },
            new("CopyObject", "PUT /bucket/key copy", Need.Write, objects.CopyAsync, "PutObject")
            {
                Headers = [.. Description, .. WriteConditions, .. Source, .. Directives],
            },
            new("GetObject", "GET /bucket/key", Need.Read, objects.GetAsync)
            {
                Parameters = Read,
                Headers = ["x-amz-checksum-mode"],
            },
            new("HeadObject", "HEAD /bucket/key", Need.Read, objects.GetAsync, "GetObject")
            {
                Parameters = Read,
                Headers = ["x-amz-checksum-mode"],
            },
            new("DeleteObject", "DELETE /bucket/key", Need.Write, objects.DeleteAsync)
            {
                Parameters = Version,
                Headers = [Bypass, "if-match"],
            },
            new("DeleteObjects", "POST /bucket?delete", Need.Each, objects.DeleteManyAsync, "DeleteObject")
            {
                Headers = [Bypass],
                Document = new("Delete(Object*(Key VersionId) Quiet)"),
            },
            new("GetObjectAttributes", "GET /bucket/key?attributes", Need.Read, objects.GetAttributesAsync)
            {
                Parameters = Version,
                Headers = ["x-amz-object-attributes", "x-amz-max-parts", "x-amz-part-number-marker"],
            },
            new("RestoreObject", "POST /bucket/key?restore", Need.Amend, objects.RestoreAsync) { Parameters = Version },
            .. Details(objects).Select(static operation => operation with { Parameters = Version }),
            new("CreateMultipartUpload", "POST /bucket/key?uploads", Need.Write, parts.BeginAsync, "PutObject")
            {
                Headers = [.. Description, "x-amz-checksum-type"],
            },
            new("UploadPart", "PUT /bucket/key?uploadId", Need.Write, parts.PutAsync, "PutObject")
            {
                Parameters = Part,
            },
            new(
                "UploadPartCopy",
                "PUT /bucket/key?uploadId copy",
                Need.Write,
                request => objects.CopyPartAsync(request, parts),
                "PutObject"
            )
            {
                Parameters = Part,
                Headers = [.. Source, "x-amz-copy-source-range"],
            },
            new("CompleteMultipartUpload", "POST /bucket/key?uploadId", Need.Write, parts.CompleteAsync, "PutObject")
            {
                Headers = [.. WriteConditions, "x-amz-checksum-type", "x-amz-mp-object-size"],
                Document = new(
                    "CompleteMultipartUpload(Part*(PartNumber ETag "
                        + "ChecksumCRC32 ChecksumCRC32C ChecksumCRC64NVME ChecksumSHA1 ChecksumSHA256))"
                ),
            },
            new("AbortMultipartUpload", "DELETE /bucket/key?uploadId", Need.Write, parts.AbortAsync),
            new("ListParts", "GET /bucket/key?uploadId", Need.Write, parts.ListAsync, "ListMultipartUploadParts")
            {
                Parameters = ["max-parts", "part-number-marker"],
            },
        ];

    private static Operation[] Details(ObjectOperations objects) =>
        [
            new("GetObjectTagging", "GET /bucket/key?tagging", Need.Describe, objects.GetTagsAsync),
            new("PutObjectTagging", "PUT /bucket/key?tagging", Need.Amend, objects.PutTagsAsync)
            {
                Document = Tagging.Shape,
            },
            new("DeleteObjectTagging", "DELETE /bucket/key?tagging", Need.Amend, objects.DeleteTagsAsync),
            new("GetObjectAcl", "GET /bucket/key?acl", Need.ReadAcl, objects.GetAclAsync),
            new("PutObjectAcl", "PUT /bucket/key?acl", Need.WriteAcl, objects.PutAclAsync)
            {
                Headers = HeaderGroups.Acl,
                Document = Operations.Acl.Shape,
            },
            new("GetObjectRetention", "GET /bucket/key?retention", Need.Describe, objects.GetRetentionAsync),
            new("PutObjectRetention", "PUT /bucket/key?retention", Need.Amend, objects.PutRetentionAsync)
            {
                Headers = [Bypass],
                Document = new("Retention(Mode RetainUntilDate)"),
            },
            new("GetObjectLegalHold", "GET /bucket/key?legal-hold", Need.Describe, objects.GetLegalHoldAsync),
            new("PutObjectLegalHold", "PUT /bucket/key?legal-hold", Need.Configure, objects.PutLegalHoldAsync)
            {
                Document = new("LegalHold(Status)"),
            },
        ];
}
