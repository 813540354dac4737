using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Rum.Core;
using Rum.Grains.Clustering;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Grains.Tests.Processes;

/// <summary>An Orleans silo of somebody's own, this process, with a silo of RUM and a client of RUM in it.</summary>
[Collection("three silos")]
public sealed class CohostTests(ThreeSilos shared)
{
    private const int StallSeconds = 5;
    private static readonly TimeSpan StoodStill = TimeSpan.FromSeconds(StallSeconds / 2.0);

    [Fact]
    [Trait("kind", "long")]
    public async Task A_silo_whose_threads_all_wait_five_seconds_for_a_page_is_not_declared_dead()
    {
#if DEBUG
        Assert.Skip("in a Debug build, the fault holds up no collection: dotnet test -c Release");
#endif
        OrleansProcesses silos = shared.Processes;
        var fatal = new Fatal();
        using IHost cohost = Cohost(silos.Cluster.Address(0), fatal);
        await cohost.StartAsync().WaitAsync(Eventually.Patience);
        await Eventually.Async(
            async () => await silos.ActiveAsync(0) == 4,
            "the co-hosted silo is in Orleans' cluster"
        );
        SiloAddress own = cohost.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

        var options = new RumClientOptions
        {
            Machines = silos.Cluster.Machines,
            CacheBytes = 4 << 20,
            Lease = TimeSpan.FromMinutes(2),
        };
        await using RumClient client = await ProgramTests.ConnectAsync(options);
        ushort silo = (ushort)
            (await silos.Cluster.StatusAsync())
                .Silos.Where(s => s.Endpoint == silos.Cluster.Address(1).ToString())
                .Select(s => s.Id)
                .Single();
        await using RumSegment segment = await client.AllocateAsync(16 << 20, new RumAllocation { Silo = silo });
        // Spans are refused beside a silo, but nothing can refuse a pointer.
        nint address = segment.Address;
        byte[] sevens = new byte[1 << 20];
        sevens.AsSpan().Fill(7);
        for (long at = 0; at < segment.Length; at += sevens.Length)
            await segment.WriteAsync(at, sevens);
        await segment.FlushAsync();
        Assert.False(segment.TryPin(0, 1, out _));

        // While a collection waits for a thread that waits for a page nothing managed runs here: who ends the stall is
        // another process.
        TimeSpan longest = TimeSpan.Zero;
        byte read = 0;
        using (silos.Cluster.Silo(1).Stall())
        using (
            Process end = Process.Start(
                "/bin/sh",
                ["-c", $"sleep {StallSeconds}; kill -CONT {silos.Cluster.Silo(1).Id}"]
            )
        )
        {
            Thread reader = new(() => read = Native.NativeMemoryView.Bytes(address, 1)[0]);
            reader.Start();
            while (!reader.Join(0))
            {
                long start = Stopwatch.GetTimestamp();
                GC.Collect(0);
                TimeSpan took = Stopwatch.GetElapsedTime(start);
                if (took > longest)
                    longest = took;
            }
            await end.WaitForExitAsync();
        }
        Assert.Equal(7, read);
        Assert.True(longest > StoodStill, $"the process stood still for {longest.TotalSeconds:F1} s only");

        // Each of the others hears from it again, under the address it had, and it was told nothing fatal.
        for (int i = 0; i < 3; i++)
        {
            int asked = i;
            await Eventually.Async(async () => await silos.ActiveAsync(asked) == 4, $"silo {i} counts four silos");
        }
        ClusterMembers members = await cohost
            .Services.GetRequiredService<IGrainFactory>()
            .GetGrain<IClusterGrain>(0)
            .MembersAsync();
        Assert.Equal(4, members.Members.Count(m => m.Up));
        Assert.Equal(
            SiloStatus.Active,
            cohost.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.GetSiloStatus(own)
        );
        Assert.Null(fatal.Cause);
        await cohost.StopAsync();
        await Eventually.Async(async () => await silos.ActiveAsync(0) == 3, "the co-hosted silo has left");
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_silo_that_Orleans_declared_dead_keeps_its_pages_and_rejoins()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("worker", directory);
        OrleansProcesses silos = shared.Processes;
        using IHost cohost = Cohost(silos.Cluster.Address(0), new Fatal());
        await cohost.StartAsync().WaitAsync(Eventually.Patience);
        await Eventually.Async(
            async () => await silos.ActiveAsync(0) == 4,
            "the co-hosted silo is in Orleans' cluster"
        );
        int lost = (await silos.Cluster.StatusAsync()).Shards.Lost;
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = silos.Cluster.Machines,
            ["RUM_CACHE"] = "4M",
            ["RUM_LEASE"] = "300s",
        };
        using NativeProgram worker = NativeProgram.Start(program, environment);
        await worker.WaitForAsync("ready");
        worker.Say("touch");
        await worker.WaitForAsync("touched 1");

