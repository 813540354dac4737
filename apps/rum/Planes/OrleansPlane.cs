using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Redis;
using Orleans.Configuration;
using Orleans.Runtime.MembershipService;
using Rum.Core.Council;
using Rum.Grains.Dashboard;
using Rum.Grains.Hosting;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Control;
using StackExchange.Redis;

namespace Rum.Cli.Planes;

/// <summary>An Orleans silo beside RUM's: clustering, dashboard and TLS as the settings say.</summary>
internal sealed class OrleansPlane : IPlane
{
    private readonly SiloNode _node;
    private readonly SiloSettings _settings;
    private readonly GrainGateway _gateway;
    private readonly OrleansRunner _runner;
    private readonly ILogger _log;

    public OrleansPlane(SiloNode node, ILoggerFactory loggers)
    {
        (_node, _settings) = (node, node.Settings);
        _gateway = new GrainGateway(loggers.CreateLogger("Rum.Grains"));
        _runner = new OrleansRunner(node, _gateway, loggers);
        _log = loggers.CreateLogger("Rum.Silo");
    }

    /// <inheritdoc/>
    public IRequestCarrier Carrier => _gateway;

    /// <inheritdoc/>
    public async Task RunAsync(MembershipProvider provider, CancellationToken stop)
    {
        using var dashboard = new DashboardPages(_node, _log);
        await _runner.RunAsync(builder => Configure(builder, provider), dashboard.Use, stop);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    private void Configure(HostApplicationBuilder builder, MembershipProvider provider)
    {
        builder.UseOrleans(silo =>
        {
            silo.Configure<EndpointOptions>(options =>
            {
                options.AdvertisedIPAddress = _settings.Self.Address;
                options.SiloPort = _settings.Self.Port;
                options.SiloListeningEndpoint = _settings.Listen;
                options.GatewayPort = OrleansSettings.GatewayOf(_settings.Self).Port;
                options.GatewayListeningEndpoint = OrleansSettings.GatewayOf(_settings.Listen);
            });
            // Being declared dead costs this host only a restart, so Orleans need not wait longer on a slow machine.
            silo.Configure<ClusterMembershipOptions>(options =>
            {
                (options.ExtendProbeTimeoutDuringDegradation, options.EnableIndirectProbes) = (false, false);
                // Each is a log entry, and the council knows better which silos are alive.
                if (provider == MembershipProvider.Council)
                    options.IAmAliveTablePublishTimeout = TimeSpan.FromMinutes(5);
                // Nobody tells an idle silo that it was declared dead: it reads that here.
                options.TableRefreshTimeout = TimeSpan.FromSeconds(15);
            });
            Cluster(silo, provider);
            DashboardSleep.AddTo(silo);
            if (_settings.Orleans.TlsCertificate.Length > 0)
                OrleansTls.AddTo(silo, _settings.Orleans);
        });
    }

    // On links all clusters go by the name that clients and silos of others' say. In a table each has its own.
    private void Cluster(ISiloBuilder silo, MembershipProvider provider)
    {
        string table = OrleansSettings.TableNameOf(_node.Membership.Map!.View.ClusterId);
        string connection = _settings.Orleans.Connection;
        var name = new ClusterOptions { ClusterId = table, ServiceId = table };
        switch (provider)
        {
            case MembershipProvider.Council:
                silo.UseRumClustering();
                return;
            case MembershipProvider.Redis:
                silo.UseRedisClustering(options =>
                {
                    options.ConfigurationOptions = ConfigurationOptions.Parse(connection);
                    // By default the pauses grow to many seconds, in which a silo can neither join nor leave though
                    // Redis is back.
                    options.ConfigurationOptions.ReconnectRetryPolicy = new LinearRetry(1_000);
                    options.CreateRedisKey = _ => RedisClusteringOptions.DefaultCreateRedisKey(name);
                });
                break;
            case MembershipProvider.AdoNet:
                silo.UseAdoNetClustering(options =>
                    (options.Invariant, options.ConnectionString) = ("Npgsql", connection)
                );
                silo.Services.Replace(
                    ServiceDescriptor.Singleton<IMembershipTable>(services =>
                        ActivatorUtilities.CreateInstance<AdoNetClusteringTable>(services, Options.Create(name))
                    )
                );
                break;
            default:
                // None: this is the primary.
                silo.UseDevelopmentClustering(_settings.Self.Equals(_settings.Silos[0]) ? null : _settings.Silos[0]);
                return;
        }
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, ForeignSilos>();
    }
}
