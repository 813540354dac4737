namespace Rum.Tests;

/// <summary>What scripts are promised in addition to their replies (<see cref="ScriptComparisonTests"/>).</summary>
public sealed class ScriptTests(SharedServer server, SharedSilo silo) : IClassFixture<SharedServer>
{
    // It takes a while between reading and writing.
    private const string Increment = """
        local count = tonumber(redis.call('GET', KEYS[1]))
        for i = 1, 20 do redis.call('PING') end
        redis.call('SET', KEYS[1], count + 1)
        """;

    [Fact]
    public async Task Nobody_writes_between_the_commands_of_a_script()
    {
        const int rounds = 500;
        using var client = new RespConnection(server.Port);
        Assert.Equal("+OK\n", client.Ask("SET", "count", "0"));
        string[][] ways =
        [
            ["EVAL", Increment, "1", "count"],
            ["EVAL", Increment, "1", "count"],
            ["INCR", "count"],
            ["INCR", "count"],
        ];
        await Task.WhenAll(
            ways.Select(command =>
                Task.Factory.StartNew(
                    () =>
                    {
                        using var other = new RespConnection(server.Port);
                        for (int i = 0; i < rounds; i++)
                            Assert.Matches("^[$:]", other.Ask(command));
                    },
                    TaskCreationOptions.LongRunning
                )
            )
        );
        Assert.Equal($":{ways.Length * rounds}\n", client.Ask("INCRBY", "count", "0"));
    }

    [Fact]
    public void A_client_that_waits_holds_no_script_up()
    {
        using RespConnection worker = new(server.Port),
            client = new(server.Port);
        // The first reply is sent when the second command is the next thing to do.
        worker.Write(RespConnection.Form("PING") + RespConnection.Form("BZPOPMIN", "jobs", "0"));
        Assert.Equal("+PONG\n", worker.Read());
        Assert.Equal(":1\n", client.Ask("EVAL", "return redis.call('ZADD', 'jobs', 1, 'job')", "0"));
        Assert.Equal("*3\n$4\njobs\n$3\njob\n$1\n1\n", worker.Read());
    }

    [Theory]
    [InlineData("'BLPOP', KEYS[1], 0", "RPUSH", "*2\n$6\npopped\n$1\n1\n")]
    [InlineData("'BRPOP', KEYS[1], 0", "RPUSH", "*2\n$6\npopped\n$1\n1\n")]
    [InlineData("'BRPOPLPUSH', KEYS[1], KEYS[2], 0", "RPUSH", "$1\n1\n")]
    [InlineData("'BLMOVE', KEYS[1], KEYS[2], 'LEFT', 'LEFT', 0", "RPUSH", "$1\n1\n")]
    [InlineData("'BZPOPMIN', KEYS[1], 0", "ZADD", "*3\n$6\npopped\n$1\n1\n$1\n2\n")]
    [InlineData("'BZPOPMAX', KEYS[1], 0", "ZADD", "*3\n$6\npopped\n$1\n1\n$1\n2\n")]
    public void A_blocking_command_in_a_script_returns_at_once(string call, string add, string popped)
    {
        using var client = new RespConnection(server.Port);
        string[] script = ["EVAL", $"return redis.call({call})", "2", "popped", "moved"];
        Assert.Equal(":1\n", client.Ask(add == "ZADD" ? [add, "popped", "2", "1"] : [add, "popped", "1"]));
        Assert.Equal(popped, client.Ask(script));
        Assert.Equal("$-1\n", client.Ask(script));
    }

    [Fact]
    public void A_script_has_the_rights_of_its_client()
    {
        using RespConnection owner = new(server.Port),
            reader = new(server.Port),
            stranger = new(server.Port);
        Assert.Equal("+OK\n", owner.Ask("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@read", "+eval"));
        Assert.Equal("+OK\n", owner.Ask("ACL", "SETUSER", "stranger", "on", ">secret", "~*", "+@read"));
        Assert.Equal("+OK\n", reader.Ask("AUTH", "reader", "secret"));
        Assert.Equal("+OK\n", stranger.Ask("AUTH", "stranger", "secret"));
        Assert.Equal(":1\n", owner.Ask("EVAL", "return redis.call('INCR', 'owned')", "0"));
        Assert.StartsWith("-NOPERM", stranger.Ask("EVAL", "return 1", "0"));
        foreach (string call in (string[])["'INCR', 'owned'", "'RENAME', 'owned', 'taken'", "'FLUSHALL'"])
            Assert.StartsWith("-ERR The user executing", reader.Ask("EVAL", $"return redis.call({call})", "0"));
        Assert.Equal(
            "*2\n:1\n$-1\n",
            reader.Ask("EVAL", "return { redis.acl_check_cmd('GET', 'k'), redis.acl_check_cmd('DEL', 'k') }", "0")
        );
        Assert.Equal("$1\n1\n", reader.Ask("EVAL", "return redis.call('GET', 'owned')", "0"));
        Assert.Equal(":2\n", owner.Ask("EVAL", "return redis.call('INCR', 'owned')", "0"));
    }

    [Fact]
    public async Task Without_room_a_script_may_read_and_delete_but_not_begin_to_add()
    {
        using var client = new RespConnection(server.Port);
        // The limit is one of live data, so it stays reached only while some key is left.
        Assert.Equal("+OK\n", client.Ask("MSET", "kept", "1", "never deleted", "1"));
        Assert.Equal("+OK\n", client.Ask("CONFIG", "SET", "maxmemory", "1"));
        await Eventually.Async(() => client.Ask("SET", "kept", "1")[0] == '-', "writes are refused");
        string[] replies =
        [
            client.Ask("EVAL", "return redis.call('INCR', 'kept')", "0")[..4],
            client.Ask("EVAL", "return redis.call('GET', 'kept')", "0"),
            client.Ask("EVAL", "redis.call('DEL', 'kept') return redis.call('INCRBY', 'kept', 5)", "0"),
            client.Ask("EVAL", "#!lua\nreturn 1", "0")[..4],
            client.Ask("EVAL", "#!lua flags=no-writes\nreturn 1", "0"),
            client.Ask("EVAL", "#!lua flags=allow-oom\nreturn redis.call('INCR', 'kept')", "0"),
        ];
        Assert.Equal("+OK\n", client.Ask("CONFIG", "SET", "maxmemory", "0"));
        await Eventually.Async(() => client.Ask("SET", "kept", "1")[0] == '+', "writes are taken");
        Assert.Equal(["-OOM", "$1\n1\n", ":5\n", "-OOM", ":1\n", ":6\n"], replies);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task What_a_script_flushed_stays_away_after_a_kill()
    {
        using (KvsProcess first = await silo.ServeAsync("flushed by script", "--commit", "each"))
        {
            using var client = new RespConnection(first.Port);
            Assert.Equal("+OK\n", client.Ask("SET", "old", "1"));
            Assert.Equal("+OK\n", client.Ask("SAVE"));
            Assert.Equal(":1\n", client.Ask("EVAL", "redis.call('FLUSHALL') return redis.call('INCR', 'new')", "0"));
            await first.KillAsync();
        }
        using KvsProcess second = await silo.ServeAsync("flushed by script");
        using var after = new RespConnection(second.Port);
        Assert.Equal("*1\n$3\nnew\n", after.Ask("KEYS", "*"));
    }
}
