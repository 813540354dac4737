using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.S3.Bodies;
using Rum.S3.Store;
using Rum.Servers;

namespace Rum.Tests;

/// <summary>What objects take in the silos.</summary>
[Collection("session of the test process")]
public sealed class RoomTests
{
    private const int Bytes = 1024,
        AtOnce = 1000;
    private const double RoomMax = 1.5;
    private const string Used = "rum_silo_memory_used_bytes ";

    [Fact]
    [Trait("kind", "long")]
    public async Task Small_objects_take_little_more_than_their_bytes()
    {
        int objects = Soak.Or(25_000, 1_000_000);
        using var cluster = new TestCluster(1) { CouncilMemory = Soak.Runs ? "3G" : "512M" };
        await cluster.StartAllAsync();
        var options = new RumClientOptions { Machines = cluster.Machines, CacheBytes = RumClientOptions.MinCacheBytes };
        await using RumClient client = await RumClient.ConnectAsync(options);
        await using RumDirectory directory = await client.OpenDirectoryAsync("s3/s3");
        await using Pulse pulse = await Pulse.StartAsync(directory, TimeSpan.FromSeconds(10), static _ => { });
        await using ObjectStore store = await ObjectStore.OpenAsync(directory, pulse, null, NullLogger.Instance);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        await store.CommitAsync(change => change.CreateBucket("all", "me", now));
        long before = await UsedAsync(cluster);
        var random = new Random(7);
        byte[] bytes = new byte[Bytes];
        for (int i = 0; i < objects; i += AtOnce)
        {
            var put = new List<StoredObject>();
            for (int key = i; key < i + AtOnce; key++)
            {
                random.NextBytes(bytes);
                using var checks = new BodyChecks();
                var body = new PlainPayload(new MemoryStream(bytes), Bytes);
                put.Add(
                    new StoredObject
                    {
                        Key = Encoding.ASCII.GetBytes($"photos/{key:d9}.jpg"),
                        Created = now,
                        Size = Bytes,
                        Runs = await store.StoreAsync(body, checks, CancellationToken.None),
                        ETag = Convert.ToHexStringLower(checks.Md5),
                    }
                );
            }
            await store.CommitAsync([.. put.SelectMany(static one => one.Runs)], change =>
            {
                Bucket bucket = change.Bucket("all");
                foreach (StoredObject one in put)
                    change.Put(bucket, one);
                return true;
            });
        }
        double room = (await UsedAsync(cluster) - before) / ((double)objects * Bytes);
        TestContext.Current.SendDiagnosticMessage($"{objects} objects of 1 KiB take {room:0.00} times their bytes");
        Assert.InRange(room, 1, RoomMax);
    }

    private static async Task<long> UsedAsync(TestCluster cluster)
    {
        string[] lines = (await cluster.GetAsync(0, "/metrics")).Text.Split('\n');
        string line = lines.First(static one => one.StartsWith(Used, StringComparison.Ordinal));
        return long.Parse(line[Used.Length..], CultureInfo.InvariantCulture);
    }
}
