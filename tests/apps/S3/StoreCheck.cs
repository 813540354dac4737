using Microsoft.Extensions.Logging.Abstractions;
using Rum.S3.Store;
using Rum.Servers;

namespace Rum.Tests;

/// <summary>Looks into a store whose server has ended: each byte of the data file is one object's, or free.</summary>
internal static class StoreCheck
{
    /// <summary>
    /// Checks it, and waits until what a crash left is given back; the bytes that objects and parts take.
    /// </summary>
    public static async Task<long> TakenAsync(TestCluster cluster)
    {
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = cluster.Machines, CacheBytes = RumClientOptions.MinCacheBytes }
        );
        await using RumDirectory directory = await client.OpenDirectoryAsync(
            "s3/s3",
            RumAccess.Write,
            new RumDirectoryOptions { Wait = Eventually.Patience }
        );
        await using Pulse pulse = await Pulse.StartAsync(directory, TimeSpan.FromSeconds(10), static _ => { });
        await using ObjectStore store = await ObjectStore.OpenAsync(directory, pulse, null, NullLogger.Instance);
        await Eventually.Async(() => store.IsClean, "what was freed is given back");
        List<Run> all = store.Metadata.Read(static tables =>
        {
            List<Run> runs = [.. tables.Free()];
            foreach (Bucket bucket in tables.Buckets())
            {
                runs.AddRange(
                    tables.From(bucket, []).SelectMany(static one => one.Runs).Select(static run => run.Taken)
                );
                runs.AddRange(
                    tables
                        .Uploads(bucket)
                        .SelectMany(tables.Parts)
                        .SelectMany(static part => part.Runs)
                        .Select(static run => run.Taken)
                );
            }
            return runs;
        });
        long at = 0;
        foreach (Run run in all.Where(static run => run.Length > 0).OrderBy(static run => run.Start))
        {
            Assert.Equal(at, run.Start);
            at = run.End;
        }
        Assert.Equal(ObjectStore.DataBytes, at);
        return ObjectStore.DataBytes - store.FreeBytes;
    }
}
