using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Primitives;
using Rum.S3.Http;

namespace Rum.S3.Signing;

/// <summary>
/// AWS' signature, version 4, in a header or in the query ("presigned").
/// docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-authenticating-requests.html. Any region is right: clients are set up
/// with all kinds.
/// </summary>
internal sealed class SignatureV4(Func<string, AccessKey?> keys, TimeProvider time)
{
    private const string Algorithm = "AWS4-HMAC-SHA256",
        Unsigned = "UNSIGNED-PAYLOAD",
        DateForm = "yyyyMMdd'T'HHmmss'Z'";

    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(15);

    // The first two are part of the signed text anyway; CloudFront adds the third on the way, and it has no effect.
    private static readonly string[] MayBeUnsigned = ["x-amz-content-sha256", "x-amz-date", "x-amz-cf-id"];

    /// <summary>Whether a request has such a signature in its header.</summary>
    public static bool IsInHeader(S3Request request) =>
        request.Header("Authorization")?.StartsWith(Algorithm, StringComparison.Ordinal) == true;

    /// <summary>Whether it has one in its query.</summary>
    public static bool IsInQuery(S3Request request) => request.Query.Has("X-Amz-Signature");

    /// <summary>Who signed the request's header.</summary>
    public Caller CheckHeader(S3Request request)
    {
        string? credential = null,
            signed = null,
            signature = null;
        foreach (
            string part in request
                .Header("Authorization")![Algorithm.Length..]
                .Split(',', StringSplitOptions.TrimEntries)
        )
        {
            int equals = part.IndexOf('=');
            if (equals < 0)
                continue;
            string value = part[(equals + 1)..];
            switch (part[..equals])
            {
                case "Credential":
                    credential = value;
                    break;
                case "SignedHeaders":
                    signed = value;
                    break;
                case "Signature":
                    signature = value;
                    break;
            }
        }
        if (credential is null || signed is null || signature is null)
            throw Malformed("it must have Credential, SignedHeaders and Signature");
        DateTimeOffset date = DateOf(request.Header("x-amz-date") ?? request.Header("Date"));
        if ((time.GetUtcNow() - date).Duration() > SkewMax)
            throw new S3Error(
                403,
                "RequestTimeTooSkewed",
                $"The request time is {date.UtcDateTime:u}, but the server time is {time.GetUtcNow().UtcDateTime:u}: "
                    + "set the client's clock."
            );
        return Check(request, credential, signed, signature, date, request.Header("x-amz-content-sha256") ?? Unsigned);
    }

    /// <summary>Who signed the request's query.</summary>
    public Caller CheckQuery(S3Request request)
    {
        QueryValues query = request.Query;
        if (query["X-Amz-Algorithm"] != Algorithm)
            throw Malformed($"X-Amz-Algorithm must be {Algorithm}", "AuthorizationQueryParametersError");
        if (
            query["X-Amz-Credential"] is not { } credential
            || query["X-Amz-SignedHeaders"] is not { } signed
            || query["X-Amz-Date"] is not { } said
        )
            throw Malformed(
                "X-Amz-Credential, X-Amz-SignedHeaders and X-Amz-Date are required",
                "AuthorizationQueryParametersError"
            );
        if (
            !int.TryParse(query["X-Amz-Expires"], NumberStyles.None, CultureInfo.InvariantCulture, out int seconds)
            || seconds is < 1 or > 604800
        )
            throw Malformed("X-Amz-Expires must be from 1 to 604800 seconds", "AuthorizationQueryParametersError");
        DateTimeOffset date = DateOf(said),
            now = time.GetUtcNow();
        if (now - date > TimeSpan.FromSeconds(seconds))
            throw S3Error.AccessDenied("Request has expired");
        if (date > now + SkewMax)
            throw S3Error.AccessDenied("Request is not valid yet");
        return Check(
            request,
            credential,
            signed,
            query["X-Amz-Signature"]!,
            date,
            request.Header("x-amz-content-sha256") ?? Unsigned
        );
    }

    /// <summary>Who signed a form's policy; null: it has no such signature.</summary>
    public Caller? CheckForm(IReadOnlyDictionary<string, string> fields, string policy)
    {
        if (!fields.TryGetValue("x-amz-signature", out string? signature))
            return null;
        string[] parts = fields.GetValueOrDefault("x-amz-credential", "").Split('/');
        if (parts.Length < 5 || parts[^1] != "aws4_request" || fields.GetValueOrDefault("x-amz-algorithm") != Algorithm)
            throw Malformed($"a form needs x-amz-credential, and x-amz-algorithm={Algorithm}");
        AccessKey key = Find(string.Join('/', parts[..^4]));
        return Secrets.Equal(
            Convert.ToHexStringLower(HMACSHA256.HashData(SigningKey(key, parts[^4..]), Encoding.UTF8.GetBytes(policy))),
            signature
        )
            ? new Caller(key, null)
            : throw Wrong();
    }

