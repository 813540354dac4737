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
