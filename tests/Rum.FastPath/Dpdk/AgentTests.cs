namespace Rum.Dpdk.Tests;

/// <summary>Real programs that share a port through <c>rum agent</c>, or through a silo in that role.</summary>
public sealed class AgentTests : IDisposable
{
    private const string Program = "tests/Rum.FastPath/Dpdk/programs/shared_port.c";

    private readonly TemporaryDirectory _directory = new();

    private string Socket => _directory.File("agent.sock");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Programs_of_two_tenants_outlive_each_other_and_the_agent()
    {
        await using DpdkCluster cluster = await StartAsync(Way.Of("sealed af_packet-9000"));
        using RumProcess first = await StartAgentAsync(cluster);
        cluster.Variables["RUM_WORKERS"] = "2";
        using DpdkClient web = cluster.Start(Program, "1");
        (cluster.Tenant, cluster.Variables["RUM_WORKERS"]) = ("shop", "0");
        using DpdkClient shop = cluster.Start(Program, "2");
        await GoOverAsync("agent", "shared", web, shop);
        // Each has a connection for its faults and one for its files, and each worker has one.
        await first.WaitForErrorAsync("connections: 6 open");
        Assert.DoesNotContain("librte_", File.ReadAllText($"/proc/{web.Id}/maps"));

        shop.Say("udp never");
        await shop.KillAsync();
        await Eventually.Async(
            () => File.ReadLines($"/proc/{first.Id}/maps").Count(static line => line.Contains("rum-rings")) == 4,
            "the agent has unmapped the rings of the killed program"
        );

        web.Say("udp fell-back");
        await first.KillAsync();
        await web.SaysAsync("fell-back");
        await web.SaysAsync("no agent is running");

        using RumProcess second = await StartAgentAsync(cluster);
        await GoOverAsync("agent", "returned", web);
        Assert.True(await web.EndAsync() == 0, web.Said);
        Assert.Equal(0, await second.StopAsync());
        Assert.False(File.Exists(Socket));
    }

    [Fact]
    public async Task Programs_without_keys_share_a_port_on_which_a_page_takes_three_packets()
    {
        await using DpdkCluster cluster = await StartAsync(Way.Of("af_packet-1500"));
        using RumProcess agent = await StartAgentAsync(cluster);
        using DpdkClient one = cluster.Start(Program, "1");
        (cluster.Variables["RUM_PAGERS"], cluster.Variables["RUM_CACHE"]) = ("2", "8M");
        using DpdkClient other = cluster.Start(Program, "2");
        await GoOverAsync("agent", "shared", one, other);
        // Each pager has a connection, and so have each program's files.
        await agent.WaitForErrorAsync("connections: 5 open");
    }

    [Fact]
    public async Task A_silo_shares_its_port_for_pages_of_its_own_and_of_another_silo()
    {
        Way way = Way.Of("sealed af_packet-9000");
        await using DpdkCluster cluster = await StartAsync(way);
        await cluster.AddSiloAsync(way.Client.Replace("{0}", DpdkCluster.ClientFace), "--agent", Socket);
        cluster.Variables["RUM_COPIES"] = "2";
        using DpdkClient program = cluster.Start(Program, "1");
        await GoOverAsync("agent", "shared", program);
    }

    [Fact]
    public async Task Wrong_settings_are_refused_with_their_cause()
    {
        (int exit, _, string errors) = await RumProcess.RunAsync("agent", "--socket", "here", "--dpdk", "-- --mtu 1");
        Assert.Equal(2, exit);
        Assert.Contains("absolute path", errors);
        Assert.Contains("--mtu '1' is invalid", errors);
        (exit, _, errors) = await RumProcess.RunAsync("silo", "run", "--dev", "--agent", Socket);
        Assert.Equal(2, exit);
        Assert.Contains("requires --transport dpdk", errors);
    }

    private static async Task GoOverAsync(string driver, string mark, params DpdkClient[] programs)
    {
        foreach (DpdkClient program in programs)
            program.Say($"{driver} {mark}");
        foreach (DpdkClient program in programs)
            await program.SaysAsync(mark);
    }

    private async Task<DpdkCluster> StartAsync(Way way)
    {
        DpdkCluster cluster = await DpdkCluster.StartAsync(way);
        cluster.Lease = "60";
        cluster.Variables["RUM_DPDK_FALLBACK"] = "on";
        cluster.Variables["RUM_TRANSPORT"] = cluster.Variables["RUM_DPDK"] = "";
        cluster.Variables["RUM_AGENT"] = Socket;
        cluster.Variables["RUM_CACHE"] = "4M";
        return cluster;
    }

    private async Task<RumProcess> StartAgentAsync(DpdkCluster cluster)
    {
        RumProcess agent = cluster.StartAgent(Socket);
        await agent.SaysAsync("sharing DPDK port");
        return agent;
    }
}
