using System.Globalization;
using System.Text;
using System.Xml.Linq;
using Rum.S3.Bodies;
using Rum.S3.Routing;

namespace Rum.S3.Http;

/// <summary>A request's body: bytes to store, or XML to read.</summary>
internal static class BodyOf
{
    /// <summary>The most bytes that come at once.</summary>
    public const long ObjectMax = 5L << 30;

    private const int XmlMax = 2 << 20;

    /// <summary>The bytes, unwrapped and with their signatures checked while they are read.</summary>
    public static Payload Payload(S3Request request)
    {
        string kind = request.Header("x-amz-content-sha256") ?? "";
        if (kind.StartsWith("STREAMING-", StringComparison.Ordinal))
        {
            if (
                !long.TryParse(
                    request.Header("x-amz-decoded-content-length"),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out long decoded
                )
            )
                throw Missing("x-amz-decoded-content-length");
            bool signed = kind.StartsWith("STREAMING-AWS4-HMAC-SHA256-PAYLOAD", StringComparison.Ordinal);
            if (!signed && kind != "STREAMING-UNSIGNED-PAYLOAD-TRAILER")
                throw S3Error.NotImplemented($"x-amz-content-sha256: {kind}");
            if (signed && request.Caller?.Chain is null)
                throw S3Error.AccessDenied("A body with signed chunks requires a signed request.");
            return new ChunkedPayload(
                request.Http.Request.BodyReader,
                Check(decoded),
                signed ? request.Caller!.Chain : null
            );
        }
        if (kind is not ("" or "UNSIGNED-PAYLOAD") && !(kind.Length == 64 && kind.All(char.IsAsciiHexDigit)))
            throw S3Error.InvalidArgument(
                "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, a STREAMING- value or a hexadecimal SHA-256 hash."
            );
        long length = request.Http.Request.ContentLength
            ?? (request.Http.Request.Headers.TransferEncoding.Count == 0 ? 0 : throw Missing("Content-Length"));
        return new PlainPayload(request.Http.Request.Body, Check(length));
    }

    /// <summary>All of a body that has to be small; its checksums are right.</summary>
    public static async Task<byte[]> BytesAsync(S3Request request)
    {
        Payload payload = Payload(request);
        if (payload.Length > XmlMax)
            throw new S3Error(
                400,
                "EntityTooLarge",
                $"The body has {payload.Length} bytes; the limit for this operation is {XmlMax}."
            );
        using var checks = new BodyChecks(request);
        var bytes = new byte[payload.Length];
        if (await payload.FillAsync(bytes, request.Http.RequestAborted) < bytes.Length)
            throw new S3Error(400, "IncompleteBody", "The body is shorter than its declared length.");
        // The end is where the last signature is.
        if (await payload.ReadAsync(new byte[1], request.Http.RequestAborted) > 0)
            throw S3Error.InvalidRequest("The body is longer than its declared length.");
        checks.Append(bytes);
        checks.End(payload);
        return bytes;
    }

    /// <summary>The document that the request's operation takes.</summary>
    public static async Task<XElement> XmlAsync(S3Request request) =>
        Xml(await BytesAsync(request), request.Operation.Document!);

    /// <summary>The same; null: the body is empty.</summary>
    public static async Task<XElement?> OptionalXmlAsync(S3Request request) =>
        await BytesAsync(request) is { Length: > 0 } bytes ? Xml(bytes, request.Operation.Document!) : null;

    /// <summary>A document of this shape.</summary>
    public static XElement Xml(byte[] bytes, XmlShape shape)
    {
        XElement root = XmlText.Read(bytes);
        if (root.Name != shape.Name)
            throw S3Error.MalformedXml($"The body must be <{shape.Name}>, not <{root.Name}>.");
        shape.Check(root);
        return root;
    }

    /// <summary>A body's text.</summary>
    public static async Task<string> TextAsync(S3Request request) => Encoding.UTF8.GetString(await BytesAsync(request));

    private static long Check(long length) =>
        length <= ObjectMax
            ? length
            : throw new S3Error(
                400,
                "EntityTooLarge",
                "One request can upload at most 5 GiB. Use a multipart upload for larger objects."
            );

    private static S3Error Missing(string header) =>
        new(411, "MissingContentLength", $"The {header} header is required.");
}
