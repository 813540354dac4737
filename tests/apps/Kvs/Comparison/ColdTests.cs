using Rum.KeyValue;

namespace Rum.Tests;

/// <summary>Replies are the same ones when every key has to be fetched from the silos.</summary>
[Collection("session of the test process")]
public sealed class ColdTests(SharedSilo silo)
{
    [Theory]
    [InlineData("strings"), InlineData("keys"), InlineData("collections"), InlineData("server")]
    public async Task Replies_are_those_of_Redis_with_nothing_in_memory(string table)
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path);
        await using HostedServer hosted = await HostedServer.StartAsync(silo, $"cold {table}", memory: 64 << 20);
        KeyValueServer server = hosted.Server;
        var comparison = new Comparison(redis.Port, hosted.Port, server.EvictAll);
        using var text = new StreamReader(typeof(ColdTests).Assembly.GetManifestResourceStream(table)!);
        comparison.Run(await text.ReadToEndAsync());
        Assert.True(
            comparison.Differences.Count == 0,
            $"{comparison.Differences.Count} of {comparison.Commands} replies differ:\n"
                + $"{string.Join('\n', comparison.Differences)}"
        );
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task Gets_in_a_row_tell_a_key_of_another_type_from_a_missing_one(bool evicts)
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path);
        await using HostedServer hosted = await HostedServer.StartAsync(silo, $"gets {evicts}", memory: 64 << 20);
        using var twin = new RedisTwin(redis);
        using var client = new RespConnection(hosted.Port);
        string[][] gets = [.. from key in "list a none hash hash b list".Split(' ') select new[] { "GET", key }];
        string[][][] batches =
        [
            [
                ["MSET", "a", "1", "b", "2"],
                ["RPUSH", "list", "1"],
                ["HSET", "hash", "field", "1"],
            ],
            gets,
            [
                ["MULTI"],
                .. gets,
                ["EXEC"],
            ],
            [.. gets, ["DEL", "list"], ["SADD", "none", "1"], .. gets],
        ];
        foreach (string[][] batch in batches)
        {
            await twin.CompareAsync(client, batch, static () => "in a pipeline");
            if (evicts)
                hosted.Server.EvictAll();
        }
    }
}
