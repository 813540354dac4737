using Microsoft.AspNetCore.Http;
using Rum.S3.Http;

namespace Rum.S3.Routing;

/// <summary>
/// Leaves in a request only what its operation takes. What S3 ignores is removed, so that neither the operation nor a
/// policy's condition sees it. Anything else is refused before something changes.
/// </summary>
internal static class RequestFilter
{
    // Ignoring one of these would turn a conditional or partial write into a plain one.
    private static readonly string[] Restrictions =
    [
        .. HeaderGroups.WriteConditions,
        "if-modified-since",
        "if-unmodified-since",
        "content-range",
    ];

    /// <summary>Filters the query and the headers.</summary>
    public static void Apply(S3Request request)
    {
        Operation operation = request.Operation;
        if (request.Writes)
        {
            if (request.Query.Has("partNumber") && operation.Subresource != "uploadId")
                throw S3Error.InvalidArgument("partNumber requires an uploadId.");
            foreach (string name in (ReadOnlySpan<string>)["versionId", "partNumber"])
            {
                if (request.Query[name] is { Length: > 0 } && !operation.Parameters.Contains(name))
                    throw S3Error.InvalidArgument($"{operation.Name} does not accept a {name}.");
            }
        }
        request.Query.Retain(name => name == operation.Subresource || operation.Parameters.Contains(name));
        ApplyToHeaders(request);
    }

    /// <summary>Filters the headers. A write refuses unknown ones, so also the features that S3 adds later.</summary>
    public static void ApplyToHeaders(S3Request request)
    {
        IHeaderDictionary headers = request.Http.Request.Headers;
        foreach (string name in (string[])[.. headers.Keys])
        {
            bool isJudged =
                name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase)
                || (request.Writes && HeaderGroups.Has(Restrictions, name));
            if (
                !isJudged
                || HeaderGroups.Has(HeaderGroups.Common, name)
                || HeaderGroups.Has(request.Operation.Headers, name)
            )
                continue;
            bool isRefused = request.Writes
                ? !HeaderGroups.Has(HeaderGroups.Repeated, name)
                : name.StartsWith("x-amz-server-side-encryption", StringComparison.OrdinalIgnoreCase);
            if (isRefused)
                throw S3Error.NotImplemented($"The header {name.ToLowerInvariant()} of {request.Operation.Name}");
            headers.Remove(name);
        }
    }
}
