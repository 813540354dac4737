namespace Rum.Tests;

/// <summary>What clients get is what Debian's redis-server gives them.</summary>
public sealed class ComparisonTests(ComparisonTests.Servers servers) : IClassFixture<ComparisonTests.Servers>
{
    [Theory]
    [InlineData("strings"), InlineData("keys"), InlineData("collections"), InlineData("server")]
    public async Task Replies_are_those_of_Redis(string table)
    {
        var comparison = new Comparison(servers.Redis.Port, servers.Ours.Port);
        using var text = new StreamReader(typeof(ComparisonTests).Assembly.GetManifestResourceStream(table)!);
        comparison.Run(await text.ReadToEndAsync());
        Assert.True(
            comparison.Differences.Count == 0,
            $"{comparison.Differences.Count} of {comparison.Commands} replies differ:\n"
                + $"{string.Join('\n', comparison.Differences)}"
        );
    }

    // Both tell of the same commands; an expiry comes when the server finds it, so nothing stands behind it.
    [Fact]
    public void Events_of_keys_are_those_of_Redis()
    {
        string[] commands =
        [
            "set ev:a 1",
            "set ev:a 2 nx",
            "get ev:a",
            "incr ev:a",
            "append ev:a x",
            "del ev:a ev:none",
            "mset ev:a 1 ev:b 2",
            "rename ev:a ev:c",
            "expire ev:c 100",
            "persist ev:c",
            "expire ev:c -1",
            "rpush ev:l 1 2 3",
            "lpop ev:l",
            "lmove ev:l ev:m left right",
            "lrem ev:l 0 3",
            "hset ev:h f 1 g 2",
            "hdel ev:h f g",
            "sadd ev:s 1 2",
            "smove ev:s ev:t 1",
            "srem ev:s 2",
            "zadd ev:z 1 a",
            "zincrby ev:z 2 a",
            "zrem ev:z a",
            "copy ev:b ev:d",
            "multi",
            "set ev:x 1",
            "incr ev:x",
            "exec",
            "eval redis.call('incr','ev:x') 0",
            "unlink ev:x",
            "setex ev:y 100 1",
            "getex ev:y",
            "getex ev:y ex 200",
            "getex ev:y pxat 1",
            "psetex ev:y 100000 1",
            "expireat ev:y 1",
            "multi",
            "set ev:y ex",
            "pexpire ev:y 100000",
            "del ev:y",
            "exec",
            "set ev:e 1 px 50",
        ];
        List<string>[] heard =
        [
            [],
            [],
        ];
        foreach (
            (int port, List<string> messages) in ((int, List<string>)[])
                [(servers.Redis.Port, heard[0]), (servers.Ours.Port, heard[1])]
        )
        {
            using RespConnection client = new(port),
                listener = new(port);
            Assert.Equal("+OK\n", client.Ask("CONFIG", "SET", "notify-keyspace-events", "EKA"));
            Assert.Equal(
                "*2\n$22\nnotify-keyspace-events\n$3\nAKE\n",
                client.Ask("CONFIG", "GET", "notify-keyspace-events")
            );
            listener.Ask("PSUBSCRIBE", "__key*__:*");
            foreach (string command in commands)
                client.Ask(command.Split(' '));
            do messages.Add(listener.Read());
            while (!messages[^1].Contains("__:expired", StringComparison.Ordinal) && messages[^1][0] == '*');
            Assert.Equal("+OK\n", client.Ask("CONFIG", "SET", "notify-keyspace-events", ""));
            // A closed connection's pattern would still count for a moment, in the next test.
            listener.Write(RespConnection.Form("PUNSUBSCRIBE"));
            while (listener.Read().Contains("pmessage", StringComparison.Ordinal)) { }
        }
        Assert.Equal(heard[0], heard[1]);
    }

    /// <summary>Both servers, for all tables.</summary>
    public class Servers(SharedSilo silo) : IAsyncLifetime
    {
        private readonly TemporaryDirectory _directory = new();
        private RedisServer? _redis;
        private KvsProcess? _ours;

        internal RedisServer Redis => Started(_redis);

        internal KvsProcess Ours => Started(_ours);

        protected virtual string[] RedisOptions => [];

        public async ValueTask InitializeAsync()
        {
            if (!RedisServer.IsInstalled)
                return;
            _redis = await RedisServer.StartAsync(_directory.Path, RedisOptions);
            _ours = await silo.ServeAsync($"compared {Guid.NewGuid()}");
        }

        public ValueTask DisposeAsync()
        {
            _ours?.Dispose();
            _redis?.Dispose();
            _directory.Dispose();
            GC.SuppressFinalize(this);
            return ValueTask.CompletedTask;
        }

        // Only a test can skip. In a fixture's start, a skip is a failure.
        private static T Started<T>(T? server)
        {
            RedisServer.Require();
            return server!;
        }
    }
}
