namespace Rum.Tests;

/// <summary>Key and channel patterns are enforced on every path to the data.</summary>
public sealed class AclTests(SharedServer server, SharedSilo silo) : IClassFixture<SharedServer>
{
    [Theory]
    [InlineData("GET @")]
    [InlineData("SET @ v")]
    [InlineData("MGET app:a @")]
    [InlineData("MSET app:m secret @ v")]
    [InlineData("DEL app:none @")]
    [InlineData("RENAME @ app:renamed")]
    [InlineData("COPY app:a @")]
    [InlineData("MOVE @ 0")]
    [InlineData("APPEND @ v")]
    [InlineData("BITOP OR app:bits app:a @")]
    [InlineData("BLPOP app:none @ 0.001")]
    [InlineData("ZUNIONSTORE app:z 2 app:none @")]
    [InlineData("GEORADIUS app:geo 0 0 1 km STORE app:x STORE @")]
    [InlineData("SORT app:none STORE @")]
    [InlineData("XADD @ NOMKSTREAM * a 1")]
    [InlineData("XRANGE @ - +")]
    [InlineData("OBJECT ENCODING @")]
    [InlineData("MEMORY USAGE @")]
    [InlineData("PUBLISH @ text")]
    public void A_command_needs_a_pattern_for_each_of_its_keys(string form)
    {
        using RespConnection user = LogIn("~app:*", "&app:*");
        Assert.DoesNotContain("NOPERM", user.Ask(form.Replace("@", "app:key").Split(' ')));
        string[] command = form.Replace("@", "secret").Split(' ');
        Assert.StartsWith("-NOPERM", user.Ask(command));

        user.Write($"{string.Join(' ', command)}\r\n");
        Assert.StartsWith("-NOPERM", user.Read());

        Assert.Equal("+OK\n", user.Ask("MULTI"));
        Assert.StartsWith("-NOPERM", user.Ask(command));
        Assert.StartsWith("-EXECABORT", user.Ask("EXEC"));

        Assert.Matches(
            "executing the script can't|not allowed from script",
            user.Ask(["EVAL", "return redis.call(unpack(ARGV))", "0", .. command])
        );
    }

    [Fact]
    public void Every_command_on_data_is_refused_to_a_user_without_keys()
    {
        using RespConnection user = LogIn();
        Assert.StartsWith("-NOPERM", user.Ask("PUBLISH", "news", "text"));
        string[] withoutKeys = ["flushall", "flushdb", "swapdb", "bgsave", "save", "commitaof"];
        var table = KeyValue.Commands.Catalog.Build();
        var writes = table.Entries.Where(one => one.Writes && !withoutKeys.Contains(one.Name)).ToArray();
        Assert.True(writes.Length > 80, $"{writes.Length} commands");
        Assert.All(writes, entry =>
        {
            string[] command = [entry.Name, .. Enumerable.Repeat("1", Math.Max(1, Math.Abs(entry.Arity) - 1))];
            Assert.Matches("^-NOPERM|^-ERR (syntax|wrong number)", user.Ask(command));
        });
    }

    [Fact]
    public void Read_and_write_patterns_differ()
    {
        using RespConnection user = LogIn("%R~in:*", "%W~out:*", "&news.*");
        Assert.DoesNotContain(
            "NOPERM",
            user.Ask("GET", "in:a") + user.Ask("SET", "out:a", "1") + user.Ask("COPY", "in:a", "out:b")
        );
        foreach (
            string refused in (string[])
                [
                    "SET in:a 1",
                    "GET out:a",
                    "SET out:a 2 GET",
                    "INCR out:a",
                    "SORT in:a GET out:*",
                    "WATCH other",
                    "SUBSCRIBE news.a other",
                    "PSUBSCRIBE news.a*",
                ]
        )
            Assert.StartsWith("-NOPERM", user.Ask(refused.Split(' ')));
        Assert.Equal(":0\n", user.Ask("EVAL", "return redis.acl_check_cmd('GET', 'out:a') and 1 or 0", "0"));
    }

