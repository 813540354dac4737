namespace Rum.Tests;

/// <summary>Hash fields that expire.</summary>
[Collection("session of the test process")]
public sealed class FieldExpiryTests(SharedSilo silo, SharedServer server) : IClassFixture<SharedServer>
{
    private const string Late = "4000000000000";

    [Fact]
    public void As_in_Redis_members_of_sorted_sets_cannot_expire()
    {
        using var client = new RespConnection(server.Port);
        foreach (string command in (string[])["ZEXPIRE", "ZPEXPIRE", "ZEXPIREAT", "ZPEXPIREAT"])
            Assert.StartsWith("-ERR unknown command", client.Ask(command, "scores", Late, "MEMBERS", "1", "ann"));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task A_start_after_an_earlier_expiry_has_what_was_acknowledged(bool checkpoints)
    {
        string name = $"fields {checkpoints}";
        string[] keys = ["extended", "persisted", "counted", "taken", "joined"];
        await using (HostedServer first = await HostedServer.StartAsync(silo, name, 32 << 20))
        {
            using var client = new RespConnection(first.Port);
            // Under load the fields may expire before the last command.
            for (int ms = 500; !TryWrite(client, ms); ms *= 2) { }
            await Eventually.Async(() => client.Ask("HGET", "joined", "f") == "$-1\n", "the first expiry has passed");
        }
        await using HostedServer second = await HostedServer.StartAsync(silo, name, 32 << 20);
        using var after = new RespConnection(second.Port);
        Assert.Equal($"*1\n:{Late}\n", after.Ask("HPEXPIRETIME", "extended", "FIELDS", "1", "f"));
        Assert.Equal("*1\n:-1\n", after.Ask("HPEXPIRETIME", "persisted", "FIELDS", "1", "f"));
        Assert.Equal(
            ["$1\n7\n", "$1\n7\n", "$-1\n", "$-1\n", "$-1\n"],
            keys.Select(key => after.Ask("HGET", key, "f"))
        );
        Assert.Equal($":{Late}\n:{Late}\n", after.Ask("PEXPIRETIME", "extended") + after.Ask("PEXPIRETIME", "joined"));
        Assert.True(second.Store.HasFieldExpiries);

        bool TryWrite(RespConnection client, int ms)
        {
            foreach (string key in keys)
            {
                client.Ask("HSET", key, "f", "7");
                client.Ask("PEXPIREAT", key, Late);
                client.Ask("HPEXPIRE", key, $"{ms}", "FIELDS", "1", "f");
            }
            if (checkpoints)
                Assert.Equal("+OK\n", client.Ask("SAVE"));
            client.Ask("HDEL", "joined", "other");
            client.Ask("HSET", "joined", "other", "1");
            return client.Ask("HPEXPIREAT", "extended", Late, "GT", "FIELDS", "1", "f")
                    + client.Ask("HPERSIST", "persisted", "FIELDS", "1", "f")
                    + client.Ask("HINCRBY", "counted", "f", "1")
                    + client.Ask("HSETNX", "taken", "f", "other")
                == "*1\n:1\n*1\n:1\n:8\n:0\n";
        }
    }

    // The fields are one without an expiry, one that expires at 3,000,000,000 s, and one that is missing.
    [Theory]
    [InlineData("HEXPIREAT @ 3500000000", "1 1 -2", "3500000000 3500000000 -2")]
    [InlineData("HEXPIREAT @ 3500000000 NX", "1 0 -2", "3500000000 3000000000 -2")]
    [InlineData("HEXPIREAT @ 3500000000 XX", "0 1 -2", "-1 3500000000 -2")]
    [InlineData("HPEXPIREAT @ 3500000000000 gt", "0 1 -2", "-1 3500000000 -2")]
    [InlineData("HEXPIREAT @ 3500000000 LT", "1 0 -2", "3500000000 3000000000 -2")]
    [InlineData("HEXPIRE @ 0 GT", "0 0 -2", "-1 3000000000 -2")]
    [InlineData("HPEXPIRE @ 0", "2 2 -2", "-2 -2 -2")]
    [InlineData("HPERSIST @", "-1 1 -2", "-1 -1 -2")]
    public void Conditions_hold_alone_and_in_a_transaction(string form, string replies, string expiries)
    {
        using var client = new RespConnection(server.Port);
        string[] fields = ["FIELDS", "3", "lasting", "expiring", "missing"],
            command = [.. form.Replace("@", "hash").Split(' '), .. fields];
        foreach (
            string[][] commands in (string[][][])
                [
                    [command],
                    [
                        ["MULTI"],
                        command,
                        ["EXEC"],
                    ],
                ]
        )
        {
            client.Ask("HSET", "hash", "lasting", "1", "expiring", "2");
            client.Ask("HEXPIREAT", "hash", "3000000000", "FIELDS", "1", "expiring");
            Assert.EndsWith(Integers(replies), client.AskAll(commands).Last());
            Assert.Equal(Integers(expiries), client.Ask(["HEXPIRETIME", "hash", .. fields]));
        }
    }

    [Theory]
    [InlineData("HEXPIRE hash soon FIELDS 1 f", "-ERR"), InlineData("HEXPIRE hash -1 FIELDS 1 f", "-ERR")]
    [InlineData("HEXPIRE hash 1 FIELDS 2 f", "-The `numFields`"), InlineData("HPERSIST hash FIELD 1 f", "-Mandatory")]
    [InlineData("HEXPIRE text 1 FIELDS 1 f", "-WRONGTYPE"), InlineData("HSETNX text f v", "-WRONGTYPE")]
    public void A_wrong_command_is_refused(string command, string error)
    {
        using var client = new RespConnection(server.Port);
        client.Ask("SET", "text", "v");
        Assert.StartsWith(error, client.Ask(command.Split(' ')));
    }

    [Theory]
    [InlineData("RENAME original copy", "0", "copy"), InlineData("COPY original copy REPLACE", "0", "copy")]
    [InlineData("MOVE original 1", "1", "original")]
    public void A_copy_keeps_the_expiries_of_its_fields(string command, string database, string key)
    {
        using var client = new RespConnection(server.Port);
        client.Ask("HSET", "original", "lasting", "1", "expiring", "2");
        client.Ask("HPEXPIREAT", "original", Late, "FIELDS", "1", "expiring");
        client.Ask(command.Split(' '));
        client.Ask("SELECT", database);
        Assert.Equal($"*2\n:-1\n:{Late}\n", client.Ask("HPEXPIRETIME", key, "FIELDS", "2", "lasting", "expiring"));
    }

    private static string Integers(string numbers) => $"*3\n:{numbers.Replace(" ", "\n:")}\n";
}
