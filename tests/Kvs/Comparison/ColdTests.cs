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
}
