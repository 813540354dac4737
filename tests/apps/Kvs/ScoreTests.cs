using System.Text.RegularExpressions;

namespace Rum.Tests;

/// <summary>By default a score has the fewest digits, and a timestamp has no exponent.</summary>
public sealed class ScoreTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Theory]
    [InlineData("0.1")]
    [InlineData("0.0001")]
    [InlineData("1e-05")]
    [InlineData("-1.1e-07")]
    [InlineData("1798531200123450")]
    [InlineData("-70000000000000000")]
    [InlineData("1798531200123456768")]
    [InlineData("1e+19")]
    [InlineData("1.1e+300")]
    [InlineData("-inf")]
    public void Every_command_returns_it_as_it_was_written(string score)
    {
        using var client = new RespConnection(server.Port);
        string[] commands =
        [
            $"ZADD z INCR {score} 1E+15",
            "ZSCORE z 1E+15",
            "ZMSCORE z none 1E+15",
            "ZINCRBY z 0 1E+15",
            "ZRANK z 1E+15 WITHSCORE",
            "ZRANGE z 0 -1 WITHSCORES",
            "ZSCAN z 0",
            "ZRANDMEMBER z 1 WITHSCORES",
            "ZUNION 1 z WITHSCORES",
            "ZPOPMIN z",
            $"ZINCRBY z {score} 1E+15",
            "ZMPOP 1 z MAX",
        ];
        foreach (string protocol in (string[])["2", "3"])
        {
            client.Ask("HELLO", protocol);
            Assert.All(commands, line =>
                Assert.Matches($@"[\n,]{Regex.Escape(score)}\n$", client.Ask(line.Split(' ')))
            );
        }
    }

    [Theory]
    [InlineData("2"), InlineData("3")]
    public void A_pipeline_gets_the_replies_of_its_commands_sent_one_by_one(string protocol)
    {
        string[] commands =
        [
            "ZINCRBY p 0.00001 a",
            "ZINCRBY p 1e19 b",
            "ZINCRBY p wrong a",
            "ZSCORE p a",
            "ZSCORE p none",
            "ZSCORE text a",
            "ZMSCORE p a none b",
            "ZRANGE p 0 -1 WITHSCORES",
            "ZREM p a b",
            "INCR counter",
            "GET text",
        ];
        var random = new Random(1);
        string[][] lines =
        [
            ["DEL", "p", "counter"],
            ["SET", "text", "1E+15"],
            .. random.GetItems(commands, 2000).Select(static line => line.Split(' ')),
        ];
        using var client = new RespConnection(server.Port);
        client.Ask("HELLO", protocol);
        string[] alone = [.. lines.Select(line => client.Ask(line))];
        client.Write(string.Concat(lines.Select(static line => RespConnection.Form(line))));
        string[] pipelined = [.. lines.Select(_ => client.Read())];
        Assert.Equal(alone[1..], pipelined[1..]);
    }

    [Fact]
    public void A_member_that_looks_like_a_score_is_left_alone()
    {
        using var client = new RespConnection(server.Port);
        client.Ask("ZADD", "names", "1", "1E+15", "2", "2E+15");
        Assert.Equal(
            "*4\n$5\n1E+15\n$1\n1\n$5\n2E+15\n$1\n2\n",
            client.Ask("ZRANGE", "names", "0", "-1", "WITHSCORES")
        );
    }
}
