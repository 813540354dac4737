using Rum.FastPath.Keys;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

/// <summary>Three voting silos with keys and two copies. A test that stops a silo starts it again.</summary>
public sealed class MapCluster : IAsyncLifetime
{
    public const string Collection = "map cluster";

    private readonly TemporaryDirectory _directory = new();

    public MapCluster()
    {
        ClusterKeys.Create(Key("root"));
        File.WriteAllText(Key("operator"), ClusterKeys.Read(Key("root")).OfOperatorsFile());
        string memory = $"{Soak.Or(256, 3072)}M";
        Silos = new TestCluster(3, "--plane", "orleans")
        {
            Seats = true,
            KeyFile = Key("root"),
            Transport = "auto",
            Memory = memory,
            CouncilMemory = memory,
        };
    }

    internal TestCluster Silos { get; }

    public string Endpoints => string.Join(',', Enumerable.Range(0, 3).Select(silo => EndpointOf(Silos, silo)));

    public async ValueTask InitializeAsync()
    {
        await RumAsync("cluster", "init", "--data", Silos.Data, "--copies", "2");
        await Silos.StartAllAsync();
        await WholeAsync();
    }

    public ValueTask DisposeAsync()
    {
        Silos.Dispose();
        _directory.Dispose();
        return default;
    }

    /// <summary>The key file of that name; a tenant's is made on first use.</summary>
    public string Key(string name)
    {
        string file = _directory.File($"{name}.key");
        if (name is not ("root" or "operator") && !File.Exists(file))
            File.WriteAllText(file, ClusterKeys.Read(Key("root")).OfTenantNamed(name));
        return file;
    }

    public RumSharedMap Open(string map, string tenant = "web", int? silo = null)
    {
        var options = new RumSharedMapOptions { Name = map };
        Configure(options, tenant, silo);
        return new RumSharedMap(options);
    }

    public void Configure(RumSharedMapOptions options, string tenant = "web", int? silo = null) =>
        (options.Endpoints, options.KeyFile, options.Timeout, options.ConnectTimeout) = (
            silo is { } one ? EndpointOf(Silos, one) : Endpoints,
            Key(tenant),
            Eventually.Patience,
            null
        );

    /// <summary>Waits until any one silo may fail.</summary>
    public Task WholeAsync() =>
        Eventually.Async(
            async () =>
                await Silos.StatusAsync() is var status
                && status.Survivable.StartsWith("the loss of any one silo", StringComparison.Ordinal)
                && status.Silos.Count(static silo => silo.State == "up") == 3
                && status.Council.Count == 3,
            "the cluster survives the loss of any silo"
        );

    public Task<string> OperateAsync(params string[] command) => RumAsync([.. command, "--machines", Silos.Machines]);

    internal static string EndpointOf(TestCluster cluster, int silo) =>
        $"127.0.0.1:{cluster.Address(silo).Port + MapLimits.PortOffset}";

    private async Task<string> RumAsync(params string[] arguments)
    {
        using var rum = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_KEY_FILE"] = Key("operator") },
            arguments
        );
        Assert.True(await rum.ExitAsync() == 0, rum.Said);
        return rum.Output;
    }
}
