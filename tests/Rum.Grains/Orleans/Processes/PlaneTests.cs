using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Messaging;
using Rum.Silo.Configuration;
using Rum.Silo.Reporting;
using Rum.Silo.Storage;

namespace Rum.Grains.Tests.Processes;

/// <summary>Silos that follow their cluster's plane.</summary>
public sealed class PlaneTests
{
    private static readonly string[] s_follow = ["--plane", "auto"];

    [Fact]
    public async Task A_new_cluster_runs_Orleans_on_the_council_and_survives_its_first_silo()
    {
        using var cluster = new TestCluster(3, s_follow) { Seats = true };
        await cluster.StartAllAsync();
        await JoinedAsync(cluster, 3);
        Assert.Equal(new PlaneReport("orleans", "council", Recorded: true), (await cluster.StatusAsync()).Plane);
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).Council.Count(seat => seat.Role != "candidate") == 3,
            "three voters"
        );
        using IHost client = Client(cluster);
        var gateways = client.Services.GetRequiredService<IGatewayListProvider>();
        await client.StartAsync().WaitAsync(Eventually.Patience);
        Assert.Equal(GatewaysOf(cluster, 0, 1, 2), await ListAsync(gateways));
        var grains = client.Services.GetRequiredService<IClusterClient>();
        Assert.Equal(3, (await grains.GetGrain<IClusterGrain>(0).MembersAsync()).Members.Length);
        await client.StopAsync();

        await using var allocator = new Allocator(cluster);
        await allocator.GoesOnAsync();
        await cluster.Silo(0).KillAsync();
        await allocator.GoesOnAsync();
        await JoinedAsync(cluster, 2);
        Assert.Equal(GatewaysOf(cluster, 1, 2), await ListAsync(gateways));
        Assert.Contains(
            $"marking silo {cluster.Address(0)} dead in Orleans' membership table",
            cluster.Silo(1).Errors + cluster.Silo(2).Errors
        );
        cluster.Start(0);
        await JoinedAsync(cluster, 3);
        await allocator.GoesOnAsync();
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_cluster_without_a_record_is_static_until_it_is_switched_under_load()
    {
        using var cluster = new TestCluster(2);
        // As the releases create a cluster.
        CouncilStore.Create(cluster.Data);
        cluster.Start(0, s_follow);
        cluster.Start(1, "--plane", "static");
        await cluster.ReadyAsync(0);
        await cluster.ReadyAsync(1);
        await using var allocator = new Allocator(cluster);
        await allocator.GoesOnAsync();
        Assert.Contains("no recorded plane", await PlaneAsync(cluster, 0));
        Assert.Contains("needs --connection", await PlaneAsync(cluster, 1, "orleans", "--clustering", "redis"));
        Assert.Equal(new PlaneReport("static", "dev", Recorded: false), (await cluster.StatusAsync()).Plane);

        foreach (string plane in (string[])["orleans", "static", "orleans"])
        {
            string said = await PlaneAsync(cluster, 0, plane);
            Assert.Equal(plane == "orleans", said.Contains($"overrides it on: {cluster.Address(1)}"));
            Dictionary<string, SiloReport> silos = (await cluster.StatusAsync()).Silos.ToDictionary(silo => silo.Name);
            Assert.Equal(plane, silos[$"{cluster.Address(0)}"].Plane!.Name);
            Assert.Equal("static", silos[$"{cluster.Address(1)}"].Plane!.Name);
            long calls = await CounterAsync(cluster, "rum.grains.segment.create");
            await allocator.GoesOnAsync();
            if (plane == "orleans")
                await CountsAsync(cluster, "rum.grains.segment.create", above: calls);
            else
                Assert.Equal(calls, await CounterAsync(cluster, "rum.grains.segment.create"));
        }
    }

    [Fact]
    public async Task Commands_bypass_an_Orleans_host_that_cannot_start_and_return_to_it()
    {
        using var cluster = new TestCluster(1, s_follow);
        using var squatter = new TcpListener(cluster.Address(0));
        squatter.Start();
        await cluster.StartAllAsync();
        await using var allocator = new Allocator(cluster);
        await allocator.GoesOnAsync();

        string why = $"Orleans failed to start: TCP port {cluster.Address(0).Port} or";
        await cluster.Silo(0).WaitForErrorAsync(why);
        Assert.Contains("commands bypass the grains", cluster.Silo(0).Errors);
        Assert.Contains(why, Assert.Single((await cluster.StatusAsync()).Warnings));
        Assert.Equal(1, await CounterAsync(cluster, "rum.orleans.bypassing"));
        Assert.InRange(await CounterAsync(cluster, "rum.orleans.bypassed"), 10, long.MaxValue);
        Assert.Equal(HttpStatusCode.OK, (await cluster.GetAsync(0, "/health/ready")).Status);

        squatter.Stop();
        await cluster.Silo(0).WaitForErrorAsync("commands go through the grains again");
        await JoinedAsync(cluster, 1);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Commands_bypass_grains_on_a_silo_that_hangs()
    {
        using var cluster = new TestCluster(2, s_follow);
        await cluster.StartAllAsync();
        await JoinedAsync(cluster, 2);
        await using var allocator = new Allocator(cluster);
        await allocator.GoesOnAsync();
        using (cluster.Silo(1).Stall())
        {
            await JoinedAsync(cluster, 1);
            await allocator.GoesOnAsync();
            await CountsAsync(cluster, "rum.orleans.bypassed", above: 0);
        }
        await JoinedAsync(cluster, 2);
        await allocator.GoesOnAsync();
    }

    // So many silos are up, and they are one Orleans cluster whose grains answer.
    private static async Task JoinedAsync(TestCluster cluster, int count)
    {
        SiloReport[] up = [];
        await Eventually.Async(
            async () =>
            {
                up = [.. (await cluster.StatusAsync()).Silos.Where(static silo => silo.State == "up")];
                return up.Length == count
                    && up.All(silo => silo.Plane == new SiloPlaneReport("orleans", "council", count, ""));
            },
            $"an Orleans cluster of {count}",
            () => string.Join('\n', up.Select(static silo => $"{silo.Name}: {silo.Plane}"))
        );
    }

    private static IHost Client(TestCluster cluster)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.Configure<RumClientOptions>(options => options.Machines = cluster.Machines);
        builder.UseOrleansClient(static client => client.UseRumClustering());
        return builder.Build();
    }

    private static IEnumerable<string> GatewaysOf(TestCluster cluster, params int[] silos) =>
        silos.Select(silo => OrleansSettings.GatewayOf(cluster.Address(silo)).ToString()).Order();

    private static async Task<IEnumerable<string>> ListAsync(IGatewayListProvider gateways) =>
        (await gateways.GetGateways()).Select(static gateway => gateway.Authority).Order();

    private static async Task<string> PlaneAsync(TestCluster cluster, int exit, params string[] arguments)
    {
        using var rum = RumProcess.Start(["cluster", "plane", .. arguments, "--machines", cluster.Machines]);
        Assert.True(await rum.ExitAsync() == exit, rum.Said);
        return rum.Said;
    }

    private static async Task<long> CounterAsync(TestCluster cluster, string name) =>
        JsonSerializer
            .Deserialize((await cluster.GetAsync(0, "/stats")).Text, ReportJson.Default.StatsReport)!
            .Counters.GetValueOrDefault(name);

    private static Task CountsAsync(TestCluster cluster, string name, long above) =>
        Eventually.Async(async () => await CounterAsync(cluster, name) > above, $"{name} rises above {above}");
}
