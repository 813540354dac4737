using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Rum.S3.Bodies;
using Rum.S3.Routing;
using Rum.S3.Signing;

namespace Rum.S3.Http;

/// <summary>What a client asks for: a bucket, or an object in it, by path or by the host's name.</summary>
internal sealed class S3Request
{
    private const int KeyBytesMax = 1024;

    private static readonly string[] OfSignature =
    [
        "algorithm",
        "content-sha256",
        "credential",
        "date",
        "expires",
        "security-token",
        "signature",
        "signedheaders",
    ];

    /// <summary>Reads the target as it came. Buckets may be in front of one of these domains.</summary>
    public S3Request(HttpContext http, IReadOnlyList<string> domains)
    {
        Http = http;
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        int question = target.IndexOf('?');
        string path = question < 0 ? target : target[..question];
        if (!path.StartsWith('/'))
        {
            // A proxy's form: http://host/path.
            int host = path.IndexOf("//", StringComparison.Ordinal);
            int slash = host < 0 ? -1 : path.IndexOf('/', host + 2);
            path = slash < 0 ? "/" : path[slash..];
        }
        RawPath = path;
        if (!PercentCode.TryDecode(path, plusIsSpace: false, out byte[] bytes))
            throw new S3Error(400, "InvalidURI", "The path has a malformed percent-encoding.");
        if (!Utf8.IsValid(bytes))
            throw new S3Error(400, "InvalidURI", "The path is not valid UTF-8.");
        Path = bytes;
        Query = new QueryValues(question < 0 ? "" : target.AsSpan(question + 1));

        ReadOnlySpan<byte> rest = bytes.AsSpan(1);
        if (BucketOfHost(http.Request.Host.Host, domains) is { } named)
        {
            Bucket = named;
            IsBucketInHost = true;
        }
        else
        {
            int end = rest.IndexOf((byte)'/');
            Bucket = Encoding.UTF8.GetString(end < 0 ? rest : rest[..end]);
            rest = end < 0 ? [] : rest[(end + 1)..];
        }
        Key = rest.ToArray();
        CheckLength(Key);
    }

    /// <summary>The request and its answer.</summary>
    public HttpContext Http { get; }

    /// <summary>The users that it can name.</summary>
    public Keyring? Keys { get; init; }

    /// <summary>GET, PUT ...</summary>
    public string Method => Http.Request.Method;

    /// <summary>Whether the method can change something.</summary>
    public bool Writes => Method is not ("GET" or "HEAD");

    /// <summary>The whole path, decoded.</summary>
    public byte[] Path { get; }

    /// <summary>The same as it came.</summary>
    public string RawPath { get; }

    /// <summary>Whether the host's name says the bucket, and the path doesn't.</summary>
    public bool IsBucketInHost { get; }

    /// <summary>What is behind the question mark.</summary>
    public QueryValues Query { get; }

    /// <summary>The bucket's name; empty: the service itself is meant.</summary>
    public string Bucket { get; }

    /// <summary>The object's name; empty: the bucket is meant.</summary>
    public byte[] Key { get; }

    /// <summary>Who asks, once the signature was checked; null: anybody.</summary>
    public Caller? Caller { get; set; }

    /// <summary>What it asks for, once it was routed.</summary>
    public Operation Operation { get; set; } = null!;

    /// <summary>The grant in an object's ACL on which its authorization depends; null: none.</summary>
    public string? ObjectGrant { get; set; }

    /// <summary>Refuses an object key that is too long.</summary>
    public static void CheckLength(byte[] key)
    {
        if (key.Length > KeyBytesMax)
            throw new S3Error(
                400,
                "KeyTooLongError",
                $"The object key has {key.Length} bytes; the limit is {KeyBytesMax}."
            );
    }

    /// <summary>The truth value of a header; false if it is absent.</summary>
    public bool Flag(string name) =>
        Header(name) is { } text
        && (
            bool.TryParse(text, out bool value)
                ? value
                : throw S3Error.InvalidArgument($"{name} must be true or false.")
        );

    /// <summary>A header's value; null: there is none.</summary>
    public string? Header(string name) =>
        Http.Request.Headers.TryGetValue(name, out var values) ? values.ToString() : null;

    /// <summary>
    /// Makes the query's x-amz- parameters headers: SDKs move them there when they presign a URL. The signature's own
    /// parameters stay, and so does the checksum of an empty body, which SDKs add before the body is known.
    /// </summary>
    public void TakeHeadersFromQuery()
    {
        foreach ((string name, string value) in Query.All)
        {
            if (
                name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase)
                && !BodyChecksum.IsOfEmptyBody(name, value)
                && !OfSignature.Contains(name["x-amz-".Length..], StringComparer.OrdinalIgnoreCase)
            )
                Http.Request.Headers.TryAdd(name, HeaderText.Encode(value));
        }
    }

    private static string? BucketOfHost(string host, IReadOnlyList<string> domains)
    {
        foreach (string domain in domains)
        {
            int bucket = host.Length - domain.Length - 1;
            if (bucket > 0 && host[bucket] == '.' && host.EndsWith(domain, StringComparison.OrdinalIgnoreCase))
                return host[..bucket].ToLowerInvariant();
        }
        return null;
    }
}
