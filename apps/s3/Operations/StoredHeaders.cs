using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>The headers that an object is given when it is written, and that come back when it is read.</summary>
internal static class StoredHeaders
{
    public const string Redirect = "x-amz-website-redirect-location";

    private const string Meta = "x-amz-meta-",
        Chunked = "aws-chunked",
        OverridePrefix = "response-";
    private const int MetaMax = 2048;

    /// <summary>Those that HTTP defines.</summary>
    public static readonly string[] Standard =
    [
        "content-type",
        "cache-control",
        "content-disposition",
        "content-encoding",
        "content-language",
        "expires",
    ];

    /// <summary>The query parameters that replace them in one response.</summary>
    public static readonly string[] Overrides = [.. Standard.Select(static name => OverridePrefix + name)];

    /// <summary>As they are stored.</summary>
    public static string From(IHeaderDictionary headers)
    {
        var text = new StringBuilder();
        int meta = 0;
        foreach (KeyValuePair<string, StringValues> header in headers)
        {
            string name = header.Key.ToLowerInvariant(),
                value = header.Value.ToString();
            bool isMeta = name.StartsWith(Meta, StringComparison.Ordinal);
            if (!isMeta && !Standard.Contains(name) && name != Redirect)
                continue;
            if (!HeaderText.IsName(name) || !HeaderText.IsValue(value))
                throw S3Error.InvalidArgument($"The header {name} has characters that HTTP does not allow.");
            if (isMeta && (meta += name.Length - Meta.Length + value.Length) > MetaMax)
                throw new S3Error(400, "MetadataTooLarge", $"The x-amz-meta- headers have more than {MetaMax} bytes.");
            if (name == "content-encoding" && value.Contains(Chunked, StringComparison.Ordinal))
                value = string.Join(
                    ',',
                    value.Split(',', StringSplitOptions.TrimEntries).Where(static one => one is not (Chunked or ""))
                );
            if (isMeta || value.Length > 0)
                text.Append(name).Append(':').Append(value).Append('\n');
        }
        return HeaderLines.With(text.ToString(), StorageClass.Header, StorageClass.Parse(headers[StorageClass.Header]));
    }

    /// <summary>Those of a copy: the source's metadata, with the requested class, redirect and lock.</summary>
    public static string Copy(string source, string asked)
    {
        foreach (string name in (string[])[StorageClass.Header, Redirect])
            source = HeaderLines.With(source, name, HeaderLines.Get(asked, name));
        return ObjectLock.Of(asked).WriteTo(source);
    }

    /// <summary>Gives them to an answer; the query's response-content-type and others win.</summary>
    public static void To(IHeaderDictionary headers, string stored, QueryValues query)
    {
        headers.ContentType = "binary/octet-stream";
        foreach (string line in stored.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            int colon = line.IndexOf(':');
            // Older versions stored any.
            if (HeaderText.IsName(line.AsSpan(0, colon)) && HeaderText.IsValue(line))
                headers[line[..colon]] = line[(colon + 1)..];
        }
        foreach ((string name, string value) in query.All.Where(static one => Overrides.Contains(one.Name)))
        {
            headers[name[OverridePrefix.Length..]] = HeaderText.IsValue(value)
                ? HeaderText.Encode(value)
                : throw S3Error.InvalidArgument($"{name} has characters that HTTP does not allow.");
        }
    }
}
