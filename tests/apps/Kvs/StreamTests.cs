using System.Globalization;

namespace Rum.Tests;

/// <summary>What the generated comparison cannot show of streams: clock IDs, kills, rights and events.</summary>
public sealed class StreamTests(SharedServer server, SharedSilo silo) : IClassFixture<SharedServer>
{
    [Fact]
    [Trait("kind", "long")]
    public async Task Entries_keep_their_IDs_through_checkpoints_and_kills()
    {
        List<string> ids = [];
        string all = "*0\n";
        // Only the log, the log after a checkpoint, and the log after a start from that checkpoint.
        for (int start = 0; start < 4; start++)
        {
            using KvsProcess killed = await silo.ServeAsync("streams", "--commit", "each");
            using var client = new RespConnection(killed.Port);
            Assert.Equal(all, client.Ask("XRANGE", "results", "-", "+"));
            for (int i = 0; i < 6; i++)
            {
                ids.Add(client.Ask("XADD", "new", "MAXLEN", "9", "*", "number", $"{ids.Count}"));
                if (start == 1 && i == 2)
                    Assert.Equal("+OK\n", client.Ask("SAVE"));
            }
            Assert.Equal(":1\n", client.Ask("COPY", "new", "results", "REPLACE"));
            all = client.Ask("XRANGE", "new", "-", "+");
            Assert.StartsWith($"*{Math.Min(9, ids.Count)}\n", all);
            Assert.All(ids.TakeLast(9), id => Assert.Contains(id, all));
            await killed.KillAsync();
        }
    }

    [Fact]
    public void An_ID_is_the_time_unless_the_stream_is_ahead_of_it()
    {
        using var client = new RespConnection(server.Port);
        long before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        string id = RespValue.Parse(client.Ask("XADD", "clock", "*", "a", "1")).Text;
        long ms = long.Parse(id.Split('-')[0], CultureInfo.InvariantCulture);
        Assert.InRange(ms, before, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        client.Ask("XADD", "clock", "9000000000000-4", "a", "1");
        Assert.Equal("$15\n9000000000000-5\n", client.Ask("XADD", "clock", "*", "a", "1"));
    }

    [Theory]
    [InlineData(1, 110)]
    [InlineData(3000, 11)]
    public void Approximate_trimming_keeps_at_most_a_block_more(int bytes, int most)
    {
        using var client = new RespConnection(server.Port);
        for (int i = 1; i <= 250; i++)
        {
            client.Ask("XADD", $"capped {bytes}", "MAXLEN", "~", "10", "*", "a", new string('v', bytes));
            int length = int.Parse(client.Ask("XLEN", $"capped {bytes}")[1..], CultureInfo.InvariantCulture);
            Assert.InRange(length, Math.Min(i, 10), most);
        }
    }

    [Theory]
    [InlineData("+@all -@write", "-NOPERM", ":0")]
    [InlineData("+@all -@stream", "-NOPERM", "-NOPERM")]
    [InlineData("-@all +@stream", "$-1", ":0")]
    public void Categories_of_rights_cover_them(string rules, string toAppend, string toRead)
    {
        using var client = new RespConnection(server.Port);
        Assert.Equal("+OK\n", client.Ask(["ACL", "SETUSER", rules[7..], "on", ">secret", "~*", .. rules.Split(' ')]));
        Assert.Equal("+OK\n", client.Ask("AUTH", rules[7..], "secret"));
        Assert.StartsWith(toAppend, client.Ask("XADD", "guarded", "NOMKSTREAM", "*", "a", "1"));
        Assert.StartsWith(toRead, client.Ask("XLEN", "guarded"));
    }

    [Fact]
    public void Subscribers_hear_of_entries_and_of_trimming()
    {
        using RespConnection client = new(server.Port),
            subscriber = new(server.Port);
        client.Ask("CONFIG", "SET", "notify-keyspace-events", "Kt");
        subscriber.Ask("SUBSCRIBE", "__keyspace@0__:heard");
        for (int i = 0; i < 2; i++)
            client.Ask("XADD", "heard", "MAXLEN", "1", "*", "a", "1");
        Assert.All(["xadd\n", "xadd\n", "xtrim\n"], name => Assert.EndsWith(name, subscriber.Read()));
        client.Ask("CONFIG", "SET", "notify-keyspace-events", "");
    }

    [Fact]
    public void The_other_commands_are_refused_with_the_way_to_get_them()
    {
        using var client = new RespConnection(server.Port);
        Assert.Matches("^-ERR unknown command 'xread'.* under rum run", client.Ask("xread", "STREAMS", "a", "0"));
        Assert.StartsWith("-ERR unknown command", client.Ask("RUM.XWRITE", "a", "RESTORE", "x"));
    }
}
