using System.Collections.Concurrent;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>A server that stands by has everything when the first one ends, whatever its clients are at.</summary>
public sealed class StandbyTests(SharedSilo silo)
{
    private const int Clients = 16;

    [Fact]
    [Trait("kind", "long")]
    public async Task A_spare_takes_over_amid_uploads_and_has_what_was_acknowledged()
    {
        using S3Process first = await silo.ServeAsync("spare");
        using S3Process spare = S3Process.Start("--machines", silo.Machines, "--name", "spare", "--standby");
        await spare.SaysAsync("standing by");
        Task serves = spare.SaysAsync("serves at");
        using AmazonS3Client client = first.Client(),
            next = spare.Client();
        await client.PutBucketAsync("all");
        var stored = new ConcurrentDictionary<string, byte[]>();
        int acknowledged = 0,
            later = 0;
        using var ended = new CancellationTokenSource();
        Task[] uploads =
        [
            .. Enumerable
                .Range(0, Clients)
                .Select(async i =>
                {
                    var random = new Random(i);
                    for (int n = 0; !ended.IsCancellationRequested; n++)
                    {
                        byte[] bytes = new byte[random.Next(200_000)];
                        random.NextBytes(bytes);
                        string key = $"{i}/{n}";
                        if (!await TryPutAsync(client, key, bytes))
                        {
                            await serves;
                            Assert.True(await TryPutAsync(next, key, bytes), key);
                            Interlocked.Increment(ref later);
                        }
                        stored[key] = bytes;
                        Interlocked.Increment(ref acknowledged);
                    }
                }),
        ];
        await Eventually.Async(() => acknowledged > 10 * Clients, "uploads are acknowledged");
        await first.KillAsync();
        await Eventually.Async(() => later > 10 * Clients, "the spare acknowledges uploads", () => spare.Errors);
        await ended.CancelAsync();
        await Task.WhenAll(uploads);
        foreach ((string key, byte[] bytes) in stored)
        {
            using GetObjectResponse there = await next.GetObjectAsync("all", key);
            var read = new MemoryStream();
            await there.ResponseStream.CopyToAsync(read);
            Assert.True(bytes.AsSpan().SequenceEqual(read.ToArray()), key);
        }
    }

    private static async Task<bool> TryPutAsync(AmazonS3Client client, string key, byte[] bytes)
    {
        try
        {
            var put = new PutObjectRequest
            {
                BucketName = "all",
                Key = key,
                InputStream = new MemoryStream(bytes),
            };
            await client.PutObjectAsync(put);
            return true;
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or AmazonS3Exception or AmazonClientException)
        {
            // That server is dead.
            return false;
        }
    }
}
