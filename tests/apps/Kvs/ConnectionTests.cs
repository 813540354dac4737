namespace Rum.Tests;

/// <summary>Clients are served by few threads: whoever holds one up holds up nobody else.</summary>
public sealed class ConnectionTests(SharedServer shared, SharedSilo silo) : IClassFixture<SharedServer>
{
    [Fact]
    public async Task Clients_that_wait_hold_up_nobody()
    {
        // It is stopped in the end.
        using KvsProcess server = await silo.ServeAsync("waiting");
        using var client = new RespConnection(server.Port);
        var waiting = new List<RespConnection>();
        try
        {
            for (int i = 0; i < 100; i++)
            {
                waiting.Add(new RespConnection(server.Port));
                // Both at once: what comes behind a command that waits is carried out after it.
                waiting[i].Send("BLPOP", $"queue{i}", "0");
                waiting[i].Send("PING");
                Assert.Equal("+PONG\n", client.Ask("PING"));
            }
            for (int i = 0; i < waiting.Count; i++)
                Assert.Equal(":1\n", client.Ask("RPUSH", $"queue{i}", $"{i}"));
            for (int i = 0; i < waiting.Count; i++)
            {
                Assert.Equal($"*2\n${$"queue{i}".Length}\nqueue{i}\n${$"{i}".Length}\n{i}\n", waiting[i].Read());
                Assert.Equal("+PONG\n", waiting[i].Read());
            }

            // With some that still wait it ends at once.
            foreach (RespConnection one in waiting)
                one.Send("BLPOP", "nothing", "0");
            Assert.Equal("+PONG\n", client.Ask("PING"));
            Assert.Equal(0, await server.StopAsync());
        }
        finally
        {
            foreach (RespConnection one in waiting)
                one.Dispose();
        }
    }

    [Fact]
    public void Clients_that_read_nothing_hold_up_nobody_and_get_all_later()
    {
        const int count = 400;
        string value = new('v', 100_000);
        using RespConnection client = new(shared.Port),
            lazy = new(shared.Port),
            subscriber = new(shared.Port);
        Assert.Equal("+OK\n", client.Ask("SET", "large", value));

        // Far more than the system keeps for a connection.
        for (int i = 0; i < count; i++)
            lazy.Send("GET", "large");
        for (int i = 0; i < 100; i++)
            Assert.Equal("+PONG\n", client.Ask("PING"));
        for (int i = 0; i < count; i++)
            Assert.True(lazy.Read() == $"${value.Length}\n{value}\n", $"reply {i} is another one");

        // Messages come between replies, each whole.
        subscriber.Ask("SUBSCRIBE", "news");
        for (int i = 0; i < 100; i++)
            Assert.Equal(":1\n", client.Ask("PUBLISH", "news", $"{i}"));
        for (int i = 0; i < 100; i++)
            Assert.Equal($"*3\n$7\nmessage\n$4\nnews\n${$"{i}".Length}\n{i}\n", subscriber.Read());
    }

    [Fact]
    public void Commands_may_come_in_pieces_and_many_at_once()
    {
        using var client = new RespConnection(shared.Port);
        string all = string.Concat(
            Enumerable
                .Range(0, 3000)
                .Select(static i => RespConnection.Form("SET", $"k{i}", new string((char)('a' + (i % 26)), i % 700)))
        );
        var random = new Random(7);
        for (int at = 0; at < all.Length; )
        {
            int length = Math.Min(all.Length - at, random.Next(1, 300_000));
            client.Write(all.Substring(at, length));
            at += length;
        }
        for (int i = 0; i < 3000; i++)
            Assert.Equal("+OK\n", client.Read());
        for (int i = 0; i < 3000; i += 7)
            Assert.Equal($"${i % 700}\n{new string((char)('a' + (i % 26)), i % 700)}\n", client.Ask("GET", $"k{i}"));

        // QUIT's reply comes, then the end.
        client.Write(RespConnection.Form("QUIT") + RespConnection.Form("PING"));
        Assert.Equal("+OK\n", client.Read());
        Assert.Equal("(closed)", client.Read());
    }
}
