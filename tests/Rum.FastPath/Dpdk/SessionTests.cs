namespace Rum.Dpdk.Tests;

/// <summary>
/// A process that connects again and again, from threads that come and go: DPDK keeps nothing for those that have
/// ended.
/// </summary>
public sealed class SessionTests
{
    [Fact]
    public async Task Sessions_from_threads_that_come_and_go_find_all_of_the_port_s_buffers()
    {
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(Way.Of("vhost"));
        (int code, string output) = await cluster.RunAsync("tests/Rum.FastPath/Dpdk/programs/sessions.c", "16");
        Assert.True(code == 0, output);
    }
}
