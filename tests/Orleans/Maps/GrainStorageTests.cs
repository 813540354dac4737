using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class GrainStorageTests(MapCluster cluster)
{
    [Theory]
    [InlineData(10)]
    [InlineData(2000)]
    public async Task Only_the_holder_of_the_current_ETag_writes_or_clears(int keyLength)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering()
                .AddRumGrainStorageAsDefault(options => cluster.Configure(options.Map))
                .AddRumGrainStorage("other", options => cluster.Configure(options.Map))
        );
        using IHost host = builder.Build();
        IGrainStorage storage = host.Services.GetRequiredService<IGrainStorage>();
        var grain = GrainId.Create("cart", new string('k', keyLength));
        GrainState<List<int>> one = new([7]),
            other = new([]);
        await storage.ReadStateAsync("items", grain, one);
        Assert.Equal((false, null, 0), (one.RecordExists, one.ETag, one.State!.Count));
        one.State.Add(1);
        await storage.WriteStateAsync("items", grain, one);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("items", grain, other));
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.ClearStateAsync("items", grain, other));

        await host.Services.GetRequiredKeyedService<IGrainStorage>("other").ReadStateAsync("items", grain, other);
        Assert.False(other.RecordExists);
        await storage.ReadStateAsync("items", grain, other);
        Assert.Equal((true, one.ETag, 1), (other.RecordExists, other.ETag, other.State!.Single()));
        await storage.WriteStateAsync("items", grain, other);
        InconsistentStateException stale = await Assert.ThrowsAsync<InconsistentStateException>(() =>
            storage.WriteStateAsync("items", grain, one)
        );
        Assert.Equal((other.ETag, one.ETag), (stale.StoredEtag, stale.CurrentEtag));

        await storage.ClearStateAsync("items", grain, other);
        Assert.Equal((false, null, 0), (other.RecordExists, other.ETag, other.State!.Count));
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("items", grain, one));
        await storage.WriteStateAsync("items", grain, other);
    }

    [Fact]
    public async Task State_that_JSON_would_lose_is_refused_and_so_is_another_type()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering().AddRumGrainStorageAsDefault(options => cluster.Configure(options.Map))
        );
        using IHost host = builder.Build();
        IGrainStorage storage = host.Services.GetRequiredService<IGrainStorage>();
        var grain = GrainId.Create("account", "a");
        GrainState<Account> account = new(new() { Owner = grain, History = { 1 } });
        account.State!.Partner = account.State;
        await storage.WriteStateAsync("account", grain, account);
        account.State.Deposit(5);
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            storage.WriteStateAsync("account", grain, account)
        );
        Assert.Contains("would not restore Account.Balance", refused.Message);
        await storage.ReadStateAsync("account", grain, account);
        Assert.Equal([1], account.State.History);
        Assert.NotNull(
            await Record.ExceptionAsync(() => storage.ReadStateAsync("account", grain, new GrainState<Other>()))
        );
    }

    private sealed class Account
    {
        public GrainId Owner { get; set; }

        public Account? Partner { get; set; }

        public int Balance { get; private set; }

        public List<int> History { get; } = [];

        public void Deposit(int amount)
        {
            Balance += amount;
            History.Add(amount);
        }
    }

    private sealed class Other;
}
