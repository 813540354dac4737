using System.Security.Cryptography;
using System.Text;

namespace Rum.Tests;

/// <summary>What fuzzing begins with: requests for each decoder, in a bucket with the object "o".</summary>
internal static class GoodRequests
{
    public const string Content = "0123456789abcdefghij";

    private const string Tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>",
        Day = "Wed, 01 Jan 2020 00:00:00 GMT";

    private static readonly string Tag = Convert.ToHexStringLower(MD5.HashData(Encoding.ASCII.GetBytes(Content)));

    /// <summary>The owner's, to be signed; the upload, of the object "u", has a part.</summary>
    public static IEnumerable<RawRequest> OfOwner(string bucket, string upload) =>
        [
            new RawRequest("GET", $"{bucket}/o").With("range", "bytes=2-11").With("if-match", $"\"{Tag}\""),
            new RawRequest("GET", $"{bucket}/o").With("range", "bytes=-5").With("if-modified-since", Day),
            new("GET", $"{bucket}/o", "partNumber=1&response-content-type=a/b&response-expires=1&versionId=null"),
            new RawRequest("GET", $"{bucket}/o", "attributes").With("x-amz-object-attributes", "ETag,ObjectParts"),
            new("GET", bucket, "delimiter=/&encoding-type=url&list-type=2&max-keys=1&prefix=o&start-after=a"),
            new("GET", bucket, "continuation-token=bw==&list-type=2"),
            new("GET", bucket, "key-marker=o&max-keys=2&version-id-marker=null&versions"),
            new("GET", bucket, $"key-marker=a&max-uploads=2&upload-id-marker={upload}&uploads"),
            new("GET", $"{bucket}/u", $"max-parts=5&part-number-marker=0&uploadId={upload}"),
            new RawRequest("PUT", $"{bucket}/new", "", Content)
                .With("content-type", "text/plain")
                .With("x-amz-acl", "public-read")
                .With("x-amz-meta-a", "b")
                .With("x-amz-tagging", "a=b&c=d%20e"),
            new RawRequest("PUT", $"{bucket}/sum", "", Content)
                .With("content-md5", Convert.ToBase64String(Convert.FromHexString(Tag)))
                .With("x-amz-checksum-sha256", Sha256),
            new RawRequest("PUT", $"{bucket}/copy")
                .With("x-amz-copy-source", $"{bucket}/o?versionId=null")
                .With("x-amz-copy-source-if-modified-since", Day),
            new RawRequest("PUT", $"{bucket}/u", $"partNumber=2&uploadId={upload}")
                .With("x-amz-copy-source", $"{bucket}/o")
                .With("x-amz-copy-source-range", "bytes=1-5"),
            new("PUT", $"{bucket}/o", "tagging", Tags),
            new(
                "PUT",
                $"{bucket}/o",
                "acl",
                "<AccessControlPolicy><AccessControlList><Grant><Grantee>"
                    + "<URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>"
                    + "<Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>"
            ),
            new(
                "PUT",
                bucket,
                "cors",
                "<CORSConfiguration><CORSRule><AllowedOrigin>http://*.b</AllowedOrigin>"
                    + "<AllowedMethod>GET</AllowedMethod><AllowedHeader>*</AllowedHeader>"
                    + "<ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>30</MaxAgeSeconds>"
                    + "</CORSRule></CORSConfiguration>"
            ),
            new(
                "PUT",
                bucket,
                "lifecycle",
                "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>none</Prefix></Filter>"
                    + "<Expiration><Date>2100-01-01T00:00:00Z</Date></Expiration>"
                    + "<NoncurrentVersionExpiration><NoncurrentDays>30</NoncurrentDays></NoncurrentVersionExpiration>"
                    + "</Rule></LifecycleConfiguration>"
            ),
            new(
                "PUT",
                bucket,
                "policy",
                """{"Statement":[{"Effect":"Allow","Principal":{"AWS":["*"]},"""
                    + $""" "Resource":"arn:aws:s3:::{bucket[1..]}/*","""
                    + """ "Action":["s3:Get*"],"Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"},"""
                    + """ "StringLike":{"aws:Referer":["a*"]}}}]}"""
            ),
            new(
                "POST",
                $"{bucket}/u",
                $"uploadId={upload}",
                $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>\"{Tag}\"</ETag></Part>"
                    + "</CompleteMultipartUpload>"
            ),
            new(
                "POST",
                bucket,
                "delete",
                "<?xml version=\"1.0\" encoding=\"UTF-8\"?><Delete xmlns=\"a\"><Quiet>false</Quiet>"
                    + "<Object><Key>a&amp;&#x62;</Key><VersionId>null</VersionId></Object></Delete>"
            ),
            new(
                "PUT",
                bucket,
                "versioning",
                "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
            ),
            new(
                "PUT",
                bucket,
                "object-lock",
                "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                    + "<Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
            ),
            new(
                "PUT",
                $"{bucket}/o",
                "retention",
                "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2099-01-01T00:00:00Z</RetainUntilDate></Retention>"
            ),
        ];

