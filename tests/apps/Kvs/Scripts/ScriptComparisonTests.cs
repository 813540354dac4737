using System.Security.Cryptography;
using System.Text;

namespace Rum.Tests;

/// <summary>Scripts get, byte for byte, the replies that Debian's redis-server gives.</summary>
public sealed class ScriptComparisonTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Theory, InlineData("2"), InlineData("3")]
    public async Task Scripts_give_the_replies_of_Redis(string protocol)
    {
        string[] scripts = await File.ReadAllLinesAsync(
            Path.Combine(AppContext.BaseDirectory, "Scripts", "scripts.lua"),
            TestContext.Current.CancellationToken
        );
        await CompareAsync(
            protocol,
            scripts
                .Where(static line => !line.StartsWith("--", StringComparison.Ordinal))
                .Select(static script => (string[])["EVAL", script, "2", "k", "l", "10", "a\0b"])
        );
    }

    [Fact]
    public Task Shebang_flags_and_read_only_scripts_are_those_of_Redis()
    {
        string[] lines =
        [
            "",
            "#!lua\n",
            "#!lua flags=\n",
            "#!lua flags=no-writes\n",
            "#!lua flags=allow-oom,allow-stale flags=no-cluster,allow-cross-slot-keys\r\n",
            "#!lua flags=none\n",
            "#!lua name=a\n",
            "#!lua \"a\n",
            "#!python\n",
            "#!lua ",
        ];
        string[] bodies =
        [
            "return redis.call('GET', 'k')",
            "return redis.call('INCR', 'k')",
            "return redis.pcall('PUBLISH', 'c', 'm')",
            "\nerror('on the next line')",
        ];
        return CompareAsync(
            "2",
            from line in lines
            from body in bodies
            from command in (string[])["EVAL", "EVAL_RO"]
            select (string[])[command, line + body, "0"]
        );
    }

    [Fact]
    public Task Scripts_are_cached_as_in_Redis()
    {
        const string writes = "return redis.call('INCR', KEYS[1])";
        string[][] commands =
        [
            ["SCRIPT", "FLUSH"],
            ["EVALSHA", Sha(writes), "1", "k"],
            ["SCRIPT", "LOAD", writes],
            ["SCRIPT", "LOAD", writes],
            ["EVALSHA", Sha(writes).ToUpperInvariant(), "1", "k"],
            ["EVALSHA_RO", Sha(writes), "1", "k"],
            ["EVAL", "return 7", "0"],
            ["EVALSHA_RO", Sha("return 7"), "0"],
            ["EVAL", "x x", "0"],
            ["SCRIPT", "LOAD", "x x"],
            ["SCRIPT", "LOAD", ""],
            ["SCRIPT", "EXISTS", Sha(writes), Sha("return 7"), Sha("x x"), Sha(""), "short"],
            ["MULTI"],
            ["EVALSHA", Sha(writes), "1", "k"],
            ["SCRIPT", "FLUSH", "ASYNC"],
            ["EVALSHA", Sha(writes), "1", "k"],
            ["EXEC"],
            ["SCRIPT", "EXISTS", Sha(writes), Sha("return 7")],
            ["EVAL", "return 1", "x"],
            ["EVAL", "return 1", "-1"],
            ["EVAL", "return 1", "2", "k"],
            ["EVALSHA", "short", "x"],
            ["EVALSHA", Sha(writes), "x"],
            ["SCRIPT", "KILL"],
            ["SCRIPT", "KILL", "now"],
            ["SCRIPT", "LOAD"],
            ["SCRIPT", "EXISTS"],
            ["SCRIPT", "FLUSH", "later"],
            ["SCRIPT", "DEBUG", "NO"],
            ["SCRIPT", "DEBUG", "maybe"],
            ["SCRIPT", "None"],
        ];
        return CompareAsync("2", commands);
    }

    [Fact]
    public Task A_script_is_refused_what_its_user_is_refused_as_in_Redis() =>
        CompareAsync(
            "2",
            [
                ["ACL", "SETUSER", "app", "on", ">secret", "~app:*", "resetchannels", "+@all", "-incr", "-script"],
                ["AUTH", "app", "secret"],
                ["EVAL", "return redis.call('INCR', 'app:a')", "0"],
                ["EVAL", "return redis.call('GET', 'other')", "0"],
                ["EVAL", "return redis.call('PUBLISH', 'news', 1)", "0"],
                ["EVAL_RO", "return redis.call('GET', 'app:a')", "0"],
                ["EVAL", "return 1", "1", "other"],
                ["SCRIPT", "KILL"],
                ["SCRIPT", "LOAD", "return 1"],
            ]
        );

#pragma warning disable CA5350 // Redis' protocol names scripts by SHA-1.
    private static string Sha(string script) =>
        Convert.ToHexStringLower(SHA1.HashData(Encoding.ASCII.GetBytes(script)));
#pragma warning restore CA5350

    private async Task CompareAsync(string protocol, IEnumerable<string[]> commands)
    {
        using RedisServer redis = await RedisServer.StartAsync(Path.GetTempPath());
        using RespConnection theirs = new(redis.Port),
            ours = new(server.Port);
        Assert.Equal("+OK\n", ours.Ask("FLUSHALL"));
        Assert.Equal(theirs.Ask("HELLO", protocol)[0], ours.Ask("HELLO", protocol)[0]);
        List<string> differences = [];
        foreach (string[] command in commands)
        {
            (string wanted, string got) = (theirs.Ask(command), ours.Ask(command));
            int from = Math.Max(0, wanted.AsSpan().CommonPrefixLength(got) - 40);
            if (wanted != got)
                differences.Add(
                    $"{string.Join(' ', command)}\n  Redis: {Part(wanted, from)}\n  ours:  {Part(got, from)}"
                );
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        static string Part(string reply, int from) => string.Concat(reply.Skip(from).Take(200)).Replace('\n', ' ');
    }
}
