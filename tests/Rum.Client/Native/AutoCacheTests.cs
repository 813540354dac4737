namespace Rum.Native.Tests;

public sealed class AutoCacheTests(NativePrograms programs)
{
    [Fact]
    public void The_cache_takes_the_free_memory_and_gives_it_back()
    {
        const string Test = "follows_the_free_memory";
        using var group = new LimitedGroup(128 << 20);
        (int code, string output) = programs.Run(
            [("RUM_MACHINES", programs.Machines), ("RUM_CACHE", "auto"), ("RUM_TRANSPORT", "udp")],
            group.Launcher,
            "cache",
            Test
        );
        Assert.True(code == 0 && output.Contains($"ok {Test}"), $"it ended with {code}:\n{output}");
    }
}
