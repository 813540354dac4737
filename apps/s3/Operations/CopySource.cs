using System.Text;
using Rum.S3.Http;
using Rum.S3.Routing;

namespace Rum.S3.Operations;

/// <summary>The object that a request copies.</summary>
/// <param name="Bucket">Its bucket.</param>
/// <param name="Key">Its key.</param>
/// <param name="Version">Its version; null: the newest.</param>
internal sealed record CopySource(string Bucket, byte[] Key, string? Version)
{
    private const string Header = HeaderGroups.CopySource,
        VersionMark = "?versionId=";

    /// <summary>A request's; null: it copies nothing.</summary>
    public static CopySource? Of(S3Request request)
    {
        if (request.Header(Header) is not { } text)
            return null;
        string? version = null;
        int question = text.IndexOf(VersionMark, StringComparison.Ordinal);
        if (question >= 0)
            (version, text) = (text[(question + VersionMark.Length)..], text[..question]);
        if (!PercentCode.TryDecode(text.AsSpan().TrimStart('/'), plusIsSpace: false, out byte[] name))
            throw S3Error.InvalidArgument($"{Header} has a malformed percent-encoding.");
        // Some clients encode the slash after the bucket, too.
        int slash = name.AsSpan().IndexOf((byte)'/');
        if (slash <= 0 || slash == name.Length - 1)
            throw S3Error.InvalidArgument($"{Header} must be BUCKET/KEY.");
        return new CopySource(Encoding.UTF8.GetString(name, 0, slash), name[(slash + 1)..], version);
    }
}
