using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.Grains.Hosting;
using Rum.Silo.Configuration;
using Rum.Silo.Council;

namespace Rum.Grains.Tests.Processes;

/// <summary>The links of Orleans in a cluster with keys.</summary>
public sealed class KeyTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public KeyTests()
    {
        ClusterKeys.Create(Key("root"));
        ClusterKeys.Create(Key("foreign"));
        ClusterKeys root = ClusterKeys.Read(Key("root"));
        File.WriteAllText(Key("operator"), root.OfOperatorsFile());
        File.WriteAllText(Key("web"), root.OfTenantNamed("web"));
        File.WriteAllText(Key("shop"), root.OfTenantNamed("shop"));
    }

    public void Dispose()
    {
        // Clients that look for their silos' ids have chosen a key for this process.
        ProcessKeys.Use((ClusterKeys?)null);
        _directory.Dispose();
    }

    [Fact]
    public async Task Links_are_for_silos_and_operators_and_tenants_keep_to_their_own()
    {
        await using var silos = new OrleansProcesses(2, "--key-file", Key("root"));
        await silos.StartAsync();
        IPEndPoint silo = silos.Cluster.Address(0),
            gateway = OrleansSettings.GatewayOf(silo);
        Assert.Equal(2, await CountSilosAsync(await silos.ConnectAsync(With("operator"))));
        await Assert.ThrowsAnyAsync<OrleansException>(() => silos.ConnectAsync(NoRetry));
        await silos.Cluster.Silo(0).WaitForErrorAsync("it presented no key");
        Exception barred = await Assert.ThrowsAnyAsync<OrleansException>(() =>
            silos.ConnectAsync(With("web") + NoRetry)
        );
        Assert.Contains("require an operator key", barred.ToString());

        foreach (
            (string key, bool atSilo, bool atGateway) in new[]
            {
                ("root", true, true),
                ("operator", false, true),
                ("web", false, false),
                ("foreign", false, false),
            }
        )
            Assert.Equal(
                (key, atSilo, atGateway),
                (key, await GetsInAsync(silo, key), await GetsInAsync(silo, key, atGateway: true))
            );
        Assert.False(await GetsInAsync(silo, "root", showsOtherCertificate: true));

        await RunProgramAsync(gateway, "web", static async rum =>
        {
            await using RumSegment orders = await rum.AllocateAsync(1 << 20, RumAllocation.Named("orders"));
            orders.Write(0, 42L);
        });
        // The name means nothing to another tenant.
        await RunProgramAsync(gateway, "shop", static async rum => Assert.False(await rum.DeleteAsync("orders")));
        // Grains take a command's session from its request id, and a Free without one is an operator's.
        ProcessKeys.Use(Key("shop"));
        using (RemoteCouncil council = silos.Cluster.Council())
        {
            var opened = (SessionResult)
                await TestCluster.DecideAsync(council, default, new OpenSession(7, "shop", "test", 60_000));
            var free = new Free(opened.Session, default, SegmentKey.FromName("orders").Value);
            CouncilAnswer answer = await council.AskAsync(new CommandRequest(default, free), default);
            Assert.Equal(RumError.InvalidArgument, Assert.IsType<CommandAnswer>(answer).Result.Error);
        }
        await RunProgramAsync(gateway, "operator", static async rum => Assert.True(await rum.DeleteAsync("orders")));
        // A silo whose grains are slow takes commands to the council itself for a while.
        await Eventually.Async(
            async () =>
            {
                if ((await silos.GrainCountersAsync())["segment.create"] > 0)
                    return true;
                await RunProgramAsync(gateway, "web", static async rum =>
                {
                    await (await rum.AllocateAsync(1 << 20, RumAllocation.Named("again"))).DisposeAsync();
                    Assert.True(await rum.DeleteAsync("again"));
                });
                return false;
            },
            "a grain creates a tenant's segment"
        );

        // Commands that no grain knows go straight to the council.
        await CommandAsync(silos, "tenant", "quota", "web", "--sessions", "5");
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Links_end_when_keys_become_required_and_when_theirs_is_retired()
    {
        // Late in a rotation: the silos speak by the second of two root keys.
        string young = File.ReadAllText(Key("root"));
        File.WriteAllText(Key("root"), File.ReadAllText(Key("foreign")) + young);
        File.SetLastWriteTimeUtc(Key("root"), DateTime.UtcNow - ClusterKeys.SettlesAfter);
        await using var silos = new OrleansProcesses(2, "--key-file", Key("root"), "--security", "accept");
        await silos.StartAsync();
        Action<IClientBuilder> impatient = static client =>
            client.Configure<ClientMessagingOptions>(static options =>
                options.ResponseTimeout = TimeSpan.FromSeconds(2)
            );
        IClusterClient plain = await silos.ConnectAsync(impatient),
            keyed = await silos.ConnectAsync(With("operator") + impatient);
        await Eventually.Async(async () => await CountSilosAsync(plain) == 2, "a client without a key is served");

        await CommandAsync(silos, "cluster", "security", "require");
        for (int silo = 0; silo < 2; silo++)
            await silos.Cluster.Silo(silo).WaitForErrorAsync("traffic is encrypted with keys from");
        Assert.Equal(0, await CountSilosAsync(plain));
        await Eventually.Async(async () => await CountSilosAsync(keyed) == 2, "the silos are linked again");

        // At the silo that doesn't lead, which looks at its key file sooner.
        IClusterClient old = await silos.ConnectAsync(
            With("foreign")
                + impatient
                + (client => client.UseStaticClustering(OrleansSettings.GatewayOf(silos.Cluster.Address(1))))
        );
        await Eventually.Async(async () => await CountSilosAsync(old) == 2, "the old key is taken");
        File.WriteAllText(Key("next"), young);
        File.Move(Key("next"), Key("root"), overwrite: true);
        await silos.Cluster.Silo(1).WaitForErrorAsync("was read again");
        Assert.Equal(0, await CountSilosAsync(old));
        await Eventually.Async(async () => await CountSilosAsync(keyed) == 2, "the new key is still taken");
    }

    [Fact]
    public async Task A_development_silo_serves_its_users_plain_clients_and_sheds_silent_ones()
    {
        int port = Ports.Free();
        using var silo = RumProcess.Start("silo", "run", "--dev", "--plane", "orleans", "--self", $"127.0.0.1:{port}");
        await silo.ReadyAsync(port);
        Assert.Contains("traffic is encrypted with keys from", silo.Errors);
        await silo.WaitForErrorAsync("password in ");
        string file = silo.Errors.Split("password in ")[1].Split('\n')[0];
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        Assert.DoesNotContain(File.ReadAllText(file).Trim(), silo.Said);
        IPEndPoint gateway = OrleansSettings.GatewayOf(new IPEndPoint(IPAddress.Loopback, port));
        TcpClient[] silent =
        [
            .. Enumerable.Range(0, LinkGuard.HandshakesMax + 10).Select(_ => new TcpClient("127.0.0.1", gateway.Port)),
        ];
        await Eventually.Async(
            () => silent.Count(one => one.Client.Poll(0, SelectMode.SelectRead)) >= 10,
            "the oldest are closed"
        );

        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
            client
                .UseStaticClustering(gateway)
                .Configure<ClusterOptions>(static options => options.ClusterId = options.ServiceId = "rum")
        );
        using IHost host = builder.Build();
        await host.StartAsync().WaitAsync(Eventually.Patience);
        Assert.Equal(1, await CountSilosAsync(host.Services.GetRequiredService<IClusterClient>()));
        await host.StopAsync();
        Array.ForEach(silent, static one => one.Dispose());
        await silo.StopAsync();
    }

    private string Key(string owner) => _directory.File($"{owner}.key");

    private Action<IClientBuilder> With(string key) =>
        client => client.AddRum().Configure<RumClientOptions>(options => options.KeyFile = Key(key));

    private static void NoRetry(IClientBuilder client) =>
        client.UseConnectionRetryFilter(static (_, _) => Task.FromResult(false));

    /// <summary>By a call that reaches all silos over their links; 0 where it fails.</summary>
    private static async Task<int> CountSilosAsync(IClusterClient client)
    {
        try
        {
            return (await client.GetGrain<IManagementGrain>(0).GetRuntimeStatistics([])).Length;
        }
        catch (Exception e) when (e is OrleansException or TimeoutException)
        {
            return 0;
        }
    }

    private async Task CommandAsync(OrleansProcesses silos, params string[] command)
    {
        using var rum = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_KEY_FILE"] = Key("operator") },
            [.. command, "--machines", silos.Cluster.Machines]
        );
        Assert.True(await rum.ExitAsync() == 0, rum.Said);
    }

    /// <summary>Whether a client that tries whatever its key is gets through TLS.</summary>
    private async Task<bool> GetsInAsync(
        IPEndPoint silo,
        string key,
        bool atGateway = false,
        bool showsOtherCertificate = false
    )
    {
        using ECDsa secret = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 own = new CertificateRequest(
            "CN=test",
            secret,
            HashAlgorithmName.SHA256
        ).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow.AddDays(1));
        using var socket = new TcpClient("127.0.0.1", (atGateway ? OrleansSettings.GatewayOf(silo) : silo).Port);
        try
        {
            byte[] fingerprint = showsOtherCertificate ? new byte[32] : own.GetCertHash(HashAlgorithmName.SHA256);
            VouchedPeer? peer = await CertificateExchange.InitiateAsync(
                socket.GetStream(),
                ClusterKeys.Read(Key(key)),
                fingerprint,
                default
            );
            await using var tls = new SslStream(socket.GetStream(), false, (_, shown, _, _) =>
                shown!.GetCertHash(HashAlgorithmName.SHA256).SequenceEqual(peer!.Fingerprint)
            );
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "rum",
                    ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true),
                }
            );
            Assert.Equal(SslProtocols.Tls13, tls.SslProtocol);
            // A gateway waits for its client's greeting.
            return atGateway || await tls.ReadAsync(new byte[1]) == 1;
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private async Task RunProgramAsync(IPEndPoint gateway, string key, Func<RumClient, Task> program)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder
            .Services.AddRumClient(options => (options.CacheBytes, options.KeyFile) = (4 << 20, Key(key)))
            .UseOrleans(client => client.UseStaticClustering(gateway));
        IHost host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        Needs.Userfaultfd();
        await host.StartAsync().WaitAsync(Eventually.Patience);
        await program(host.Services.GetRequiredService<RumClient>());
        await host.StopAsync();
    }
}
