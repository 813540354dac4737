using Amazon.S3;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>What buckets can be set to, and what that does.</summary>
public sealed class BucketTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    [Fact]
    public async Task Versions_are_kept_and_come_back()
    {
        using AmazonS3Client client = fixture.Server.Client();
        await client.PutBucketAsync("versions");
        await PutAsync(client, "versions", "a", "from before");
        await client.PutBucketVersioningAsync(
            new PutBucketVersioningRequest
            {
                BucketName = "versions",
                VersioningConfig = new S3BucketVersioningConfig { Status = VersionStatus.Enabled },
            }
        );
        string first = (await PutAsync(client, "versions", "a", "first")).VersionId,
            second = (await PutAsync(client, "versions", "a", "second")).VersionId;
        string marker = (await client.DeleteObjectAsync("versions", "a")).VersionId;
        Assert.Equal("NoSuchKey", await AwsSdkTests.CodeAsync(() => client.GetObjectAsync("versions", "a")));
        Assert.Empty(
            (await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "versions" })).S3Objects ?? []
        );
        Assert.Equal("from before", await ReadAsync(client, "versions", "a", "null"));
        Assert.Equal("first", await ReadAsync(client, "versions", "a", first));

        // A page at a time, as long lists come.
        var all = new List<string>();
        var request = new ListVersionsRequest { BucketName = "versions", MaxKeys = 1 };
        ListVersionsResponse page;
        do
        {
            page = await client.ListVersionsAsync(request);
            all.AddRange(page.Versions.Select(one => $"{one.VersionId} {one.IsLatest} {one.IsDeleteMarker == true}"));
            (request.KeyMarker, request.VersionIdMarker) = (page.NextKeyMarker, page.NextVersionIdMarker);
        } while (page.IsTruncated == true);
        Assert.Equal([$"{marker} True True", $"{second} False False", $"{first} False False", "null False False"], all);

        await client.DeleteObjectAsync("versions", "a", marker);
        Assert.Equal("second", await ReadAsync(client, "versions", "a"));
        foreach (string version in (string[])[second, first, "null"])
            await client.DeleteObjectAsync("versions", "a", version);
        await client.DeleteBucketAsync("versions");
    }

    [Fact]
    public async Task Parts_become_one_object()
    {
        using AmazonS3Client client = fixture.Server.Client();
        await client.PutBucketAsync("parts");
        byte[] bytes = new byte[11_000_001];
        new Random(5).NextBytes(bytes);
        string id = (
            await client.InitiateMultipartUploadAsync(
                new InitiateMultipartUploadRequest
                {
                    BucketName = "parts",
                    Key = "whole",
                    ContentType = "x/y",
                    ChecksumAlgorithm = ChecksumAlgorithm.CRC32C,
                    ChecksumType = ChecksumType.FULL_OBJECT,
                }
            )
        ).UploadId;
        var tags = new List<PartETag>();
        // Out of order, one of them twice.
        foreach (
            (int number, int from, int to) in ((int, int, int)[])
                [(7, 10_500_000, bytes.Length), (1, 0, 5_300_000), (1, 0, 5_250_000), (3, 5_250_000, 10_500_000)]
        )
        {
            UploadPartResponse part = await client.UploadPartAsync(
                new UploadPartRequest
                {
                    BucketName = "parts",
                    Key = "whole",
                    UploadId = id,
                    PartNumber = number,
                    ChecksumAlgorithm = ChecksumAlgorithm.CRC32C,
                    InputStream = new MemoryStream(bytes, from, to - from),
                }
            );
            tags.RemoveAll(one => one.PartNumber == number);
            tags.Add(new PartETag(number, part.ETag));
        }
        Assert.Equal(
            [1, 3, 7],
            (await client.ListPartsAsync("parts", "whole", id)).Parts.Select(part => part.PartNumber!.Value)
        );
        CompleteMultipartUploadResponse whole = await client.CompleteMultipartUploadAsync(
            new CompleteMultipartUploadRequest
            {
                BucketName = "parts",
                Key = "whole",
                UploadId = id,
                PartETags = [.. tags.OrderBy(one => one.PartNumber)],
            }
        );
        Assert.EndsWith("-3\"", whole.ETag);
        Assert.Equal(
            (ChecksumTests.Of("CRC32C", bytes), ChecksumType.FULL_OBJECT),
            (whole.ChecksumCRC32C, whole.ChecksumType)
        );
        await client.CopyObjectAsync("parts", "whole", "parts", "copy + %");
        foreach (string key in (string[])["whole", "copy + %"])
        {
            using GetObjectResponse there = await client.GetObjectAsync("parts", key);
            var read = new MemoryStream();
            await there.ResponseStream.CopyToAsync(read);
            Assert.True(bytes.AsSpan().SequenceEqual(read.ToArray()));
            Assert.Equal("x/y", there.Headers.ContentType);
        }
        using GetObjectResponse third = await client.GetObjectAsync(
            new GetObjectRequest
            {
                BucketName = "parts",
                Key = "whole",
                PartNumber = 3,
            }
        );
        Assert.Equal((bytes.Length - 10_500_000L, 3), (third.ContentLength, third.PartsCount));
        GetObjectAttributesResponse attributes = await client.GetObjectAttributesAsync(
            new GetObjectAttributesRequest
            {
                BucketName = "parts",
                Key = "whole",
                ObjectAttributes = [ObjectAttributes.ObjectParts],
                PartNumberMarker = 1,
                MaxParts = 1,
            }
        );
        Assert.Equal(
            (3, true, 2),
            (
                attributes.ObjectParts.TotalPartsCount!.Value,
                attributes.ObjectParts.IsTruncated!.Value,
                attributes.ObjectParts.NextPartNumberMarker!.Value
            )
        );
        ObjectPart second = Assert.Single(attributes.ObjectParts.Parts);
        Assert.Equal((2, 5_250_000L), (second.PartNumber!.Value, second.Size!.Value));

        string aborted = (await client.InitiateMultipartUploadAsync("parts", "never")).UploadId;
        Assert.Equal("never", Assert.Single((await client.ListMultipartUploadsAsync("parts")).MultipartUploads).Key);
        await client.AbortMultipartUploadAsync("parts", "never", aborted);
        Assert.Equal(
            "NoSuchUpload",
            await AwsSdkTests.CodeAsync(() => client.ListPartsAsync("parts", "never", aborted))
        );
    }

    [Fact]
    public async Task Who_has_no_key_sees_what_acls_and_policies_let_him()
    {
        using AmazonS3Client client = fixture.Server.Client();
        using var anybody = new HttpClient { BaseAddress = new Uri(fixture.Server.Url) };
        await client.PutBucketAsync("open");
        await PutAsync(client, "open", "a/private", "1");
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "open",
                Key = "public",
                ContentBody = "2",
                CannedACL = S3CannedACL.PublicRead,
            }
        );
        Assert.Equal(
            (403, 200, 403),
            (await StatusAsync("/open/a/private"), await StatusAsync("/open/public"), await StatusAsync("/open"))
        );
        string policy =
            """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::open/a/*"}]}""";
        await client.PutBucketPolicyAsync("open", policy);
        Assert.Equal(policy, (await client.GetBucketPolicyAsync("open")).Policy);
        Assert.Equal(
            (200, 200, 403),
            (await StatusAsync("/open/a/private"), await StatusAsync("/open/public"), await StatusAsync("/open"))
        );
        string link = await client.GetPreSignedURLAsync(
            new GetPreSignedUrlRequest
            {
                BucketName = "open",
                Key = "a/private",
                Expires = DateTime.UtcNow.AddMinutes(1),
                Protocol = Protocol.HTTP,
            }
        );
        Assert.Equal("1", await anybody.GetStringAsync(link));
        Assert.True(await IsPublicAsync(policy));
        Assert.False(
            await IsPublicAsync(
                policy.Replace(
                    "\"Action\"",
                    "\"Condition\":{\"IpAddress\":{\"aws:SourceIp\":\"10.0.0.0/8\"}},\"Action\""
                )
            )
        );
        Assert.False(await IsPublicAsync(policy.Replace("\"*\"", "\"bob\"")));
        Assert.Equal("MalformedPolicy", await AwsSdkTests.CodeAsync(() => client.PutBucketPolicyAsync("open", "{")));
        Assert.Equal(
            "NotImplemented",
            await AwsSdkTests.CodeAsync(() =>
                client.PutBucketPolicyAsync(
                    "open",
                    policy.Replace("\"Action\"", "\"Condition\":{\"Bool\":{\"aws:other\":\"true\"}},\"Action\"")
                )
            )
        );

        async Task<bool> IsPublicAsync(string text)
        {
            await client.PutBucketPolicyAsync("open", text);
            return (await client.GetBucketPolicyStatusAsync(new GetBucketPolicyStatusRequest { BucketName = "open" }))
                .PolicyStatus
                .IsPublic!
                .Value;
        }

        async Task<int> StatusAsync(string path) => (int)(await anybody.GetAsync(path)).StatusCode;
    }

    [Fact]
    public async Task Quotas_tags_and_rules_are_kept()
    {
        using AmazonS3Client client = fixture.Server.Client();
        await client.PutBucketAsync("rules");
        await client.PutBucketTaggingAsync("rules", [new Tag { Key = "rum-quota", Value = "1M" }]);
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "rules",
                Key = "a",
                InputStream = new MemoryStream(new byte[900_000]),
                TagSet = [new Tag { Key = "x", Value = "y z" }],
            }
        );
        Assert.Equal(
            "QuotaExceeded",
            await AwsSdkTests.CodeAsync(() =>
                client.PutObjectAsync(
                    new PutObjectRequest
                    {
                        BucketName = "rules",
                        Key = "b",
                        InputStream = new MemoryStream(new byte[200_000]),
                    }
                )
            )
        );
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "rules",
                Key = "a",
                InputStream = new MemoryStream(new byte[1_000_000]),
            }
        );
        await client.PutObjectTaggingAsync(
            new PutObjectTaggingRequest
            {
                BucketName = "rules",
                Key = "a",
                Tagging = new Tagging { TagSet = [new Tag { Key = "q", Value = "&=+" }] },
            }
        );
        Assert.Equal(
            "&=+",
            Assert
                .Single(
                    (
                        await client.GetObjectTaggingAsync(
                            new GetObjectTaggingRequest { BucketName = "rules", Key = "a" }
                        )
                    ).Tagging
                )
                .Value
        );

        await client.PutCORSConfigurationAsync(
            "rules",
            new CORSConfiguration
            {
                Rules =
                [
                    new CORSRule
                    {
                        AllowedOrigins = ["https://*.example.org"],
                        AllowedMethods = ["GET"],
                        AllowedHeaders = ["*"],
                    },
                ],
            }
        );
        using var browser = new HttpClient();
        foreach (
            (string origin, int status) in ((string, int)[])
                [("https://www.example.org", 200), ("https://example.com", 403)]
        )
        {
            using var question = new HttpRequestMessage(HttpMethod.Options, $"{fixture.Server.Url}/rules/a");
            question.Headers.Add("Origin", origin);
            question.Headers.Add("Access-Control-Request-Method", "GET");
            using HttpResponseMessage answer = await browser.SendAsync(question);
            Assert.Equal(status, (int)answer.StatusCode);
            Assert.Equal(status == 200, answer.Headers.Contains("Access-Control-Allow-Origin"));
        }
    }

    private static Task<PutObjectResponse> PutAsync(AmazonS3Client client, string bucket, string key, string text) =>
        client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = bucket,
                Key = key,
                ContentBody = text,
            }
        );

    private static async Task<string> ReadAsync(
        AmazonS3Client client,
        string bucket,
        string key,
        string? version = null
    )
    {
        using GetObjectResponse there = await client.GetObjectAsync(
            new GetObjectRequest
            {
                BucketName = bucket,
                Key = key,
                VersionId = version,
            }
        );
        return await new StreamReader(there.ResponseStream).ReadToEndAsync();
    }
}
