using System.Text.RegularExpressions;
using Rum.Grains.Tests.Maps;

namespace Rum.Grains.Tests.Processes;

/// <summary>Silos whose process has a wrong clock.</summary>
public sealed class WrongClockTests
{
    private const string Library = "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1";
    private const string Joined = "Orleans has joined its cluster",
        Dead = "table: it is unresponsive";

    [Fact]
    [Trait("kind", "long")]
    public async Task A_silo_expires_nothing_early_and_joins_again_when_its_clock_is_set_back()
    {
        Needs.Installed(File.Exists(Library), "faketime");
        using var cluster = new TestCluster(2, "--plane", "orleans");
        cluster.Start(0);
        await cluster.ReadyAsync(0);
        using var map = new RumSharedMap(
            new() { Endpoints = MapCluster.EndpointOf(cluster, 0), Timeout = Eventually.Patience }
        );
        string[] keys = [.. Enumerable.Range(0, 200).Select(static key => $"{key}")];
        var hour = new RumMapExpiry(Lifetime: TimeSpan.FromHours(1));
        await map.SetManyAsync(keys.Select(static key => KeyValuePair.Create(key, new byte[1])), hour);

        using var directory = new TemporaryDirectory();
        string clock = directory.File("clock");
        File.WriteAllText(clock, "+2h");
        cluster.Environment = new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = Library,
            ["FAKETIME_TIMESTAMP_FILE"] = clock,
            ["FAKETIME_CACHE_DURATION"] = "1",
            ["FAKETIME_DONT_FAKE_MONOTONIC"] = "1",
            ["FAKETIME_FORCE_MONOTONIC_FIX"] = "0",
            ["NO_FAKE_STAT"] = "1",
        };
        cluster.Start(1);
        await Eventually.Async(
            async () =>
            {
                Assert.DoesNotContain(null, await map.GetManyAsync(keys));
                return (await cluster.GetAsync(1, "/metrics")).Text.Split('\n').Any(IsServing);
            },
            "the second silo serves partitions",
            () => cluster.Silo(1).Said
        );
        Assert.Equal(keys.Length, await map.CountAsync());

        File.WriteAllText(clock, "-2h");
        cluster.Start(1);
        await cluster.Silo(1).WaitForErrorAsync(Joined);

        // The same while it runs, and its Orleans host is declared dead.
        File.WriteAllText(clock, "-5h");
        int deaths = Regex.Count(cluster.Silo(0).Errors, Dead);
        using (cluster.Silo(1).Stall())
            await Eventually.Async(() => Regex.Count(cluster.Silo(0).Errors, Dead) > deaths, "it is marked dead");
        await Eventually.Async(
            () => Regex.Count(cluster.Silo(1).Errors, Joined) > 1,
            "it joins again",
            () => cluster.Silo(1).Said
        );

        static bool IsServing(string metric) =>
            metric.StartsWith("rum_map_entries{", StringComparison.Ordinal) && !metric.EndsWith(" 0");
    }
}
