using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Rum.S3.Http;

namespace Rum.S3.Signing;

/// <summary>
/// AWS' old signature, which "s3cmd signurl" and some old programs still make.
/// docs.aws.amazon.com/AmazonS3/latest/userguide/RESTAuthentication.html.
/// </summary>
internal sealed class SignatureV2(Func<string, AccessKey?> keys, TimeProvider time)
{
    private const string Scheme = "AWS ";

    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(15);

    // What is signed of the query.
    private static readonly string[] Words =
    [
        "accelerate",
        "acl",
        "cors",
        "delete",
        "lifecycle",
        "location",
        "logging",
        "notification",
        "object-lock",
        "partNumber",
        "policy",
        "replication",
        "requestPayment",
        "response-cache-control",
        "response-content-disposition",
        "response-content-encoding",
        "response-content-language",
        "response-content-type",
        "response-expires",
        "restore",
        "tagging",
        "torrent",
        "uploadId",
        "uploads",
        "versionId",
        "versioning",
        "versions",
        "website",
    ];

    /// <summary>Whether a request has such a signature in its header.</summary>
    public static bool IsInHeader(S3Request request) =>
        request.Header("Authorization")?.StartsWith(Scheme, StringComparison.Ordinal) == true;

    /// <summary>Whether it has one in its query.</summary>
    public static bool IsInQuery(S3Request request) =>
        request.Query.Has("AWSAccessKeyId") && request.Query.Has("Signature");

    /// <summary>Whether this version signs a query parameter. Anyone who has the URL can add the others.</summary>
    public static bool Covers(string parameter) => Words.Contains(parameter);

    /// <summary>Who signed the request's header.</summary>
    public Caller CheckHeader(S3Request request)
    {
        string said = request.Header("Authorization")![Scheme.Length..];
        int colon = said.LastIndexOf(':');
        if (colon <= 0)
            throw S3Error.InvalidArgument("Authorization must be AWS KEY:SIGNATURE.");
        string? date = request.Header("x-amz-date") ?? request.Header("Date");
        if (
            !DateTimeOffset.TryParse(
                date,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out DateTimeOffset then
            )
        )
            throw S3Error.AccessDenied("AWS authentication requires a valid Date or x-amz-date header");
        if ((time.GetUtcNow() - then).Duration() > SkewMax)
            throw new S3Error(
                403,
                "RequestTimeTooSkewed",
                $"The request time is {then.UtcDateTime:u}, but the server time is {time.GetUtcNow().UtcDateTime:u}: "
                    + "set the client's clock."
            );
        return Check(request, said[..colon], said[(colon + 1)..], request.Header("x-amz-date") is null ? date! : "");
    }

    /// <summary>Who signed the request's query.</summary>
    public Caller CheckQuery(S3Request request)
    {
        string expires = request.Query["Expires"] ?? "";
        if (!long.TryParse(expires, NumberStyles.None, CultureInfo.InvariantCulture, out long until))
            throw S3Error.AccessDenied("Invalid date (should be seconds since epoch)");
        if (time.GetUtcNow().ToUnixTimeSeconds() > until)
            throw S3Error.AccessDenied("Request has expired");
        return Check(request, request.Query["AWSAccessKeyId"]!, request.Query["Signature"]!, expires);
    }

    /// <summary>Who signed a form's policy; null: it has no such signature.</summary>
    public Caller? CheckForm(IReadOnlyDictionary<string, string> fields, string policy) =>
        fields.TryGetValue("AWSAccessKeyId", out string? id) && fields.TryGetValue("signature", out string? signature)
            ? Check(Find(id), policy, signature)
            : null;

    private static Caller Check(AccessKey key, string text, string signature)
    {
        string right = Convert.ToBase64String(
            HMACSHA1.HashData(Encoding.UTF8.GetBytes(key.Secret), Encoding.Latin1.GetBytes(text))
        );
        return Secrets.Equal(right, signature)
            ? new Caller(key, null)
            : throw new S3Error(403, "SignatureDoesNotMatch", "The signature does not match. Check the secret key.");
    }

    private AccessKey Find(string id) =>
        keys(id) ?? throw new S3Error(403, "InvalidAccessKeyId", $"The access key '{id}' does not exist.");

    private Caller Check(S3Request request, string id, string signature, string date)
    {
        AccessKey key = Find(id);
        var text = new StringBuilder(
            $"{request.Method}\n{request.Header("Content-MD5")}\n{request.Header("Content-Type")}\n{date}\n"
        );
        foreach (
            var header in request
                .Http.Request.Headers.Where(static one =>
                    one.Key.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase)
                )
                .OrderBy(static one => one.Key.ToLowerInvariant(), StringComparer.Ordinal)
        )
            text.Append(header.Key.ToLowerInvariant()).Append(':').Append(header.Value).Append('\n');
        if (request.IsBucketInHost)
            text.Append('/').Append(request.Bucket);
        text.Append(request.RawPath);
        char mark = '?';
        foreach (
            (string name, string value) in request
                .Query.All.Where(static one => Words.Contains(one.Name))
                .OrderBy(static one => one.Name, StringComparer.Ordinal)
        )
        {
            text.Append(mark).Append(name);
            if (value.Length > 0)
                text.Append('=').Append(HeaderText.Encode(value));
            mark = '&';
        }
        return Check(key, text.ToString(), signature);
    }
}