    /// <summary>Each form of a signature, by somebody who knows the key's name and not its secret.</summary>
    public static IEnumerable<RawRequest> OfStranger(string bucket)
    {
        string credential = $"{S3Process.Key}/{RawRequest.Scope}",
            guess = RawRequest.Hash("guess"),
            path = $"{bucket}/o";
        return
        [
            new RawRequest("GET", path)
                .With("x-amz-date", RawRequest.Date)
                .With(
                    "authorization",
                    $"{RawRequest.Algorithm} Credential={credential}, SignedHeaders=host;x-amz-date, Signature={guess}"
                ),
            new(
                "GET",
                path,
                $"X-Amz-Algorithm={RawRequest.Algorithm}&X-Amz-Credential={credential}&X-Amz-Date={RawRequest.Date}"
                    + $"&X-Amz-Expires=3600&X-Amz-Signature={guess}&X-Amz-SignedHeaders=host"
            ),
            new RawRequest("GET", path)
                .With("date", DateTime.UtcNow.ToString("r"))
                .With("authorization", $"AWS {S3Process.Key}:{Sha256}"),
            new("GET", path, $"AWSAccessKeyId={S3Process.Key}&Expires=4000000000&Signature={Sha256}"),
            Form(bucket, Policy(bucket), guess),
        ];
    }

    /// <summary>What a form that <see cref="Form"/> makes may have.</summary>
    public static string Policy(string bucket) =>
        $$"""{"expiration":"2100-01-01T00:00:00Z","conditions":[{"bucket":"{{bucket[1..]}}"},"""
        + """["starts-with","$key",""],["content-length-range",1,1000],["starts-with","$tagging",""],"""
        + """["starts-with","$x-amz-algorithm",""],["starts-with","$x-amz-credential",""]]}""";

    /// <summary>A browser's upload; without a signature the owner's is made.</summary>
    public static RawRequest Form(string bucket, string policy, string? signature = null)
    {
        policy = Convert.ToBase64String(Encoding.Latin1.GetBytes(policy));
        (string Name, string Value)[] fields =
        [
            ("key", "form/${filename}"),
            ("tagging", Tags),
            ("policy", policy),
            ("x-amz-algorithm", RawRequest.Algorithm),
            ("x-amz-credential", $"{S3Process.Key}/{RawRequest.Scope}"),
            ("x-amz-signature", signature ?? RawRequest.Sign(policy)),
            ("file\"; filename=\"a.txt", Content),
        ];
        string body = string.Concat(
            fields.Select(static field =>
                $"--edge\r\nContent-Disposition: form-data; name=\"{field.Name}\"\r\n\r\n{field.Value}\r\n"
            )
        );
        return new RawRequest("POST", bucket, "", body + "--edge--\r\n").With(
            "content-type",
            "multipart/form-data; boundary=edge"
        );
    }

    /// <summary>A signed upload in chunks: with a signature of each, or with a checksum behind the last.</summary>
    public static RawRequest Chunked(string path, bool signsChunks)
    {
        RawRequest request = new RawRequest("PUT", path)
            .With("x-amz-decoded-content-length", $"{Content.Length}")
            .With(
                "x-amz-content-sha256",
                signsChunks ? "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" : "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
            );
        if (!signsChunks)
            return request.With("x-amz-trailer", "x-amz-checksum-sha256").Signed() with
            {
                Body = $"c\r\n{Content[..12]}\r\n8\r\n{Content[12..]}\r\n0\r\nx-amz-checksum-sha256:{Sha256}\r\n\r\n",
            };
        request = request.Signed();
        string signature = request.Headers["authorization"][^64..],
            body = "";
        foreach (string chunk in (string[])[Content[..12], Content[12..], ""])
        {
            signature = RawRequest.Sign(
                $"{RawRequest.Algorithm}-PAYLOAD\n{RawRequest.Date}\n{RawRequest.Scope}\n{signature}\n"
                    + $"{RawRequest.Hash("")}\n{RawRequest.Hash(chunk)}"
            );
            body += $"{chunk.Length:x};chunk-signature={signature}\r\n{chunk}\r\n";
        }
        return request with { Body = body };
    }

    private static string Sha256 => Convert.ToBase64String(Convert.FromHexString(RawRequest.Hash(Content)));
}
