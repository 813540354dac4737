using Amazon.S3;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>Silos without room refuse what is new, in words, and harm nothing.</summary>
[Collection("session of the test process")]
public sealed class FullSilosTests
{
    [Fact]
    public async Task Full_silos_refuse_uploads_and_keep_what_they_have()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "128M" };
        await cluster.StartAllAsync();
        using S3Process server = await S3Process.ServeAsync(cluster);
        using AmazonS3Client client = server.Client();
        await client.PutBucketAsync("full");
        byte[] bytes = new byte[4 << 20];
        new Random(3).NextBytes(bytes);
        int stored = 0;
        string refusal = "";
        while (refusal.Length == 0 && stored < 40)
        {
            try
            {
                await client.PutObjectAsync(
                    new PutObjectRequest
                    {
                        BucketName = "full",
                        Key = $"{stored}",
                        InputStream = new MemoryStream(bytes),
                    }
                );
                stored++;
            }
            catch (AmazonS3Exception e)
            {
                refusal = $"{(int)e.StatusCode} {e.ErrorCode}: {e.Message}";
            }
        }
        Assert.StartsWith("507 ServiceUnavailable: The silos are out of capacity", refusal);
        Assert.True(stored > 5, $"{stored} objects");
        for (int i = 0; i < stored; i++)
        {
            using GetObjectResponse there = await client.GetObjectAsync("full", $"{i}");
            var read = new MemoryStream();
            await there.ResponseStream.CopyToAsync(read);
            Assert.True(bytes.AsSpan().SequenceEqual(read.ToArray()));
        }
        // Small ones fill the rest, until not even the database can grow.
        foreach (int size in (int[])[4096, 0])
        {
            int more = 0;
            string code = await AwsSdkTests.CodeAsync(async () =>
            {
                for (; more < 20_000; more++)
                    await client.PutObjectAsync(
                        new PutObjectRequest
                        {
                            BucketName = "full",
                            Key = $"{size}/{more}",
                            InputStream = new MemoryStream(bytes, 0, size),
                        }
                    );
            });
            Assert.Equal("ServiceUnavailable", code);
        }
        // Room can be made, and used.
        for (int i = 0; i < stored; i += 2)
            await client.DeleteObjectAsync("full", $"{i}");
        await Eventually.Async(
            async () =>
            {
                try
                {
                    await client.PutObjectAsync(
                        new PutObjectRequest
                        {
                            BucketName = "full",
                            Key = "new",
                            InputStream = new MemoryStream(bytes),
                        }
                    );
                    return true;
                }
                catch (AmazonS3Exception e) when (e.ErrorCode == "ServiceUnavailable")
                {
                    return false;
                }
            },
            "there is room again"
        );
        while (
            (await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "full" })).S3Objects
                is { Count: > 0 } all
        )
            await client.DeleteObjectsAsync(
                new DeleteObjectsRequest
                {
                    BucketName = "full",
                    Objects = [.. all.Select(one => new KeyVersion { Key = one.Key })],
                }
            );
        Assert.Equal(0, await server.StopAsync());
        Assert.Equal(0, await StoreCheck.TakenAsync(cluster));
    }
}
