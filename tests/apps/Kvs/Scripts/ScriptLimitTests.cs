using System.Text;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Scripts;

namespace Rum.Tests;

/// <summary>No script ends the process or holds it for ever.</summary>
public sealed class ScriptLimitTests(SharedServer server) : IClassFixture<SharedServer>
{
    public static TheoryData<string> Endless =>
        [
            "while true do end",
            "while true do pcall(function() while true do end end) end",
            "coroutine.wrap(function() while true do local t = {} end end)()",
            "xpcall(error, function() while true do end end)",
            "string.rep('a', 10000):find(string.rep('.-', 20) .. 'b')",
            "while true do redis.sha1hex('') end",
        ];

    [Theory]
    [InlineData("local parent = {} parent[1] = {parent} return parent", "stack limit")]
    [InlineData("local t = {} t[1] = t t[2] = t return t", "stack limit")]
    [InlineData("local t = {map = {}} t.map.a = t return t", "stack limit")]
    [InlineData("local t = {set = {}} t.set[t] = true return t", "stack limit")]
    [InlineData("local t = {} for i = 1, 200000 do t = {t} end return t", "stack limit")]
    [InlineData(@"cmsgpack.unpack(string.rep('\145', 900000))", "nested too deeply")]
    [InlineData("local j, t = cjson.new(), {} t[1] = t j.encode_max_depth(2^30) j.encode(t)", "excessive nesting")]
    [InlineData("local j = cjson.new() j.decode_max_depth(2^30) j.decode(string.rep('[', 1e6))", "too many nested")]
    [InlineData("string.rep('a', 1e6):find(string.rep('a?', 1e6))", "pattern too complex")]
    [InlineData("error({})", "unknown error")]
    [InlineData("error(setmetatable({}, {__index = error, __newindex = error}))", "unknown error")]
    [InlineData("local s = 'a' for i = 1, 22 do s = s .. s end for i = 1, 9 do s = s .. s .. s .. s end", "memory")]
    [InlineData("local s = 'a' for i = 1, 13 do s = s .. s .. s .. s end pcall(cjson.encode, s)", "memory")]
    public void A_script_beyond_a_limit_gets_an_error_and_the_server_goes_on(string script, string error)
    {
        using var client = new RespConnection(server.Port);
        Assert.Matches($"(?i)^-ERR .*{error}", client.Ask("EVAL", script, "0"));
        Assert.Equal(":7\n", client.Ask("EVAL", "return 7", "0"));
    }

    [Theory]
    [InlineData("local t = {7} t.parent = t return t")]
    [InlineData("local t = {7} for i = 1, 900 do t = {t} end return t")]
    [InlineData("return #string.rep('a', 200000):match(string.rep('a?', 200000)) - 199993")]
    [InlineData(
        "local function f(n) return n > 0 and ('a'):gsub('a', function() f(n - 1) end) and 7 end return f(190)"
    )]
    public void Nesting_within_the_limits_is_carried_out(string script)
    {
        using var client = new RespConnection(server.Port);
        Assert.EndsWith(":7\n", client.Ask("EVAL", script, "0"));
    }

    [Theory, MemberData(nameof(Endless))]
    public async Task Another_client_kills_an_endless_script(string script)
    {
        using RespConnection client = new(server.Port),
            other = new(server.Port);
        // Loaded first, because a kill would also stop the compiler.
        string sha = client.Ask("SCRIPT", "LOAD", script).Split('\n')[1];
        client.Send("EVALSHA", sha, "0");
        await Eventually.Async(() => other.Ask("SCRIPT", "KILL") == "+OK\n", "the script is killed");
        Assert.StartsWith("-ERR Script killed by user", client.Read());
        Assert.Equal(":7\n", client.Ask("EVAL", "return 7", "0"));
    }

    [Theory, MemberData(nameof(Endless))]
    public void An_endless_script_stops_at_the_time_limit(string source)
    {
        using var interpreter = new LuaInterpreter(TimeSpan.FromMilliseconds(30));
        Assert.StartsWith("-ERR the script exceeded its time limit", Run(interpreter, source, static () => { }));
    }

    [Fact]
    public void A_script_that_has_written_is_not_killed_and_a_killed_one_does_not_write()
    {
        using var interpreter = new LuaInterpreter(TimeSpan.FromHours(1));
        const string source = "redis.call('SET') return 7";
        Assert.Equal(":7\r\n", Run(interpreter, source, () =>
            {
                Assert.True(interpreter.TryBeginWrite());
                Assert.StartsWith("UNKILLABLE", interpreter.Kill());
            }));
        Assert.StartsWith("-ERR Script killed", Run(interpreter, source, () =>
            {
                Assert.Null(interpreter.Kill());
                Assert.False(interpreter.TryBeginWrite());
            }));
        Assert.Throws<IOException>(() => Run(interpreter, source, static () => throw new IOException()));
        Assert.Equal(":7\r\n", Run(interpreter, source, static () => { }));
    }

    [Fact]
    public void The_cache_evicts_the_oldest_evaluated_scripts_and_no_loaded_one()
    {
        var cache = new ScriptCache(35_000);
        Script[] scripts =
        [
            .. Enumerable.Range(0, 9).Select(static i => Script.Parse(new byte[10_000], $"{i}", out _)!),
        ];
        Assert.Equal([true, true, true, false], scripts[..4].Select(cache.TryLoad));
        Array.ForEach(scripts[4..], cache.Remember);
        Assert.Equal("012678", string.Concat(scripts.Select(one => cache.Find(one.Sha)?.Sha)));
    }

    private static string Run(LuaInterpreter interpreter, string source, Action onRequest)
    {
        var reply = new ReplyWriter();
        var command = new CommandFrame(Encoding.ASCII.GetBytes(RespConnection.Form("EVAL", source, "0")), 3);
        interpreter.Run(
            Script.Parse(command[1], new string('0', Script.ShaDigits), out _)!,
            new ScriptInput(command, 0),
            (_, _, _) =>
            {
                onRequest();
                return "+OK\r\n"u8;
            },
            reply
        );
        return Encoding.ASCII.GetString(reply.Written);
    }
}