    [Fact]
    public void A_transaction_is_checked_again_when_it_runs()
    {
        using RespConnection user = LogIn("~app:*"),
            owner = new(server.Port);
        Assert.Equal("+OK\n", owner.Ask("ACL", "SETUSER", "narrow", "on", ">pw", "+@all", "resetkeys"));
        foreach (string queued in (string[])["MULTI", "AUTH narrow pw", "SET app:late v"])
            Assert.StartsWith("+", user.Ask(queued.Split(' ')));
        Assert.Contains("NOPERM", user.Ask("EXEC"));
        Assert.Equal(":0\n", owner.Ask("EXISTS", "app:late"));
    }

    [Fact]
    public void A_wrong_rule_changes_nothing_and_a_deleted_user_loses_its_connections()
    {
        using RespConnection owner = new(server.Port),
            user = new(server.Port);
        Assert.Equal("+OK\n", owner.Ask("ACL", "SETUSER", "brief", "on", ">pw", "+@all", "-shutdown", "~a"));
        foreach (string wrong in (string[])["(~b +get)", "+nosuchcommand", "%X~b", "~a b"])
            Assert.StartsWith("-ERR", owner.Ask("ACL", "SETUSER", "brief", "~b", wrong));
        Assert.Equal("+OK\n", user.Ask("AUTH", "brief", "pw"));
        Assert.StartsWith("-NOPERM", user.Ask("GET", "b"));
        Assert.StartsWith("-NOPERM", user.Ask("SHUTDOWN"));
        Assert.Contains("~a", owner.Ask("ACL", "GETUSER", "brief"));
        Assert.Equal(":1\n", owner.Ask("ACL", "DELUSER", "brief"));
        Assert.StartsWith("-NOPERM", user.Ask("GET", "a"));
    }

    [Fact]
    public async Task A_file_of_redis_is_loaded_saved_and_refused_by_its_line()
    {
        using var directory = new TemporaryDirectory();
        string file = directory.File("users.acl");
        await File.WriteAllTextAsync(
            file,
            """
            user default on nopass sanitize-payload ~* &* +@all
            user app on >pw ~app:* resetchannels +@all
            user keyless on >pw resetchannels +@all
            user bare on >pw +@all
            user wide on >pw ~* +@all
            """
        );
        using KvsProcess process = await silo.ServeAsync("acl", "--acl", file);
        using var client = new RespConnection(process.Port);
        for (int round = 0; round < 2; round++)
        {
            foreach (
                (string name, bool inside, bool outside) in ((string, bool, bool)[])
                    [("app", true, false), ("keyless", false, false), ("bare", false, false), ("wide", true, true)]
            )
            {
                Assert.Equal("+OK\n", client.Ask("AUTH", name, "pw"));
                Assert.Equal(
                    (name, inside, outside),
                    (name, client.Ask("SET", "app:a", "1") == "+OK\n", client.Ask("SET", "b", "1") == "+OK\n")
                );
            }
            // The old file is replaced, and never written to.
            using StreamReader old = File.OpenText(file);
            string before = await File.ReadAllTextAsync(file);
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupWrite);
            Assert.Equal("+OK\n+OK\n", client.Ask("ACL", "SAVE") + client.Ask("ACL", "LOAD"));
            Assert.Equal(before, await old.ReadToEndAsync());
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }

        await File.WriteAllTextAsync(file, "# users\nuser app on (~a +get)\n");
        Assert.Contains("users.acl:2: ", client.Ask("ACL", "LOAD"));
        Assert.Equal("+OK\n", client.Ask("SET", "b", "2"));
        using KvsProcess refused = silo.Start("acl refused", "--acl", file);
        Assert.Equal(2, await refused.ExitAsync());
        Assert.Contains("users.acl:2: ", refused.Errors);
    }

    private RespConnection LogIn(params string[] rules)
    {
        string name = $"{Guid.NewGuid():N}";
        var user = new RespConnection(server.Port);
        Assert.Equal("+OK\n", user.Ask(["ACL", "SETUSER", name, "on", ">pw", "+@all", .. rules]));
        Assert.Equal("+OK\n", user.Ask("AUTH", name, "pw"));
        return user;
    }
}
