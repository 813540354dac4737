namespace Rum.S3.Http;

/// <summary>Refuses a request that asks for more than this server implements, before anything is changed.</summary>
internal static class Unsupported
{
    private const string Prefix = "x-amz-";

    // A write may have these headers only, so that a feature that S3 adds later is refused too.
    private static readonly string[] Families = ["meta-", "grant-", "checksum-", "copy-source-if-", "sdk-"];

    private static readonly HashSet<string> Names =
    [
        // Implemented.
        "acl",
        "algorithm",
        "bucket-object-lock-enabled",
        "content-sha256",
        "copy-source",
        "copy-source-range",
        "credential",
        "date",
        "decoded-content-length",
        "metadata-directive",
        "signature",
        "tagging",
        "tagging-directive",
        "trailer",
        "website-redirect-location",
        // Without meaning on a server that has one account, one storage class and no locks.
        "api-version",
        "bucket-region",
        "bypass-governance-retention",
        "cf-id",
        "confirm-remove-self-bucket-access",
        "expected-bucket-owner",
        "mfa",
        "mp-object-size",
        "object-ownership",
        "request-payer",
        "security-token",
        "skip-destination-validation",
        "source-expected-bucket-owner",
        "storage-class",
        "te",
        "transition-default-minimum-object-size",
        "user-agent",
    ];

    /// <summary>Checks the request for an operation, which is named by its subresource.</summary>
    public static void Refuse(S3Request request, string subresource)
    {
        // Each of these would replace the whole object with a piece of it.
        if (request.Method == "PUT" && subresource.Length == 0)
        {
            if (request.Query.Has("partNumber"))
                throw S3Error.InvalidArgument("partNumber requires an uploadId.");
            if (request.Query["versionId"] is { Length: > 0 })
                throw S3Error.InvalidArgument("This operation does not accept a versionId.");
            if (request.Header("Content-Range") is not null)
                throw S3Error.NotImplemented("A PUT with Content-Range");
        }
        RefuseHeaders(request);
    }

    /// <summary>Refuses the x-amz- headers that would otherwise be ignored.</summary>
    public static void RefuseHeaders(S3Request request)
    {
        foreach (string header in request.Http.Request.Headers.Keys)
        {
            if (!header.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
                continue;
            string name = header[Prefix.Length..].ToLowerInvariant();
            bool isRefused = request.Writes
                ? !Names.Contains(name) && !Families.Any(family => name.StartsWith(family, StringComparison.Ordinal))
                : name.StartsWith("server-side-encryption", StringComparison.Ordinal);
            if (isRefused)
                throw S3Error.NotImplemented($"The header {Prefix}{name}");
        }
    }
}
