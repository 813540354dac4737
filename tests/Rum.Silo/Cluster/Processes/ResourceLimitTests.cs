namespace Rum.Cluster.Tests.Processes;

/// <summary>Whichever thread or descriptor is refused, a process goes on or exits with the name of the limit.</summary>
public sealed class ResourceLimitTests
{
    private static int s_user = 5_000_000 + Environment.ProcessId * 128;

    // The limit on threads does not apply to root. It counts all of a user's, also of a pager that is not yet reaped.
    private static string AsOtherUser => $"setpriv --reuid={Interlocked.Increment(ref s_user)} --clear-groups";

    [Fact]
    public async Task The_client_library_names_the_limit()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "running as another user needs root");
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        string program =
            $"env LD_PRELOAD={Path.Combine(AppContext.BaseDirectory, "librum-preload.so")} RUM_RUN_REQUIRE=on "
            + "RUM_FAULT=inline RUM_START_TIMEOUT=60s RUM_MACHINES=/dev/fd/5 true";
        foreach (
            (string option, string limit, int least) in ((string, string, int)[])
                [("nproc", "ulimit -u", 1), ("nofile", "ulimit -n", 6)]
        )
        {
            int count = least;
            while (
                !await RunsAsync($"exec {AsOtherUser} prlimit --{option}={count} {program} 5<{cluster.Machines}", limit)
            )
                Assert.True(++count < 40, $"--{option}={count} is not enough");
            Assert.True(count > least, $"--{option}={least} refused nothing");
        }
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task The_command_line_names_the_limit()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "running as another user needs root");
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        // With fewer threads the runtime does not start.
        int count = 8;
        while (
            !await RunsAsync(
                $"""exec {AsOtherUser} prlimit --nproc={count} "$@" status --silo {cluster.Address(0)}""",
                "ulimit -u"
            )
        )
            Assert.True(++count < 40, $"{count} threads are not enough");
        Assert.True(count > 8, "nothing was refused");
    }

    private static async Task<bool> RunsAsync(string script, string limit)
    {
        using var process = new ShellRum(script);
        int code = await process.ExitAsync();
        Assert.True(code == 0 || (code < 128 && process.Said.Contains(limit)), $"{script}: {code}\n{process.Said}");
        return code == 0;
    }
}
