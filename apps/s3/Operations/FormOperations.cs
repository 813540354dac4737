using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using Rum.S3.Authorization;
using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Routing;
using Rum.S3.Signing;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>
/// Uploads by HTML forms, which browsers send without any script. Who made the form has signed what may be in it.
/// docs.aws.amazon.com/AmazonS3/latest/API/RESTObjectPOST.html.
/// </summary>
internal sealed class FormOperations(
    ObjectOperations objects,
    Access access,
    SignatureV4 signatures,
    SignatureV2 oldSignatures,
    TimeProvider time
)
{
    private const int FieldBytesMax = 20 << 10,
        FieldsMax = 100;

    /// <summary>PostObject.</summary>
    public async Task UploadAsync(S3Request request)
    {
        if (
            !MediaTypeHeaderValue.TryParse(request.Header("Content-Type"), out MediaTypeHeaderValue? type)
            || !type.MediaType.Equals("multipart/form-data", StringComparison.OrdinalIgnoreCase)
            || type.Boundary.Length == 0
        )
            throw new S3Error(
                412,
                "PreconditionFailed",
                "Bucket POST must be of the enclosure-type multipart/form-data"
            );
        long length = request.Http.Request.ContentLength
            ?? throw new S3Error(411, "MissingContentLength", "The Content-Length header is required.");
        var reader = new MultipartReader(
            HeaderUtilities.RemoveQuotes(type.Boundary).ToString(),
            request.Http.Request.Body
        );
        var fields = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while (await NextAsync(reader, request.Http.RequestAborted) is { } section)
        {
            if (
                !ContentDispositionHeaderValue.TryParse(
                    section.ContentDisposition,
                    out ContentDispositionHeaderValue? described
                )
            )
                throw Malformed("a part has no name");
            string name = HeaderUtilities.RemoveQuotes(described.Name).ToString();
            if (name.Equals("file", StringComparison.OrdinalIgnoreCase))
            {
                string file = HeaderUtilities
                    .RemoveQuotes(described.FileNameStar.HasValue ? described.FileNameStar : described.FileName)
                    .ToString();
                await PutAsync(request, fields, file[(file.LastIndexOfAny(['/', '\\']) + 1)..], section, length);
                return;
            }
            if (fields.Count == FieldsMax)
                throw Malformed($"it has more than {FieldsMax} fields");
            fields[name] = await TextAsync(section, request.Http.RequestAborted);
        }
        throw S3Error.InvalidArgument("POST requires exactly one file upload per request.");
    }

    private static S3Error Malformed(string why) => new(400, "MalformedPOSTRequest", $"The form is malformed: {why}.");

    private static async Task<MultipartSection?> NextAsync(MultipartReader reader, CancellationToken cancellation)
    {
        try
        {
            return await reader.ReadNextSectionAsync(cancellation);
        }
        catch (Exception e) when (FormPayload.IsBrokenForm(e))
        {
            throw Malformed(e.Message);
        }
    }

    private static async Task<string> TextAsync(MultipartSection section, CancellationToken cancellation)
    {
        byte[] bytes = new byte[FieldBytesMax + 1];
        int read;
        try
        {
            read = await section.Body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation);
        }
        catch (Exception e) when (FormPayload.IsBrokenForm(e))
        {
            throw Malformed(e.Message);
        }
        return read <= FieldBytesMax
            ? Encoding.UTF8.GetString(bytes, 0, read)
            : throw new S3Error(
                400,
                "MaxPostPreDataLengthExceededError",
                $"A field of the form has more than {FieldBytesMax} bytes."
            );
    }

    // A form's signature covers its fields and no header, so the fields take the place of an upload's headers.
    private static void ReplaceHeaders(IHeaderDictionary headers, Dictionary<string, string> fields, string? type)
    {
        foreach (string name in headers.Keys.Where(Describes).ToArray())
            headers.Remove(name);
        headers.ContentType = type;
        foreach (string name in fields.Keys.Where(Describes))
            headers[name] = HeaderText.Encode(fields[name]);
        if (fields.TryGetValue("acl", out string? acl))
            headers["x-amz-acl"] = acl;
        if (fields.TryGetValue("tagging", out string? tags))
            headers["x-amz-tagging"] = Tagging.FromXml(
                BodyOf.Xml(Encoding.UTF8.GetBytes(tags), Tagging.Shape),
                Tagging.ObjectMax
            );

        static bool Describes(string name) =>
            HeaderGroups.Has(["x-amz-", "content-md5", .. StoredHeaders.Standard], name);
    }

    private async Task PutAsync(
        S3Request request,
        Dictionary<string, string> fields,
        string file,
        MultipartSection section,
        long most
    )
    {
        byte[] key = Encoding.UTF8.GetBytes(
            fields.GetValueOrDefault("key", "").Replace("${filename}", file, StringComparison.Ordinal)
        );
        if (key.Length == 0)
            throw S3Error.InvalidArgument(
                "Bucket POST must contain a field named 'key'. "
                    + "If it is specified, please check the order of the fields."
            );
        S3Request.CheckLength(key);
        (long min, long max) = (0, BodyOf.ObjectMax);
        if (fields.TryGetValue("policy", out string? policy))
        {
            request.Caller = signatures.CheckForm(fields, policy)
                ?? oldSignatures.CheckForm(fields, policy)
                ?? throw S3Error.InvalidArgument(
                    "Bucket POST must contain a field named 'X-Amz-Signature' if it has a policy."
                );
            fields["bucket"] = request.Bucket;
            (min, max) = PostPolicy.Check(policy, fields, time.GetUtcNow());
        }
        ReplaceHeaders(request.Http.Request.Headers, fields, section.ContentType);
        RequestFilter.ApplyToHeaders(request);
        access.Authorize(request, key, Permission.PutObject);
        StoredObject put = NewObject.Of(request, time.GetUtcNow()) with { Key = key };
        using var checks = new BodyChecks(request, BodyChecksum.AlgorithmIn(request, "x-amz-checksum-algorithm"));
        (Bucket bucket, StoredObject version) = await objects.KeepAsync(
            request,
            put,
            new FormPayload(section.Body, most, min, Math.Min(max, BodyOf.ObjectMax)),
            checks
        );
        ObjectOperations.AddVersion(request.Http.Response.Headers, bucket, version);
        await AnswerAsync(request, fields, version);
    }

    private static async Task AnswerAsync(S3Request request, Dictionary<string, string> fields, StoredObject version)
    {
        HttpResponse response = request.Http.Response;
        string key = Encoding.UTF8.GetString(version.Key),
            location =
                $"{request.Http.Request.Scheme}://{request.Http.Request.Host}/"
                + $"{(request.IsBucketInHost ? "" : request.Bucket + "/")}"
                + $"{PercentCode.Encode(version.Key, keepSlashes: true)}";
        response.Headers.ETag = $"\"{version.ETag}\"";
        response.Headers.Location = location;
        if (
            fields.GetValueOrDefault("success_action_redirect") is { } redirect
            && Uri.TryCreate(redirect, UriKind.Absolute, out Uri? to)
            && to.Scheme is "http" or "https"
        )
        {
            response.StatusCode = StatusCodes.Status303SeeOther;
            response.Headers.Location =
                $"{to.AbsoluteUri}{(to.Query.Length > 0 ? '&' : '?')}bucket={request.Bucket}&"
                + $"key={PercentCode.Encode(version.Key)}&etag=%22{version.ETag}%22";
            return;
        }
        int status =
            int.TryParse(
                fields.GetValueOrDefault("success_action_status"),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out int said
            ) && said is 200 or 201
                ? said
                : StatusCodes.Status204NoContent;
        response.StatusCode = status;
        if (status != StatusCodes.Status201Created)
            return;
        using var xml = new XmlAnswer("PostResponse", plain: true);
        await xml.Add("Location", location)
            .Add("Bucket", request.Bucket)
            .Add("Key", key)
            .Add("ETag", $"\"{version.ETag}\"")
            .SendAsync(response, status);
    }
}
