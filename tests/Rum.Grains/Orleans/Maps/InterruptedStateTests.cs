using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Rum.Grains.Tests.Maps;

/// <summary>Grain state that is stored, but whose reply is lost.</summary>
[Collection(MapCluster.Collection)]
public sealed class InterruptedStateTests(MapCluster cluster)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stored_write_is_never_a_conflict(bool isOverwritten)
    {
        string name = $"state-{isOverwritten}";
        using var relay = new BreakingRelay(MapCluster.EndpointOf(cluster.Silos, 0));
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering()
                .AddRumGrainStorageAsDefault(options =>
                {
                    cluster.Configure(options.Map);
                    (options.Map.Name, options.Map.Endpoints) = (name, relay.Endpoint);
                })
        );
        using IHost host = builder.Build();
        IGrainStorage storage = host.Services.GetRequiredService<IGrainStorage>();
        using RumSharedMap direct = cluster.Open(name);
        var grain = GrainId.Create("account", "ann");
        GrainState<int[]> state = new([100]);
        await storage.WriteStateAsync("balance", grain, state);
        (string key, RumMapEntry first) = await direct.EnumerateAsync().SingleAsync();

        relay.DropReplies();
        Task deposit = storage.WriteStateAsync("balance", grain, state);
        await Eventually.Async(async () => (await direct.GetAsync(key))?.Version != first.Version, "it is stored");
        if (isOverwritten)
            await direct.SetAsync(key, first.Value);
        relay.Reset();
        if (isOverwritten)
        {
            var failure = await Assert.ThrowsAsync<RumSharedMapException>(() => deposit);
            Assert.Equal(RumSharedMapError.OutcomeUnknown, failure.Error);
            return;
        }
        await deposit;
        Assert.Equal($"{(await direct.GetAsync(key))?.Version:x}", state.ETag);
    }
}
