using System.Text;
using Amazon.S3;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>The everyday operations of Amazon's .NET client.</summary>
public sealed class AwsSdkTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private static readonly string[] Names =
    [
        "plain",
        "with space",
        "plus+and%percent",
        "ünï/cödé 日本",
        "a//b",
        "folder/",
        "'quotes\" & <xml>",
        new('k', 1024),
    ];

    [Fact]
    public async Task Objects_come_back_under_names_as_people_have_them()
    {
        using AmazonS3Client client = fixture.Server.Client();
        await client.PutBucketAsync("names");
        foreach (string name in Names)
        {
            var put = new PutObjectRequest
            {
                BucketName = "names",
                Key = name,
                ContentBody = "of " + name,
                ContentType = "text/x",
            };
            put.Metadata["color"] = "red";
            await client.PutObjectAsync(put);
        }
        ListObjectsV2Response list = await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "names" });
        Assert.Equal(
            Names.OrderBy(Encoding.UTF8.GetBytes, Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b))),
            list.S3Objects.Select(one => one.Key)
        );
        foreach (string name in Names)
        {
            using GetObjectResponse there = await client.GetObjectAsync("names", name);
            Assert.Equal("of " + name, await new StreamReader(there.ResponseStream).ReadToEndAsync());
            Assert.Equal(("text/x", "red"), (there.Headers.ContentType, there.Metadata["color"]));
            await client.DeleteObjectAsync("names", name);
        }
        await client.DeleteBucketAsync("names");
    }

    [Fact]
    public async Task Ranges_and_conditions_are_kept()
    {
        using AmazonS3Client client = fixture.Server.Client();
        await client.PutBucketAsync("ranges");
        byte[] bytes = new byte[700_001];
        new Random(1).NextBytes(bytes);
        string etag = (
            await client.PutObjectAsync(
                new PutObjectRequest
                {
                    BucketName = "ranges",
                    Key = "a",
                    InputStream = new MemoryStream(bytes),
                }
            )
        ).ETag;
        foreach (
            (long from, long to) in ((long, long)[])
                [(0, 0), (1, 2), (4095, 4097), (262_143, 524_289), (700_000, 900_000)]
        )
        {
            using GetObjectResponse part = await client.GetObjectAsync(
                new GetObjectRequest
                {
                    BucketName = "ranges",
                    Key = "a",
                    ByteRange = new ByteRange(from, to),
                }
            );
            var read = new MemoryStream();
            await part.ResponseStream.CopyToAsync(read);
            Assert.Equal(bytes[(int)from..(int)Math.Min(to + 1, bytes.Length)], read.ToArray());
        }
        Assert.Equal(
            "InvalidRange",
            await CodeAsync(() =>
                client.GetObjectAsync(
                    new GetObjectRequest
                    {
                        BucketName = "ranges",
                        Key = "a",
                        ByteRange = new ByteRange(700_001, 700_002),
                    }
                )
            )
        );
        Assert.Equal(
            "PreconditionFailed",
            await CodeAsync(() =>
                client.GetObjectAsync(
                    new GetObjectRequest
                    {
                        BucketName = "ranges",
                        Key = "a",
                        EtagToMatch = "\"other\"",
                    }
                )
            )
        );
        Assert.Equal(
            "PreconditionFailed",
            await CodeAsync(() =>
                client.PutObjectAsync(
                    new PutObjectRequest
                    {
                        BucketName = "ranges",
                        Key = "a",
                        ContentBody = "",
                        IfNoneMatch = "*",
                    }
                )
            )
        );
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "ranges",
                Key = "a",
                ContentBody = "new",
                IfMatch = etag,
            }
        );
        Assert.Equal(
            "PreconditionFailed",
            await CodeAsync(() =>
                client.PutObjectAsync(
                    new PutObjectRequest
                    {
                        BucketName = "ranges",
                        Key = "a",
                        ContentBody = "",
                        IfMatch = etag,
                    }
                )
            )
        );
    }

    [Fact]
    public async Task Lists_have_pages_and_folders()
    {
        using AmazonS3Client client = fixture.Server.Client();
        await client.PutBucketAsync("lists");
        foreach (string name in (string[])["a", "b/1", "b/2", "b/c/3", "b0", "d/4", "e"])
            await client.PutObjectAsync(
                new PutObjectRequest
                {
                    BucketName = "lists",
                    Key = name,
                    ContentBody = name,
                }
            );
        var all = new List<string>();
        var request = new ListObjectsV2Request
        {
            BucketName = "lists",
            Delimiter = "/",
            MaxKeys = 1,
        };
        ListObjectsV2Response page;
        do
        {
            page = await client.ListObjectsV2Async(request);
            all.AddRange([.. page.S3Objects?.Select(one => one.Key) ?? [], .. page.CommonPrefixes ?? []]);
            request.ContinuationToken = page.NextContinuationToken;
        } while (page.IsTruncated == true);
        Assert.Equal(["a", "b/", "b0", "d/", "e"], all);
        ListObjectsResponse old = await client.ListObjectsAsync(
            new ListObjectsRequest
            {
                BucketName = "lists",
                Prefix = "b/",
                Delimiter = "/",
                Marker = "b/1",
            }
        );
        Assert.Equal(("b/2", "b/c/"), (Assert.Single(old.S3Objects).Key, Assert.Single(old.CommonPrefixes)));
    }

    [Fact]
    public async Task Wrong_requests_are_refused_in_S3s_words()
    {
        using AmazonS3Client client = fixture.Server.Client(),
            stranger = fixture.Server.Client("nobody"),
            liar = fixture.Server.Client(secret: "wrongsecret");
        Assert.Equal("InvalidAccessKeyId", await CodeAsync(() => stranger.ListBucketsAsync()));
        Assert.Equal("SignatureDoesNotMatch", await CodeAsync(() => liar.ListBucketsAsync()));
        Assert.Equal(
            "NoSuchBucket",
            await CodeAsync(() => client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "absent" }))
        );
        Assert.Equal("InvalidBucketName", await CodeAsync(() => client.PutBucketAsync("Not_a_name")));
        await client.PutBucketAsync("words");
        Assert.Equal("NoSuchKey", await CodeAsync(() => client.GetObjectAsync("words", "absent")));
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "words",
                Key = "a",
                ContentBody = "a",
            }
        );
        Assert.Equal("BucketNotEmpty", await CodeAsync(() => client.DeleteBucketAsync("words")));
    }

    internal static async Task<string> CodeAsync(Func<Task> ask) =>
        (await Assert.ThrowsAnyAsync<AmazonS3Exception>(ask)).ErrorCode;
}