        // What the others declare after three probes that nobody answers is said at once by the silo in this process.
        var membership = cohost.Services.GetRequiredService<IClusterMembershipService>();
        SiloAddress stalled = membership
            .CurrentSnapshot.Members.Values.Single(m =>
                m.Status == SiloStatus.Active && m.SiloAddress.Endpoint.Equals(silos.Cluster.Address(1))
            )
            .SiloAddress;
        using (silos.Cluster.Silo(1).Stall())
        {
            Assert.True(await membership.TryKill(stalled));
            await Eventually.Async(
                async () => await silos.ActiveAsync(0) == 3,
                "Orleans takes the stalled silo for dead"
            );
        }
        await silos.Cluster.Silo(1).WaitForErrorAsync("Its host will restart and rejoin; pages are still served");
        await Eventually.Async(async () => await silos.ActiveAsync(0) == 4, "all silos are in Orleans' cluster again");
        await silos.Cluster.ReadyAsync(1);
        worker.Say("touch");
        await worker.WaitForAsync("touched 2");
        ClusterReport status = await silos.Cluster.StatusAsync();
        Assert.Equal(lost, status.Shards.Lost);
        Assert.Equal("up", status.Silos.Single(s => s.Endpoint == silos.Cluster.Address(1).ToString()).State);
        Assert.Equal(0, await worker.EndAsync());
        await cohost.StopAsync();
        await Eventually.Async(async () => await silos.ActiveAsync(0) == 3, "the co-hosted silo has left");
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task An_embedded_silo_joins_although_its_last_run_had_a_later_clock()
    {
        OrleansProcesses silos = shared.Processes;
        var fatal = new Fatal();
        using IHost cohost = Cohost(silos.Cluster.Address(0), fatal);
        SiloAddress own = cohost.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var earlier = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(own.Endpoint, own.Generation + 7200),
            SiloName = "cohosted",
            Status = SiloStatus.Active,
            StartTime = DateTime.UtcNow.AddHours(2),
            IAmAliveTime = DateTime.UtcNow.AddHours(2),
        };
        using RemoteCouncil council = silos.Cluster.Council();
        var table = new CouncilMembershipTable(council);
        await Eventually.Async(
            async () =>
                await table.InsertRowAsync(earlier, (await table.ReadAllAsync(default)).Version.Next(), default),
            "the row is stored"
        );
        await cohost.StartAsync().WaitAsync(Eventually.Patience);
        await Eventually.Async(async () => await silos.ActiveAsync(0) == 4, "the co-hosted silo has joined");
        Assert.Null(fatal.Cause);
        await cohost.StopAsync();
        await Eventually.Async(async () => await silos.ActiveAsync(0) == 3, "the co-hosted silo has left");
    }

    private static IHost Cohost(IPEndPoint first, Fatal fatal)
    {
        var self = new IPEndPoint(IPAddress.Loopback, Ports.Free());
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IFatalErrorHandler>(fatal);
        builder.UseOrleans(silo =>
            silo.UseRumClustering()
                .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = ("rum", "rum"))
                .Configure<EndpointOptions>(options =>
                {
                    options.AdvertisedIPAddress = self.Address;
                    options.SiloPort = self.Port;
                    options.GatewayPort = 0;
                })
                .AddRum(
                    new SiloSettings
                    {
                        Self = self,
                        Silos = [first],
                        Name = "cohosted",
                        Memory = 64 << 20,
                        Transport = SiloTransport.Udp,
                    }
                )
        );
        return builder.Build();
    }

    private sealed class Fatal : IFatalErrorHandler
    {
        public string? Cause { get; private set; }

        public bool IsUnexpected(Exception exception) => exception is not ThreadAbortException;

        public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null) =>
            Cause ??= exception?.Message ?? context ?? "unnamed";
    }
}
