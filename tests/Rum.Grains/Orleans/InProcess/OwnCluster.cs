using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.InProcess;

/// <summary>An application's Orleans cluster, with its own ids. The first silo has the gateway.</summary>
internal sealed class OwnCluster : IAsyncDisposable
{
    private readonly List<IHost> _hosts = [];
    private readonly IPEndPoint _primary = new(IPAddress.Loopback, Ports.Free());
    private IPEndPoint? _council;

    /// <summary>The settings of another RUM silo. The first holds the council.</summary>
    public SiloSettings Rum(string name)
    {
        var self = new IPEndPoint(IPAddress.Loopback, Ports.Free());
        _council ??= self;
        return new SiloSettings
        {
            Self = self,
            Silos = [_council],
            Dev = _council.Equals(self),
            Name = name,
            Memory = 256 << 20,
            Transport = SiloTransport.Udp,
        };
    }

    public Task<IServiceProvider> StartSiloAsync(Action<ISiloBuilder> configure) =>
        StartAsync(services => AddSilo(services, configure));

    public void AddSilo(IServiceCollection services, Action<ISiloBuilder> configure)
    {
        bool first = _hosts.Count == 0;
        services.AddOrleans(silo =>
            configure(
                silo.UseDevelopmentClustering(_primary)
                    .Configure<ClusterOptions>(Name)
                    .Configure<EndpointOptions>(options =>
                    {
                        options.AdvertisedIPAddress = IPAddress.Loopback;
                        options.SiloPort = first ? _primary.Port : Ports.Free();
                        options.SiloListeningEndpoint = new IPEndPoint(IPAddress.Loopback, options.SiloPort);
                        options.GatewayPort = first ? OrleansSettings.GatewayOf(_primary).Port : 0;
                        options.GatewayListeningEndpoint = first ? OrleansSettings.GatewayOf(_primary) : null;
                    })
            )
        );
    }

    public void Connect(IClientBuilder client) =>
        client.UseStaticClustering(OrleansSettings.GatewayOf(_primary)).Configure<ClusterOptions>(Name);

    public async Task<IServiceProvider> StartAsync(Action<IServiceCollection> register)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services);
        IHost host = builder.Build();
        try
        {
            await host.StartAsync().WaitAsync(Eventually.Patience);
        }
        catch
        {
            // The directory of a silo that is disposed while it runs spins on a CPU.
            if (host.Services.GetService<ISiloLifecycleSubject>() is { } silo)
                await silo.OnStop(new CancellationToken(canceled: true));
            await ((IAsyncDisposable)host).DisposeAsync();
            throw;
        }
        _hosts.Add(host);
        return host.Services;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IHost host in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync().WaitAsync(Eventually.Patience);
            await ((IAsyncDisposable)host).DisposeAsync();
        }
    }

    private static void Name(ClusterOptions options) => (options.ClusterId, options.ServiceId) = ("shop-1", "shop");
}
