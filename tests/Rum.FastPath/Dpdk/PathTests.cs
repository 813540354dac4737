namespace Rum.Dpdk.Tests;

/// <summary>Paths that fail, narrow or lead through a router, with real silos and programs.</summary>
[Trait("plane", "static")]
public sealed class PathTests
{
    private const string Rate = "tests/Rum.Silo/Cluster/Programs/rate.c",
        Demo = "apps/samples/demo/demo.c",
        SiloPort = DpdkCluster.SiloFace + "m",
        ClientPort = DpdkCluster.ClientFace + "m";

    private static readonly Way Bridged = Way.Of("sealed af_packet-bridged");

    [Fact]
    public async Task Pages_go_over_UDP_while_the_link_is_down_and_the_cluster_reports_it()
    {
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(Bridged);
        (cluster.Fallback, cluster.Lease) = ("on", "60");
        using DpdkClient program = cluster.Start(Rate);
        await program.SaysAsync("filled");

        cluster.Ip($"link set {SiloPort} down");
        program.Say("100");
        await program.SaysAsync("Its pages go over UDP");
        await program.SaysAsync("wrong 0");
        await cluster.Silo.WaitForErrorAsync("the link of DPDK port net_af_packet0 is down");
        // The program tells the silo with its next probe.
        string status = "";
        await Eventually.Async(
            async () => (status = await cluster.CommandAsync("status", "--json")).Contains("\"dpdk_fallbacks\": 1"),
            "the silo reports the program"
        );
        Assert.Contains("\"dpdk_links_down\": 1", status);

        cluster.Ip($"link set {SiloPort} up");
        await program.SaysAsync("go over DPDK again");
        long before = PacketsTo(cluster, DpdkCluster.ClientFace);
        program.Say("200");
        Assert.True(await program.EndAsync() == 0, program.Said);
        Assert.DoesNotMatch("wrong [1-9]", program.Said);
        Assert.True(PacketsTo(cluster, DpdkCluster.ClientFace) > before + 20, "No pages came over DPDK.");
    }

    [Fact]
    public async Task Mandatory_DPDK_passes_a_switch_that_narrows_and_a_dead_path_fails_the_start()
    {
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(Bridged);
        cluster.Lease = "60";
        using (DpdkClient program = cluster.Start(Rate))
        {
            await program.SaysAsync("filled");
            cluster.Ip($"link set {ClientPort} mtu 1500");
            program.Say("100");
            await program.SaysAsync("wrong 0");
        }

        cluster.Ip($"link set {SiloPort} nomaster");
        cluster.StartTimeout = "1s";
        (int code, string output) = await cluster.RunAsync(Demo, "1");
        Assert.True(code == 2, output);
        Assert.Matches("is unreachable over DPDK: .* does not answer.*RUM_DPDK_FALLBACK=off", output);
    }

    [Fact]
    public async Task Pages_cross_a_router_that_knows_the_ends_by_ARP_alone()
    {
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(
            Bridged with
            {
                Silo = Bridged.Silo + " -- --ip 10.77.1.2/24 --gateway 10.77.1.1",
                Client = Bridged.Client + " -- --ip 10.77.2.2/24 --gateway 10.77.2.1",
            }
        );
        foreach ((string port, int network) in ((string, int)[])[(SiloPort, 1), (ClientPort, 2)])
        {
            cluster.Ip($"link set {port} nomaster");
            cluster.Ip($"address add 10.77.{network}.1/24 dev {port}");
            // The ends' own interfaces must not forward: they see the packets too.
            Assert.True(cluster.TryRun($"sysctl -w net.ipv4.conf.{port}.forwarding=1", out string said), said);
        }
        (int code, string output) = await cluster.RunAsync(Demo, "12");
        Assert.True(code == 0, output);
        Assert.Contains($"result {12 << 20} 0\n", output);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silos_copy_pages_over_DPDK_or_else_over_UDP(bool connected)
    {
        const string Second = "rums1";
        const int Pages = 8192;
        Assert.SkipWhen(!connected && !Soak.Runs, "Takes long: RUM_SOAK=1.");
        Way way = Bridged with { Silo = Bridged.Silo + " -- --vlan 7", Client = Bridged.Client + " -- --vlan 7" };
        await using DpdkCluster cluster = await DpdkCluster.StartAsync(way);
        cluster.Ip($"link add {Second} mtu 9000 type veth peer name {Second}m mtu 9000");
        cluster.Ip($"link set {Second}m master {DpdkCluster.SiloFace}b up");
        cluster.Ip($"link set {Second} up");
        string second = await cluster.AddSiloAsync(way.Silo.Replace("{0}", Second));
        cluster.Lease = "60";
        using DpdkClient program = cluster.Start("tests/Rum.FastPath/Dpdk/programs/spread.c");
        await program.SaysAsync("filled");

        if (!connected)
            cluster.Ip($"link set {Second}m nomaster");
        long before = PacketsTo(cluster, DpdkCluster.SiloFace);
        await cluster.CommandAsync("silo", "drain", second);
        // The second silo has about half of the pages, and a packet carries two.
        Assert.Equal(connected, PacketsTo(cluster, DpdkCluster.SiloFace) - before > Pages / 16);
        program.Say("read");
        Assert.True(await program.ExitAsync() == 0, program.Said);
    }

    private static long PacketsTo(DpdkCluster cluster, string face)
    {
        Assert.True(cluster.TryRun($"ip -json -stats link show {face}", out string said), said);
        using var json = System.Text.Json.JsonDocument.Parse(said[said.IndexOf('[')..]);
        return json.RootElement[0].GetProperty("stats64").GetProperty("rx").GetProperty("packets").GetInt64();
    }
}
