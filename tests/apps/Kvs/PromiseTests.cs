namespace Rum.Tests;

/// <summary>What Redis promises and a single reply does not show.</summary>
public sealed class PromiseTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Theory]
    [
        InlineData("SADD", "SSCAN", "SREM", 1),
        InlineData("HSET", "HSCAN", "HDEL", 2),
        InlineData("ZADD", "ZSCAN", "ZREM", 2)
    ]
    public void A_scan_returns_every_member_while_others_come_and_go(string add, string scan, string remove, int width)
    {
        using var client = new RespConnection(server.Port);
        string[] members = [.. Enumerable.Range(0, 5000).Select(static i => $"{i}")];
        client.Ask([add, scan, .. members.SelectMany(member => Enumerable.Repeat(member, width))]);
        HashSet<string> seen = [];
        int steps = 0;
        for (string? cursor = null; cursor != "0"; steps++)
        {
            string[] strings = StringsOf(client.Ask(scan, scan, cursor ?? "0", "COUNT", "100"));
            string[] found = [.. strings[1..].Where((_, i) => i % width == 0)];
            cursor = strings[0];
            seen.UnionWith(found);
            client.Ask([remove, scan, "none", .. found]);
            client.Ask([add, scan, .. Enumerable.Repeat($"-{steps + 1}", width)]);
        }
        Assert.Superset(members.ToHashSet(), seen);
        Assert.InRange(steps, 2, 16);
    }

    [Theory]
    [InlineData("SADD", 1, "SPOP @"), InlineData("SADD", 1, "SPOP @ 2")]
    [InlineData("SADD", 1, "SRANDMEMBER @"), InlineData("SADD", 1, "SRANDMEMBER @ 2")]
    [InlineData("HSET", 2, "HRANDFIELD @"), InlineData("HSET", 2, "HRANDFIELD @ -2 WITHVALUES")]
    [InlineData("ZADD", 2, "ZRANDMEMBER @ 1"), InlineData("ZADD", 2, "ZRANDMEMBER @ 2 WITHSCORES")]
    public void Every_member_is_drawn_sooner_or_later(string add, int width, string draw)
    {
        using var client = new RespConnection(server.Port);
        string[] members = ["1", "2", "3", "4", "5"];
        HashSet<string> seen = [];
        // A fair draw misses one with a probability below 1e-18.
        for (int i = 0; i < 200 && seen.Count < members.Length; i++)
        {
            client.Ask("DEL", "raffle");
            client.Ask([add, "raffle", .. members.SelectMany(member => Enumerable.Repeat(member, width))]);
            seen.Add(StringsOf(client.Ask(draw.Replace("@", "raffle").Split(' ')))[0]);
        }
        Assert.Equal(members, seen.Order());
    }

    [Fact]
    public async Task A_reply_does_not_wait_for_the_blocking_command_after_it()
    {
        using RespConnection client = new(server.Port),
            worker = new(server.Port);
        worker.Write(string.Concat(Enumerable.Repeat(RespConnection.Form("BRPOPLPUSH", "wait", "active", "0"), 2)));
        await Eventually.Async(() => client.Ask("INFO", "clients").Contains("blocked_clients:1"), "the worker waits");
        client.Ask("LPUSH", "wait", "job");
        Assert.Equal("$3\njob\n", worker.Read());
    }

    [Fact]
    public async Task A_watched_key_that_expires_fails_the_transaction()
    {
        using var client = new RespConnection(server.Port);
        do client.Ask("SET", "lock", "1", "PX", "200");
        while (client.Ask("WATCH", "lock") + client.Ask("EXISTS", "lock") != "+OK\n:1\n");
        await Eventually.Async(() => client.Ask("EXISTS", "lock") == ":0\n", "the key expires");
        client.Ask("MULTI");
        client.Ask("SET", "lock", "2");
        Assert.Equal("*-1\n", client.Ask("EXEC"));
    }

    [Theory]
    [InlineData("POST / HTTP/1.1"), InlineData("PUT / HTTP/1.1\r\nhost: localhost")]
    public async Task The_body_of_an_http_request_is_not_run(string head)
    {
        using RespConnection client = new(server.Port),
            browser = new(server.Port);
        browser.Write($"{head}\r\n\r\nSET payroll 0\r\nQUIT\r\n");
        while (browser.Read() is var reply && reply != "(closed)")
            Assert.StartsWith("-ERR unknown command 'PUT'", reply);
        Assert.Equal(":0\n", client.Ask("EXISTS", "payroll"));
        await server.Process.SaysAsync("sent an HTTP request");
    }

    [Fact]
    public Task A_client_may_send_a_long_pipeline_before_it_reads() => SendLongPipelineAsync(() => new(server.Port));

    internal static async Task SendLongPipelineAsync(Func<RespConnection> connect)
    {
        const int Commands = 4000;
        using RespConnection client = connect();
        string text = new('x', 10_000);
        await Task.Run(() =>
                client.Write(string.Concat(Enumerable.Repeat(RespConnection.Form("ECHO", text), Commands)))
            )
            .WaitAsync(Eventually.Patience);
        for (int i = 0; i < Commands; i++)
            Assert.Equal($"$10000\n{text}\n", client.Read());
    }

    [Fact]
    public Task A_subscriber_may_fall_behind_and_is_disconnected_at_the_limit() =>
        FallBehindAsync(() => new(server.Port), server.Process);

    internal static async Task FallBehindAsync(Func<RespConnection> connect, KvsProcess process)
    {
        using RespConnection client = connect(),
            slow = connect();
        string text = new('x', 100_000);
        slow.Ask("SUBSCRIBE", "news");
        for (int i = 0; i < 200; i++)
            Assert.Equal(":1\n", client.Ask("PUBLISH", "news", $"{text}{i}"));
        for (int i = 0; i < 200; i++)
            Assert.EndsWith($"{text}{i}\n", slow.Read());
        for (int i = 0; i < 600; i++)
            Assert.StartsWith(":", client.Ask("PUBLISH", "news", text));
        await Eventually.Async(() => client.Ask("PUBLISH", "news", "") == ":0\n", "the subscriber is gone");
        await process.SaysAsync("which did not read 32 MiB of messages");
    }

    [Fact]
    public void Info_and_the_list_of_clients_have_what_tools_read()
    {
        using var client = new RespConnection(server.Port);
        client.Ask("SELECT", "3");
        client.Ask("MSET", "a", "1", "b", "2");
        client.Ask("EXPIRE", "a", "1000");
        Assert.Matches(@"db3:keys=2,expires=1,avg_ttl=(9\d{5}|1000000)\r", client.Ask("INFO", "keyspace"));
        Assert.All(client.Ask("CLIENT", "LIST").TrimEnd().Split('\n')[1..], line => Assert.Contains(" name=", line));
    }

    private static string[] StringsOf(string reply) =>
        [.. reply.TrimEnd('\n').Split('\n').Where(static line => line[0] is not ('*' or '$'))];
}
