namespace Rum.Tests;

/// <summary>What isn't RESP, or asks for the absurd, costs its own connection at most.</summary>
public sealed class BadInputTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Fact]
    public void Broken_clients_harm_nobody_else()
    {
        using var good = new RespConnection(server.Port);
        Assert.Equal("+OK\n", good.Ask("SET", "mine", "safe"));
        foreach (
            (string bytes, string reply) in (ReadOnlySpan<(string, string)>)
                [
                    ("*abc\r\n", "-ERR Protocol error: invalid multibulk length\n"),
                    ("*2000000000\r\n", "-ERR Protocol error: invalid multibulk length\n"),
                    ("*1\r\n$-5\r\n", "-ERR Protocol error: invalid bulk length\n"),
                    ("*1\r\n$99999999999999\r\n", "-ERR Protocol error: invalid bulk length\n"),
                    ("*1\r\nPING\r\n", "-ERR Protocol error: expected '$', got 'P'\n"),
                    (
                        "*2\r\n$3\r\nGET\r\n$2\r\nabcdef\r\n",
                        "-ERR Protocol error: a string is longer than its declared length\n"
                    ),
                    ("SET a \"open\r\n", "-ERR Protocol error: unbalanced quotes in request\n"),
                    (new string('x', 100_000), "-ERR Protocol error: too big inline request\n"),
                ]
        )
        {
            using var bad = new RespConnection(server.Port);
            bad.Write(bytes);
            Assert.Equal(reply, bad.Read());
            Assert.Equal("(closed)", bad.Read());
            Assert.Equal("$4\nsafe\n", good.Ask("GET", "mine"));
        }

        // Bytes without any sense, from a seed that the message tells.
        for (int seed = 0; seed < Soak.Or(200, 5000); seed++)
        {
            var random = new Random(seed);
            using var bad = new RespConnection(server.Port);
            try
            {
                bad.Write(string.Concat(Enumerable.Range(0, random.Next(1, 200)).Select(_ => Piece(random))));
            }
            catch (IOException)
            {
                // Closed meanwhile.
            }
            Assert.True(good.Ask("PING") == "+PONG\n", $"seed {seed}");
        }
        Assert.Equal("$4\nsafe\n", good.Ask("GET", "mine"));
    }

    [Fact]
    public void Many_idle_connections_leave_room_for_others()
    {
        var idle = new List<RespConnection>();
        try
        {
            // The server accepts 10,000 clients, as Redis does.
            for (int i = 0; i < Soak.Or(1000, 9900); i++)
                idle.Add(new RespConnection(server.Port));
            using var client = new RespConnection(server.Port);
            Assert.Equal("+OK\n", client.Ask("SET", "a", "1"));
            Assert.Equal("+PONG\n", idle[^1].Ask("PING"));
            Assert.Equal("+PONG\n", idle[0].Ask("PING"));
        }
        finally
        {
            foreach (RespConnection one in idle)
                one.Dispose();
        }
    }

    private static string Piece(Random random) =>
        random.Next(6) switch
        {
            0 => $"*{random.Next(-2, 5)}\r\n",
            1 => $"${random.Next(-2, 20)}\r\n",
            2 => "\r\n",
            3 => ((string[])["GET", "MULTI", "EXEC", "SET", "SUBSCRIBE", "HELLO", "QUIT", "EVAL"])[random.Next(8)],
            4 => new string((char)random.Next(256), random.Next(40)),
            _ => "*1\r\n$4\r\nPING\r\n",
        };
}
