namespace Rum.Dpdk.Tests;

/// <summary>A program whose workers share its own port.</summary>
[Trait("plane", "static")]
public sealed class WorkerTests
{
    [Theory]
    [InlineData("sealed vhost", 4)]
    [InlineData("af_packet-1500", 1)]
    public async Task Workers_move_pages_through_the_program_s_port(string way, int workers)
    {
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(Way.Of(way));
        (cluster.Variables["RUM_WORKERS"], cluster.Variables["RUM_CACHE"]) = ($"{workers}", "4M");
        using DpdkClient program = cluster.Start("tests/Rum.FastPath/Dpdk/programs/shared_port.c", "1");
        program.Say($"workers {workers}");
        Assert.True(await program.EndAsync() == 0, program.Said);
        Assert.DoesNotContain("rum:", program.Said);
    }
}
