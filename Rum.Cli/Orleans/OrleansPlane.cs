using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Redis;
using Orleans.Configuration;
using Orleans.Runtime.MembershipService;
using Rum.Grains.Dashboard;
using Rum.Grains.Hosting;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Control;
using StackExchange.Redis;

namespace Rum.Cli.Planes;

/// <summary>An Orleans silo beside RUM's: clustering, dashboard and TLS as the settings say.</summary>
internal sealed partial class OrleansPlane : IPlane
{
    private readonly SiloSettings _settings;
    private readonly GrainGateway _gateway;

    public OrleansPlane(SiloSettings settings, ILoggerFactory loggers)
    {
        _settings = settings;
        if (settings.Self.Port + OrleansSettings.GatewayOffset > 65535)
            throw new CommandFailedException(
                ExitCode.Usage,
                $"self: port {settings.Self.Port} is too high for the orleans plane, whose gateway "
                    + $"uses that port + {OrleansSettings.GatewayOffset}"
            );
        string wrong =
            "this build has no TLS for Orleans, because Microsoft.Orleans.Connections.Security could not be restored";
        if (settings.Orleans.TlsCertificate.Length > 0)
            CheckTls(settings.Orleans, ref wrong);
        if (settings.Orleans.TlsCertificate.Length > 0 && wrong.Length > 0)
            throw new CommandFailedException(ExitCode.Usage, $"tls-certificate: {wrong}");
        _gateway = new GrainGateway(loggers.CreateLogger("Rum.Grains"));
    }

    /// <inheritdoc/>
    public IRequestCarrier Carrier => _gateway;

    /// <inheritdoc/>
    public async Task RunAsync(SiloNode node, ILoggerFactory loggers, CancellationToken stop)
    {
        _gateway.Attach(node.Council);
        using var dashboard = new DashboardPages(node, loggers.CreateLogger("Rum.Silo"));
        await new OrleansRunner(node, _gateway, loggers).RunAsync(
            builder => Configure(builder, OrleansSettings.TableNameOf(node.Membership.Map!.View.ClusterId)),
            dashboard.Use,
            stop
        );
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    private void Configure(HostApplicationBuilder builder, string table)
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
            // What it takes for dead is a hint to the council, and costs a silo's host a new start, no more: so it
            // needn't wait longer on a slow machine.
            silo.Configure<ClusterMembershipOptions>(static options =>
            {
                (options.ExtendProbeTimeoutDuringDegradation, options.EnableIndirectProbes) = (false, false);
                // Nobody tells a silo that it was declared dead: it reads that here, and the others refuse its calls
                // until then.
                options.TableRefreshTimeout = TimeSpan.FromSeconds(15);
            });
            Cluster(silo, table);
            DashboardSleep.AddTo(silo);
            if (_settings.Orleans.TlsCertificate.Length > 0)
                UseTls(silo, _settings.Orleans);
        });
    }

    // On links all clusters go by the name that clients and silos of others' say. In a table each has its own.
    private void Cluster(ISiloBuilder silo, string table)
    {
        string connection = _settings.Orleans.Connection;
        var name = new ClusterOptions { ClusterId = table, ServiceId = table };
        switch (_settings.Orleans.Clustering)
        {
            case OrleansClustering.Redis:
                silo.UseRedisClustering(options =>
                {
                    options.ConfigurationOptions = ConfigurationOptions.Parse(connection);
                    // By default the pauses grow to many seconds, in which a silo can neither join nor leave though
                    // Redis is back.
                    options.ConfigurationOptions.ReconnectRetryPolicy = new LinearRetry(1_000);
                    options.CreateRedisKey = _ => RedisClusteringOptions.DefaultCreateRedisKey(name);
                });
                break;
            case OrleansClustering.AdoNet:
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

    static partial void CheckTls(OrleansSettings settings, ref string wrong);

    static partial void UseTls(ISiloBuilder silo, OrleansSettings settings);
}
