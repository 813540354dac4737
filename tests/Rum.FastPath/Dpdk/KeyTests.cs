namespace Rum.Dpdk.Tests;

/// <summary>Real silos and programs with keys over DPDK.</summary>
[Trait("plane", "static")]
public sealed class KeyTests
{
    private const string Stress = "tests/Rum.Client/Native/programs/stress.c",
        Rate = "tests/Rum.Silo/Cluster/Programs/rate.c";

    [Theory]
    [InlineData("sealed vhost")]
    [SoakData("sealed af_packet-1500")]
    [InlineData("sealed af_packet-bridged")]
    [InlineData("sealed af_packet-threads")]
    [SoakData("sealed af_xdp")]
    [Trait("kind", "long")]
    public async Task No_update_is_lost(string name)
    {
        Way way = Way.Of(name);
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(way);
        if (way.Bridged && !cluster.TryLose(10, out string why))
            Assert.Skip(why);
        (int code, string output) = await cluster.RunAsync(Stress, "--seconds", $"{Soak.Or(1, 10)}", "--seed", "7");
        Assert.True(code == 0, output);
    }

    [Fact]
    public async Task A_port_answers_no_plain_frame_until_the_council_accepts_them()
    {
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(Way.Of("sealed af_packet-9000"));
        Assert.Equal("a key is needed", await HelloAsync());
        await cluster.CommandAsync("cluster", "security", "accept");
        await cluster.Silo.WaitForErrorAsync("clients without a key are still accepted");
        Assert.Equal("served", await HelloAsync());

        async Task<string> HelloAsync()
        {
            using DpdkClient stranger = cluster.Start(
                "tests/Rum.FastPath/Dpdk/programs/hello.c",
                DpdkCluster.ClientFace
            );
            Assert.True(await stranger.ExitAsync() == 0, stranger.Said);
            return stranger.Said.Trim();
        }
    }

    [Fact]
    public async Task Programs_of_two_tenants_share_an_interface()
    {
        Way way = Way.Of("sealed af_packet-9000");
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(
            way with
            {
                Silo = way.Silo + " -- --ip 10.77.0.1/24",
                Client = way.Client + " -- --ip 10.77.0.2/24",
            }
        );
        cluster.Lease = "60";
        using DpdkClient web = cluster.Start(Rate);
        await web.SaysAsync("filled");
        // Longer than the test: the address is never free for the other tenant.
        web.Say("600000");
        cluster.Tenant = "shop";
        using DpdkClient shop = cluster.Start(Rate);
        shop.Say("200");
        await shop.SaysAsync("wrong 0");
        Assert.False(web.HasExited, web.Said);
    }

    [Fact]
    public async Task Pages_move_between_silos_while_a_program_has_them()
    {
        Way way = Way.Of("sealed vhost");
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(
            way with
            {
                Client = way.Client + " --vdev=net_virtio_user1,path={0}/w.sock,queues=1,queue_size=1024,mrg_rxbuf=1",
            }
        );
        string second = await cluster.AddSiloAsync(way.Silo.Replace("v.sock", "w.sock"));
        cluster.Lease = "60";
        using DpdkClient program = cluster.Start("tests/Rum.FastPath/Dpdk/programs/spread.c");
        await program.SaysAsync("filled");
        await cluster.CommandAsync("silo", "drain", second);
        program.Say("read");
        Assert.True(await program.ExitAsync() == 0, program.Said);
    }
}
