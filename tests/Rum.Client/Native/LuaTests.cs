using Rum.Native.Tests.Applications;

namespace Rum.Native.Tests;

/// <summary>rum-lua (apps/lua) beside Debian's lua5.4.</summary>
public sealed class LuaTests(NativePrograms programs)
{
    [Fact]
    public void Lua_with_remote_memory_answers_as_lua_does() => Assert.Equal("38 compared\n", Run("lua"));

    [Fact]
    public void A_named_segment_outlives_its_script() =>
        Assert.Equal("3000001\tfirst\tlast\n6 refused\n", Run("lua-segments"));

    [Fact]
    public async Task The_script_of_the_manual_works()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "using/programs.md"));
        using ApplicationProcess script = Start(
            page.Split("```lua\n")[1].Split("```")[0].Replace("1 << 30", "1 << 20")
        );
        Assert.Equal((0, "1048576\thello"), (await script.ExitAsync(), script.Output));
    }

    [Fact]
    public void Settings_stand_above_the_variables_of_the_library() =>
        Assert.Equal("remote\nremote\nremote\n2 1\n2 1\n1 1\n", Run("lua-settings"));

    [Fact]
    public async Task A_script_that_is_stopped_in_a_coroutine_leaves_whole_writes_and_ends_as_under_lua()
    {
        using ApplicationProcess writer = Start(
            """
            local state = assert(require("rum").open("stopped", 1 << 20))
            local a, b = ("a"):rep(#state), ("b"):rep(#state)
            state:write(1, a)
            print("writes")
            coroutine.wrap(function() while true do state:write(1, b) state:write(1, a) end end)()
            """
        );
        await writer.SaysAsync("writes");
        Assert.Equal(128 + 15, await writer.StopAsync());
        using ApplicationProcess reader = Start(
            """
            local state
            repeat state = require("rum").open("stopped") until state
            local all = state:read(1, #state)
            print(all == ("a"):rep(#state) or all == ("b"):rep(#state))
            """
        );
        await reader.ExitAsync();
        Assert.Equal("true", reader.Output);
    }

    [Fact]
    public async Task A_standby_goes_on_with_the_state_of_a_script_that_was_stalled_and_that_one_ends()
    {
        const string Script = """
            local state = assert(require("rum").open("runs", 1))
            state:write(1, string.char(state:read(1, 1):byte() + 1))
            assert(state:flush())
            print("run " .. state:read(1, 1):byte())
            io.read()
            """;
        using ApplicationProcess first = Start(Script, "--name", "counter");
        await first.SaysAsync("run 1");
        using (first.Stall())
        {
            using ApplicationProcess second = Start(Script, "--name", "counter", "--standby");
            await second.SaysAsync("run 2");
        }
        Assert.Equal(1, await first.ExitAsync());
        Assert.StartsWith("rum-lua: the session's lease expired", first.Log[^1]);
    }

    [Fact]
    public async Task A_script_with_a_name_does_not_run_without_silos()
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.File("silent.csv"), $"127.0.0.1:{Ports.Free()}\n");
        using var alone = new ApplicationProcess(
            [
                programs.CompileLua(),
                "--name",
                "alone",
                "--machines",
                directory.File("silent.csv"),
                "-e",
                "print('ran')",
            ],
            ("RUM_START_TIMEOUT", "100ms")
        );
        Assert.Equal((3, ""), (await alone.ExitAsync(), alone.Output));
    }

    private ApplicationProcess Start(string script, params string[] settings) =>
        new(
            [programs.CompileLua(), "--machines", programs.Machines, .. settings, "-e", script],
            ("RUM_START_TIMEOUT", "60s")
        );

    private string Run(string script) => programs.RunScript(script, programs.CompileLua()).Output;
}
