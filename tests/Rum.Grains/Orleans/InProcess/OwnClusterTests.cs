using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Serialization.Configuration;
using Rum.Core;
using Rum.Grains.Hosting;
using Rum.Grains.Placement;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.InProcess;

/// <summary>A grain of the application.</summary>
[Alias("shop.IVisit")]
public interface IVisit : IGrainWithStringKey
{
    [Alias("Greet")]
    Task<string> GreetAsync();
}

/// <summary>RUM in an Orleans cluster that was not made for it.</summary>
public sealed class OwnClusterTests
{
    [Fact]
    public async Task It_works_behind_a_gateway_without_RUM_and_beside_a_grain_class_of_the_same_name()
    {
        Needs.Userfaultfd();
        await using var cluster = new OwnCluster();
        // Like an application with several roles, this silo references Rum.Grains without calling AddRum.
        IServiceProvider front = await cluster.StartSiloAsync(silo => Shop(silo, "rum-a"));
        var refused = await Assert.ThrowsAsync<RumConfigurationException>(() =>
            cluster.StartAsync(services => services.AddRumClient().UseOrleans(cluster.Connect))
        );
        Assert.Contains("Call AddRum on a silo", refused.Message);

        IServiceProvider a = await cluster.StartSiloAsync(silo => Shop(silo, "back-1").AddRum(cluster.Rum("rum-a")));
        IServiceProvider b = await cluster.StartSiloAsync(silo => Shop(silo.AddRum(cluster.Rum("rum-b")), "back-2"));
        Assert.Equal(["back-1", "back-2"], new[] { a, b }.Select(silo => Details(silo).Name));
        await Eventually.Async(
            () =>
                new[] { a, b }.All(silo =>
                    Details(a).SiloAddress.Equals(Matcher(silo).ActiveSiloOf("rum-a"))
                    && Details(b).SiloAddress.Equals(Matcher(silo).ActiveSiloOf("rum-b"))
                )
                && front.GetRequiredService<IClusterManifestProvider>().Current.Silos.Count == 3,
            "each RUM silo is matched to its Orleans silo"
        );

        refused = await Assert.ThrowsAsync<RumConfigurationException>(() =>
            cluster.StartAsync(services => services.AddRumClient().UseOrleans().AddOrleansClient(cluster.Connect))
        );
        Assert.Contains("before AddRumClient", refused.Message);

        IServiceProvider app = await cluster.StartAsync(services =>
            services.AddOrleansClient(cluster.Connect).AddRumClient(o => o.CacheBytes = 4 << 20).UseOrleans()
        );
        var grains = app.GetRequiredService<IGrainFactory>();
        for (int i = 0; i < 12; i++)
        {
            Assert.Equal("welcome", await grains.GetGrain<IVisit>($"{i}").GreetAsync());
            await using RumSegment segment = await app.GetRequiredService<RumClient>()
                .AllocateAsync(1 << 20, RumAllocation.Named($"cart {i}"));
            segment.Write(0, i);
            Assert.Equal(i, segment.Read<int>(0));
            var grain = grains.GetGrain<ISegmentGrain>(GrainKeys.OfSegment(SegmentKey.FromName($"cart {i}"), default));
            await Eventually.Async(
                async () => await grain.DescribeAsync() is { } at && at.Home == at.Activation,
                $"the grain of segment {i} is on its home silo"
            );
        }
        await Assert.ThrowsAsync<ArgumentException>(() =>
            grains.GetGrain<ISegmentGrain>("cart 1").FreeAsync(new(default, 1))
        );
    }

    [Fact]
    public void A_grain_type_keeps_its_released_name_unless_the_application_has_an_interface_of_that_name()
    {
        var types = new GrainTypeOptions { Interfaces = { typeof(Grains.ISegmentGrain), typeof(IClusterGrain) } };
        var classes = new GrainClasses(Options.Create(types));
        Assert.False(classes.TryGetGrainType(typeof(Segments.SegmentGrain), out _));
        Assert.False(classes.TryGetGrainType(typeof(ClusterGrain), out _));
        types.Interfaces.Add(typeof(ISegment));
        Assert.True(classes.TryGetGrainType(typeof(Segments.SegmentGrain), out GrainType renamed));
        Assert.Equal("rum.segment", renamed.ToString());
    }

    [Fact]
    public async Task A_RUM_client_that_is_registered_before_its_own_silo_is_told_the_order()
    {
        await using var cluster = new OwnCluster();
        var refused = await Assert.ThrowsAsync<RumConfigurationException>(() =>
            cluster.StartAsync(services =>
                cluster.AddSilo(services.AddRumClient().UseOrleans(), silo => silo.AddRum(cluster.Rum("one")))
            )
        );
        Assert.Contains("before AddRumClient", refused.Message);
    }

