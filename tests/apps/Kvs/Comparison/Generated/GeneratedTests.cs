namespace Rum.Tests;

/// <summary>Every command of Redis 7 is carried out as there, or refused as docs/using/kvs.md says.</summary>
[Collection("session of the test process")]
public sealed class GeneratedTests(SharedSilo silo)
{
    // Makes Redis notice the short timeouts of blocking commands soon.
    private static readonly string[] s_redisOptions = ["--hz", "500"];

    // Debian's, whose scores have 17 digits.
    private static readonly Version s_version = new(7, 0, 15);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Soak.Or(1, 3))];

    [Theory, MemberData(nameof(Seeds))]
    [Trait("kind", "long")]
    public async Task Replies_and_data_are_those_of_Redis(int seed)
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path, s_redisOptions);
        using KvsProcess ours = await silo.ServeAsync($"generated {seed}", "--redis-version", $"{s_version}");
        using var comparison = new GeneratedComparison(redis.Port, ours.Port, seed);
        comparison.Run(Soak.Or(6, 40), static _ => true, Enum.GetValues<Setting>());
        Check(comparison);
    }

    [Theory, MemberData(nameof(Seeds))]
    [Trait("kind", "long")]
    public async Task Keyspace_events_are_those_of_Redis(int seed)
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path, s_redisOptions);
        using KvsProcess ours = await silo.ServeAsync($"generated events {seed}", "--redis-version", $"{s_version}");
        using var comparison = new GeneratedComparison(redis.Port, ours.Port, seed, comparesEvents: true);
        comparison.Run(Soak.Or(2, 40), static doc => doc.IsData, Enum.GetValues<Setting>());
        Check(comparison);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task So_they_are_with_nothing_in_memory()
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path, s_redisOptions);
        await using HostedServer ours = await HostedServer.StartAsync(silo, "generated cold", 64 << 20, s_version);
        using var comparison = new GeneratedComparison(redis.Port, ours.Port, seed: 0, ours.Server.EvictAll);
        comparison.Run(Soak.Or(0, 4), static doc => doc.IsData, Setting.Plain, Setting.Transaction);
        Check(comparison);
    }

    private static void Check(GeneratedComparison comparison)
    {
        TestContext.Current.TestOutputHelper!.WriteLine(comparison.Summary);
        Assert.True(
            comparison.Faults.Count == 0,
            $"{comparison.Summary}\n{string.Join('\n', comparison.Faults.Take(20))}"
        );
    }
}
