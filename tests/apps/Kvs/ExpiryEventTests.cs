namespace Rum.Tests;

/// <summary>Subscribers hear of each expiry once, however short the life of the key.</summary>
public sealed class ExpiryEventTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Theory]
    [InlineData("SET # 1 PXAT 1")]
    [InlineData("SET # 1 PX 1")]
    [InlineData("PSETEX # 1 1")]
    [InlineData("SET # 1; GETEX # PX 1")]
    [InlineData("MULTI; SET # 1; PEXPIRE # 1; EXEC")]
    public void A_key_may_expire_before_its_command_is_published(string commands) =>
        AssertEachExpiresOnce((client, key) => Run(client, commands, key));

    [Theory]
    [InlineData("SET # 2")]
    [InlineData("MSET other 1 # 2")]
    [InlineData("MULTI; INCR #; EXEC")]
    [InlineData("XADD # * a 1")]
    public void A_key_may_be_written_again_just_after_its_expiry(string commands) =>
        AssertEachExpiresOnce(
            (client, key) =>
            {
                client.Ask("SET", key, "1", "PX", "1");
                Assert.True(SpinWait.SpinUntil(() => client.Ask("EXISTS", key) == ":0\n", Eventually.Patience));
                Run(client, commands, key);
            }
        );

    private static void Run(RespConnection client, string commands, string key)
    {
        foreach (string line in commands.Split("; "))
            Assert.NotEqual('-', client.Ask(line.Replace("#", key).Split(' '))[0]);
    }

    private void AssertEachExpiresOnce(Action<RespConnection, string> write)
    {
        using RespConnection client = new(server.Port),
            listener = new(server.Port);
        client.Ask("FLUSHALL");
        client.Ask("CONFIG", "SET", "notify-keyspace-events", "Ex");
        listener.Ask("SUBSCRIBE", "__keyevent@0__:expired");
        string[] keys = [.. Enumerable.Range(10, 50).Select(static number => $"key{number}")];
        foreach (string key in keys)
            write(client, key);
        // Expiries are published in the order of their times, so this one is the last.
        client.Ask("SET", "last", "1", "PX", "20");
        List<string> heard = [];
        do heard.Add(listener.Read().TrimEnd('\n').Split('\n')[^1]);
        while (heard[^1].StartsWith("key", StringComparison.Ordinal));
        Assert.Equal([.. keys, "last"], heard.Order(StringComparer.Ordinal));
    }
}