    private static S3Error Wrong() =>
        new(
            403,
            "SignatureDoesNotMatch",
            "The signature does not match. Check the secret key, and that no proxy changes the path or headers."
        );

    private static byte[] SigningKey(AccessKey key, ReadOnlySpan<string> scope)
    {
        byte[] signing = Encoding.UTF8.GetBytes("AWS4" + key.Secret);
        foreach (string part in scope)
            signing = HMACSHA256.HashData(signing, Encoding.UTF8.GetBytes(part));
        return signing;
    }

    private static S3Error Malformed(string why, string code = "AuthorizationHeaderMalformed") =>
        new(400, code, $"The signature is malformed: {why}.");

    private static DateTimeOffset DateOf(string? text) =>
        DateTimeOffset.TryParseExact(
            text,
            DateForm,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset date
        )
        || DateTimeOffset.TryParseExact(
            text,
            "r",
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out date
        )
            ? date
            : throw S3Error.AccessDenied("AWS authentication requires a valid Date or x-amz-date header");

    private AccessKey Find(string id) =>
        keys(id) ?? throw new S3Error(403, "InvalidAccessKeyId", $"The access key '{id}' does not exist.");

    private Caller Check(
        S3Request request,
        string credential,
        string signedHeaders,
        string signature,
        DateTimeOffset date,
        string payload
    )
    {
        // The key's name may have slashes in it.
        string[] parts = credential.Split('/');
        if (parts.Length < 5 || parts[^1] != "aws4_request")
            throw Malformed("the credential must be KEY/YYYYMMDD/REGION/s3/aws4_request");
        string id = string.Join('/', parts[..^4]),
            scope = string.Join('/', parts[^4..]);
        if (parts[^4] != date.UtcDateTime.ToString("yyyyMMdd", CultureInfo.InvariantCulture))
            throw Malformed("the credential's date differs from the request's");
        AccessKey key = Find(id);

        byte[] canonical = Encoding.Latin1.GetBytes(Canonical(request, signedHeaders, payload));
        string text =
            $"{Algorithm}\n{date.UtcDateTime.ToString(DateForm, CultureInfo.InvariantCulture)}\n{scope}\n"
            + $"{Convert.ToHexStringLower(SHA256.HashData(canonical))}";
        byte[] signing = SigningKey(key, parts.AsSpan()[^4..]);
        if (
            !Secrets.Equal(
                Convert.ToHexStringLower(HMACSHA256.HashData(signing, Encoding.UTF8.GetBytes(text))),
                signature
            )
        )
            throw Wrong();
        RefuseUnsignedHeaders(request, signedHeaders.Split(';'));
        return new Caller(
            key,
            new SignatureChain(
                signing,
                date.UtcDateTime.ToString(DateForm, CultureInfo.InvariantCulture),
                scope,
                signature
            )
        );
    }

    // Otherwise the holder of a presigned URL could add headers that act with the signer's rights.
    private static void RefuseUnsignedHeaders(S3Request request, string[] signed)
    {
        foreach (string name in request.Http.Request.Headers.Keys)
        {
            if (
                name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase)
                && !signed.Contains(name, StringComparer.OrdinalIgnoreCase)
                && !MayBeUnsigned.Contains(name, StringComparer.OrdinalIgnoreCase)
            )
                throw S3Error.AccessDenied(
                    $"The header {name} is not signed. Every x-amz- header must be among the signed headers."
                );
        }
    }

    private static string Canonical(S3Request request, string signedHeaders, string payload)
    {
        var text = new StringBuilder(512);
        text.Append(request.Method)
            .Append('\n')
            .Append(PercentCode.Encode(request.Path, keepSlashes: true))
            .Append('\n');
        IEnumerable<string> query = request
            .Query.All.Where(static one => one.Name != "X-Amz-Signature")
            .Select(static one => (Name: PercentCode.Encode(one.Name), Value: PercentCode.Encode(one.Value)))
            .OrderBy(static one => one.Name, StringComparer.Ordinal)
            .ThenBy(static one => one.Value, StringComparer.Ordinal)
            .Select(static one => $"{one.Name}={one.Value}");
        text.AppendJoin('&', query).Append('\n');
        bool hasHost = false;
        foreach (string name in signedHeaders.Split(';'))
        {
            hasHost |= name == "host";
            text.Append(name).Append(':');
            StringValues values = request.Http.Request.Headers[name];
            for (int i = 0; i < values.Count; i++)
                AppendTrimmed(text.Append(i > 0 ? "," : ""), values[i]);
            text.Append('\n');
        }
        if (!hasHost)
            throw Malformed("the host must be among the signed headers");
        return text.Append('\n').Append(signedHeaders).Append('\n').Append(payload).ToString();
    }

    private static void AppendTrimmed(StringBuilder text, string? value)
    {
        bool gap = false;
        foreach (char letter in (value ?? "").AsSpan().Trim(' '))
        {
            if (letter != ' ' || !gap)
                text.Append(letter);
            gap = letter == ' ';
        }
    }
}