    [Fact]
    public async Task With_UseKubernetesHosting_silos_keep_the_names_of_their_pods_and_are_not_declared_dead()
    {
        await using KubernetesApi api = await KubernetesApi.StartAsync("shop-0", "shop-1");
        await using var cluster = new OwnCluster();
        var silos = new List<IServiceProvider>();
        try
        {
            Environment.SetEnvironmentVariable("POD_NAMESPACE", "test");
            Environment.SetEnvironmentVariable("POD_IP", "127.0.0.1");
            for (int i = 0; i < 2; i++)
            {
                Environment.SetEnvironmentVariable("POD_NAME", $"shop-{i}");
                silos.Add(
                    await cluster.StartSiloAsync(silo =>
                        silo.UseKubernetesHosting(pods =>
                                pods.Configure(options =>
                                    options.GetClientConfiguration = () => new() { Host = api.Address }
                                )
                            )
                            .AddRum(cluster.Rum($"rum-{i}"))
                    )
                );
            }
        }
        finally
        {
            foreach (string variable in (string[])["POD_NAMESPACE", "POD_IP", "POD_NAME"])
                Environment.SetEnvironmentVariable(variable, null);
        }
        // As it starts, the second silo declares every silo dead whose name is not that of a pod.
        Assert.Equal(["shop-0", "shop-1"], api.Asked.Distinct().Order());
        Assert.Equal(
            ["shop-0 Active", "shop-1 Active"],
            silos[1]
                .GetRequiredService<IClusterMembershipService>()
                .CurrentSnapshot.Members.Values.Select(m => $"{m.Name} {m.Status}")
                .Order()
        );
        await Eventually.Async(
            () => Details(silos[0]).SiloAddress.Equals(Matcher(silos[1]).ActiveSiloOf("rum-0")),
            "the second silo finds the Orleans silo of the first"
        );
    }

    [Fact]
    public async Task With_AddDashboard_and_a_password_the_dashboard_is_at_RUMs_address_and_shows_memory()
    {
        Needs.Userfaultfd();
        await using var cluster = new OwnCluster();
        SiloSettings settings = cluster.Rum("one") with
        {
            Http = new IPEndPoint(IPAddress.Loopback, Ports.Free()),
            Orleans = new() { DashboardPassword = "secret" },
        };
        IServiceProvider host = await cluster.StartAsync(services =>
        {
            cluster.AddSilo(services, silo => silo.AddRum(settings).AddDashboard());
            services.AddRumClient(o => o.CacheBytes = 4 << 20).UseOrleans();
        });
        Assert.Equal("one", Details(host).Name);
        await using RumSegment segment = await host.GetRequiredService<RumClient>()
            .AllocateAsync(1 << 20, RumAllocation.Named("users"));
        segment.Write(0, 42L);
        await segment.FlushAsync();

        using var http = new HttpClient { BaseAddress = new Uri($"{settings.HttpUrl}/dashboard/") };
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("")).StatusCode);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String("rum:secret"u8)
        );
        Assert.Contains("rum-dashboard.js\" data-log-stream=\"on\"", await http.GetStringAsync(""));
        string counters = "";
        await Eventually.Async(
            async () =>
            {
                using JsonDocument json = JsonDocument.Parse(
                    await http.GetStringAsync($"SiloCounters/{Details(host).SiloAddress.ToParsableString()}")
                );
                counters = string.Join(
                    ' ',
                    json.RootElement.EnumerateArray()
                        .Select(c => $"{c.GetProperty("name")}={c.GetProperty("value")}")
                        .Where(c => c.StartsWith("rum.", StringComparison.Ordinal))
                );
                return counters
                    == $"rum.bytes.granted={(await StatusAsync(host)).Members[0].Charged} "
                        + "rum.bytes.offered=268435456 rum.bytes.stored=4096 "
                        + "rum.pages.read.per.second=0 rum.pages.written.per.second=0 rum.segments=1 "
                        + "rum.segments.stored=1 rum.sessions=1 rum.silo.id=1 rum.transport.udp=1";
            },
            "the silo's counters show the segment",
            () => counters
        );
        async Task<string> StateAsync(string id) =>
            JsonSerializer.Deserialize<string>(
                await http.GetStringAsync($"GrainState?grainType=Rum.Grains.Segments.SegmentGrain&grainId={id}")
            )!;
        foreach (string id in (string[])["users", "1", SegmentKey.FromName("users").ToString()])
            Assert.Contains("\"SizeBytes\": 1048576", await StateAsync(id));
        Assert.Contains("rum segment list", await StateAsync("no such segment"));
    }

    private static async Task<Core.Council.ClusterStatus> StatusAsync(IServiceProvider silo) =>
        (
            (Core.Council.StatusAnswer)
                await silo.GetRequiredService<SiloNode>().Council.AskAsync(new Core.Council.Describe(), default)
        ).Status;

    private static ILocalSiloDetails Details(IServiceProvider silo) => silo.GetRequiredService<ILocalSiloDetails>();

    private static SiloMatcher Matcher(IServiceProvider silo) => silo.GetRequiredService<SiloMatcher>();

    private static ISiloBuilder Shop(ISiloBuilder silo, string name)
    {
        silo.Services.AddSingleton<PlacementStrategy, ActivationCountBasedPlacement>();
        return silo.Configure<SiloOptions>(options => options.SiloName = name)
            .Configure<TypeManifestOptions>(options => options.InterfaceImplementations.Add(typeof(SessionGrain)));
    }

    private interface ISegment;

    // Private, so that Orleans does not add it to the silos of other tests.
    private sealed class SessionGrain : Grain, IVisit
    {
        public Task<string> GreetAsync() => Task.FromResult("welcome");
    }
}
