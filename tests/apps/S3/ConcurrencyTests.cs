using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>Clients that meet at the same objects.</summary>
[Collection("session of the test process")]
public sealed class ConcurrencyTests(SharedSilo silo)
{
    [Fact]
    public async Task Readers_get_whole_versions_while_objects_are_replaced_and_deleted()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "512M" };
        await cluster.StartAllAsync();
        using S3Process server = await S3Process.ServeAsync(cluster);
        using AmazonS3Client client = server.Client();
        await client.PutBucketAsync("all");
        using var ended = new CancellationTokenSource();
        int read = 0;
        Task[] readers =
        [
            .. Enumerable
                .Range(0, 8)
                .Select(i =>
                    Task.Run(async () =>
                    {
                        var random = new Random(i);
                        while (!ended.IsCancellationRequested)
                        {
                            try
                            {
                                using GetObjectResponse there = await client.GetObjectAsync("all", $"{random.Next(4)}");
                                Assert.Equal(
                                    there.ETag.Trim('"'),
                                    Convert.ToHexStringLower(await MD5.HashDataAsync(there.ResponseStream))
                                );
                                Interlocked.Increment(ref read);
                            }
                            catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
                            {
                                // Deleted.
                            }
                        }
                    })
                ),
        ];
        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(i =>
                    Task.Run(async () =>
                    {
                        var random = new Random(100 + i);
                        for (int n = 0; n < Soak.Or(40, 2000); n++)
                        {
                            byte[] bytes = new byte[random.Next(2) == 0 ? random.Next(5000) : random.Next(1_500_000)];
                            random.NextBytes(bytes);
                            if (random.Next(5) == 0)
                                await client.DeleteObjectAsync("all", $"{random.Next(4)}");
                            else
                                await client.PutObjectAsync(
                                    new PutObjectRequest
                                    {
                                        BucketName = "all",
                                        Key = $"{random.Next(4)}",
                                        InputStream = new MemoryStream(bytes),
                                    }
                                );
                        }
                    })
                )
        );
        await ended.CancelAsync();
        await Task.WhenAll(readers);
        Assert.True(read > 10, $"{read} reads");
        for (int i = 0; i < 4; i++)
            await client.DeleteObjectAsync("all", $"{i}");
        Assert.Equal(0, await server.StopAsync());
        Assert.Equal(0, await StoreCheck.TakenAsync(cluster));
    }

    [Fact]
    public async Task Of_many_that_create_an_object_one_does()
    {
        using S3Process server = await silo.ServeAsync("concurrent");
        using AmazonS3Client client = server.Client();
        await client.PutBucketAsync("all");
        string[] answers = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(async i =>
                {
                    try
                    {
                        await client.PutObjectAsync(
                            new PutObjectRequest
                            {
                                BucketName = "all",
                                Key = "lock",
                                ContentBody = $"{i}",
                                IfNoneMatch = "*",
                            }
                        );
                        return "";
                    }
                    catch (AmazonS3Exception e)
                    {
                        return e.ErrorCode;
                    }
                })
        );
        Assert.Equal(
            (1, 19),
            (answers.Count(one => one.Length == 0), answers.Count(one => one == "PreconditionFailed"))
        );
    }

    [Fact]
    public async Task A_server_that_was_away_too_long_answers_nobody_and_ends()
    {
        using S3Process first = await silo.ServeAsync("handed-over");
        using AmazonS3Client client = first.Client();
        await client.PutBucketAsync("all");
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "all",
                Key = "a",
                ContentBody = "old",
            }
        );
        Task<S3Process> standby = silo.ServeAsync("handed-over", "--standby");
        Task<GetObjectResponse> late;
        using (first.Stall())
        {
            using S3Process second = await standby;
            using AmazonS3Client other = second.Client();
            await other.PutObjectAsync(
                new PutObjectRequest
                {
                    BucketName = "all",
                    Key = "a",
                    ContentBody = "new",
                }
            );
            late = client.GetObjectAsync("all", "a");
        }
        await Assert.ThrowsAnyAsync<Exception>(() => late);
        Assert.Equal(1, await first.ExitAsync());
        Assert.Contains("session", first.Errors);
    }
}
