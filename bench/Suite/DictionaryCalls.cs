using System.Collections.Concurrent;
using System.Globalization;
using Rum.Core;

namespace Rum.Bench;

/// <summary>
/// Calls of a RumDictionary with keys and values of 8 bytes, one line of JSON each: with all pages resident, beside a
/// ConcurrentDictionary and at ten times the entries; then over UDP with few pages resident.
/// </summary>
internal static class DictionaryCalls
{
    private const int Entries = 1_000_000,
        Each = 16,
        Batch = 64,
        FarLaps = 2_000;

    internal static async Task<int> RunAsync(string machines, string peers)
    {
        var random = new Random(1);
        var options = new RumClientOptions
        {
            Machines = machines,
            CacheBytes = 1L << 30,
            Transport = RumTransport.Udp,
        };
        await using (RumClient client = await RumClient.ConnectAsync(options))
        {
            await using var table = await RumDictionary<long, long>.CreateAsync(client);
            var local = new ConcurrentDictionary<long, long>();
            for (long key = 0; key < Entries; key++)
                local[key] = key;
            ClientCalls.Measure("dictionary.concurrent", Each, peers, _ =>
                Check(local.ContainsKey(random.Next(Entries)))
            );
            foreach ((string size, int entries) in ((string, int)[])[("1m", Entries), ("10m", 10 * Entries)])
            {
                for (long key = table.Count; key < entries; key++)
                    table[key] = key;
                ClientCalls.Measure($"dictionary.get.{size}", Each, peers, _ =>
                    Check(table.ContainsKey(random.Next(entries)))
                );
                ClientCalls.Measure($"dictionary.add.{size}", Each, peers, _ => table.Add(table.Count, 0));
            }
        }
        await using (RumClient client = await RumClient.ConnectAsync(options with { CacheBytes = 2 << 20 }))
        {
            await using var table = await RumDictionary<long, long>.CreateAsync(client, 8 * Entries);
            for (long key = 0; key < Entries / 4; key++)
                table[key] = key;
            await table.FlushAsync();
            long[] keys = new long[Batch];
            long fetched = client.GetStatistics().PagesFetched,
                lookups = 0;
            ClientCalls.Measure(
                "dictionary.far.single",
                1,
                peers,
                _ => Check(Array.TrueForAll(Draw(), table.ContainsKey)),
                FarLaps
            );
            double pages = (client.GetStatistics().PagesFetched - fetched) / (double)lookups;
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{{\"name\":\"dictionary.far.pages\",\"p50_us\":{pages:F2}}}"
                )
            );
            ClientCalls.Measure(
                "dictionary.far.batch",
                1,
                peers,
                _ => Check(table.GetManyAsync(Draw()).AsTask().Result[^1].Found),
                FarLaps
            );

            long[] Draw()
            {
                for (int i = 0; i < Batch; i++, lookups++)
                    keys[i] = random.Next(Entries / 4);
                return keys;
            }
        }
        return ExitCode.Ok;
    }

    private static void Check(bool found)
    {
        if (!found)
            throw new InvalidOperationException("a key that was added is missing");
    }
}
