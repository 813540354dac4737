using System.Text;
using System.Text.RegularExpressions;
using Rum.KeyValue.Lookups;

namespace Rum.Tests;

/// <summary>The counters that dashboards show move as those of Redis do.</summary>
public sealed class StatisticsTests(SharedServer server) : IClassFixture<SharedServer>
{
    private const string Keys =
        "SET s 1,SET empty ,HSET h a 1,RPUSH l 1 2 3,SADD e a,SADD f b,ZADD z 1 a,PFADD p a,GEOADD g 13 52 a";

    // Reads that find something, reads that find nothing in a key that exists, and writes.
    private const string Commands =
        "GET s,GET empty,MGET s none empty,GETEX s,GETSET s 2,SET s 1 GET,SET s 1 NX,SET s 1 XX EX 100,GETDEL s,"
        + "INCR s,APPEND s 1,STRLEN empty,GETRANGE s 5 9,GETBIT s 0,BITCOUNT s,BITPOS s 0,BITOP AND d s none,"
        + "EXISTS s none s,TOUCH h none,TTL s,PEXPIRETIME s,TYPE h,DUMP h,COPY s d,DEL s,EXPIRE s 100,LCS s none,"
        + "HGET h a,HGET h b,HMGET h b c,HGETALL h,HLEN h,HEXISTS h b,HSCAN h 0,HSCAN h 0 MATCH b,HSET h b 1,HDEL h b,"
        + "LRANGE l 0 -1,LRANGE l 7 9,LINDEX l 9,LPOS l 1,LLEN l,LPOP l,SORT l,SMEMBERS e,SISMEMBER e b,SRANDMEMBER e,"
        + "SINTER e f,SINTER e e,SUNION e none,SDIFFSTORE d e none,SINTERCARD 2 e f,ZSCORE z a,ZSCORE z b,ZRANK z a,"
        + "ZRANGE z 0 -1 WITHSCORES,ZCOUNT z 5 6,ZCARD z,ZUNION 2 z none,ZINTERSTORE d 2 z z,ZRANGESTORE d z 0 1,"
        + "PFCOUNT p,GEOPOS g b,GEODIST g a a";

    [Theory]
    [InlineData("alone", "2"), InlineData("alone", "3"), InlineData("transaction", "2"), InlineData("script", "2")]
    public async Task Hits_and_misses_are_those_of_Redis(string how, string protocol)
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path);
        using RespConnection theirs = new(redis.Port),
            ours = new(server.Port);
        theirs.Ask("HELLO", protocol);
        ours.Ask("HELLO", protocol);
        List<string> differences = [];
        foreach (string command in Commands.Split(','))
        foreach (string[] keys in (string[][])[Keys.Split(','), []])
        {
            string[] lines = how switch
            {
                "transaction" => ["MULTI", command, "EXEC"],
                "script" => [$"EVAL return(redis.call(unpack(ARGV))) 0 {command}"],
                _ => [command],
            };
            lines = ["DEL s empty h l e f z p g d", .. keys, "CONFIG RESETSTAT", .. lines];
            (string wanted, string got) = (LookupsAfter(theirs, lines), LookupsAfter(ours, lines));
            if (wanted != got)
                differences.Add($"{command} with {keys.Length} keys: {got}, and {wanted} in Redis");
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    [Fact]
    public void A_long_pipeline_is_counted_exactly()
    {
        using var client = new RespConnection(server.Port);
        string[] round = ["GET none", "SET other 1 NX", "HGET long a", "HGET long b", "HGET none a"];
        string[] lines =
        [
            $"HSET long a {new string('$', 5000)}",
            "CONFIG RESETSTAT",
            .. Enumerable.Repeat(round, 1000).SelectMany(static one => one),
        ];
        Assert.Equal("2000 hits, 2000 misses", LookupsAfter(client, lines));
    }

    [Fact]
    public void Replies_may_be_split_anywhere()
    {
        byte[] replies = Encoding.ASCII.GetBytes(
            "*3\r\n$4\r\n:1\r\n\r\n*1\r\n$0\r\n\r\n$-1\r\n-ERR 12\r\n%1\r\n+a\r\n,-1.5\r\n:-2\r\n:12\r\n*-1\r\n"
        );
        for (int size = 1; size <= replies.Length; size++)
        {
            ReplyScanner scanner = default;
            List<ReplySummary> found = [];
            foreach (byte[] chunk in replies.Chunk(size))
            {
                for (ReadOnlySpan<byte> rest = chunk; scanner.TryTake(ref rest, out ReplySummary summary); )
                    found.Add(summary);
            }
            Assert.Equal(
                [new(1, 1, false), new(0, 0, true), new(1, 0, false), default, new(12, 0, false), default],
                found
            );
        }
    }

    [Fact]
    public void The_commands_of_scripts_and_typed_lines_are_counted()
    {
        using var client = new RespConnection(server.Port);
        client.Ask("CONFIG", "RESETSTAT");
        client.Ask("EVAL", "for i = 1, 3 do redis.call('INCR', 'calls') end", "0");
        client.Write("INCR calls\r\n");
        Assert.Equal(":4\n", client.Read());
        Assert.Contains("cmdstat_incr:calls=4,", client.Ask("INFO", "commandstats"));
    }

    private static string LookupsAfter(RespConnection client, string[] lines)
    {
        client.Write(string.Concat(lines.Select(static line => RespConnection.Form(line.Split(' ')))));
        foreach (string line in lines)
            Assert.False(client.Read().StartsWith('-'), $"{line} is refused");
        return Regex
            .Match(client.Ask("INFO", "stats"), @"hits:(\d+)\s+keyspace_misses:(\d+)")
            .Result("$1 hits, $2 misses");
    }
}
