using Rum.S3.Bodies;
using Rum.S3.Store;

namespace Rum.S3.Routing;

/// <summary>Headers that several operations take. A name that ends with "-" is a prefix.</summary>
internal static class HeaderGroups
{
    public const string Bypass = "x-amz-bypass-governance-retention",
        CopySource = "x-amz-copy-source";

    /// <summary>Taken by every operation.</summary>
    public static readonly string[] Common =
    [
        // The signature; the last three are fields of a form.
        "x-amz-content-sha256",
        "x-amz-date",
        "x-amz-algorithm",
        "x-amz-credential",
        "x-amz-signature",
        // The body's encoding and checksum.
        "x-amz-decoded-content-length",
        "x-amz-trailer",
        "x-amz-sdk-checksum-algorithm",
        .. BodyChecksum.Names.Select(BodyChecksum.Header),
        "x-amz-expected-bucket-owner",
        // Without effect in S3, too, unless the bucket charges requesters.
        "x-amz-request-payer",
        // Added by SDKs and proxies on their own.
        "x-amz-api-version",
        "x-amz-bucket-region",
        "x-amz-cf-id",
        "x-amz-security-token",
        "x-amz-te",
        "x-amz-user-agent",
    ];

    public static readonly string[] Acl = ["x-amz-acl", "x-amz-grant-"];

    public static readonly string[] WriteConditions = ["if-match", "if-none-match"];

    /// <summary>What describes a new object.</summary>
    public static readonly string[] Description =
    [
        .. Acl,
        "x-amz-meta-",
        "x-amz-checksum-algorithm",
        "x-amz-storage-class",
        "x-amz-tagging",
        "x-amz-website-redirect-location",
        ObjectLock.ModeHeader,
        ObjectLock.UntilHeader,
        ObjectLock.HoldHeader,
    ];

    public static readonly string[] Source =
    [
        CopySource,
        "x-amz-copy-source-if-match",
        "x-amz-copy-source-if-none-match",
        "x-amz-copy-source-if-modified-since",
        "x-amz-copy-source-if-unmodified-since",
        "x-amz-source-expected-bucket-owner",
    ];

    public static readonly string[] Directives =
    [
        "x-amz-metadata-directive",
        "x-amz-tagging-directive",
        "x-amz-object-annotation-directive",
    ];

    /// <summary>
    /// Clients repeat these on each request of an upload, or set them for a whole session. They have no effect on an
    /// operation that does not take them.
    /// </summary>
    public static readonly string[] Repeated =
    [
        .. Description,
        .. Directives,
        CopySource,
        Bypass,
        "x-amz-checksum-mode",
        "x-amz-checksum-type",
    ];

    /// <summary>Whether a group has a header.</summary>
    public static bool Has(string[] group, string header)
    {
        foreach (string name in group)
        {
            if (
                (name[^1] == '-' || name.Length == header.Length)
                && header.StartsWith(name, StringComparison.OrdinalIgnoreCase)
            )
                return true;
        }
        return false;
    }
}
