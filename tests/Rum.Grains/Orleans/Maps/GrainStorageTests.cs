using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;
using Orleans.Storage;
using Rum.Core;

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

    [Fact]
    public async Task Caches_and_unordered_collections_are_accepted_unless_something_in_them_is_lost()
    {
        using IHost host = HostFromSettings();
        IGrainStorage storage = host.Services.GetRequiredKeyedService<IGrainStorage>("shop");
        Account[] accounts = [.. Enumerable.Range(0, 40).Select(static i => new Account { History = { i / 2 } })];
        var bank = new Bank { Set = [.. accounts], Bag = [.. accounts] };
        Assert.Equal(380, bank.Sum());
        await WriteAsync(bank);
        GrainState<Bank> read = new();
        await storage.ReadStateAsync("bank", GrainId.Create("bank", "b"), read);
        Assert.Equal((40, 380), (read.State!.Count, read.State.Sum()));

        accounts[7].Deposit(1);
        await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(new() { Set = [.. accounts] }));
        await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(new() { Bag = [.. accounts] }));
        await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(new Bank().Close()));

        Task WriteAsync(Bank state) =>
            storage.WriteStateAsync("bank", GrainId.Create("bank", "b"), new GrainState<Bank>(state));
    }

    [Theory]
    [InlineData("Endpoint")]
    [InlineData("Map:Endpoint")]
    public void A_misspelled_setting_is_refused(string key) =>
        Assert.Matches(
            @"\bEndpoint\b",
            Assert
                .ThrowsAny<Exception>(() =>
                {
                    using IHost host = HostFromSettings(key);
                    host.Services.GetRequiredKeyedService<IGrainStorage>("shop");
                })
                .Message
        );

    [Fact]
    public void Exceptions_reach_a_caller_with_their_type_code_and_cause()
    {
        using ServiceProvider caller = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var lost = new RumSharedMapException(RumSharedMapError.DataLost, "lost");
        foreach (
            var grain in new[]
            {
                new ServiceCollection().AddRumSharedMap(),
                new ServiceCollection().AddRumSharedCache(),
            }
        )
            Assert.Equal((lost.Error, "lost"), (Pass(grain, lost).Error, Pass(grain, lost).Message));
        RumException failure = Pass(
            new ServiceCollection().AddRumClient(),
            new RumException(RumError.NotFound, "gone", lost)
        );
        Assert.Equal((RumError.NotFound, "lost"), (failure.Error, failure.InnerException?.Message));

        T Pass<T>(IServiceCollection grain, T thrown)
            where T : Exception
        {
            using ServiceProvider silo = grain.AddSerializer().BuildServiceProvider();
            byte[] bytes = silo.GetRequiredService<Serializer>().SerializeToArray<Exception>(thrown);
            return Assert.IsType<T>(caller.GetRequiredService<Serializer>().Deserialize<Exception>(bytes));
        }
    }

    private IHost HostFromSettings(string endpointsKey = "Endpoints")
    {
        RumSharedMapOptions map = new();
        cluster.Configure(map);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        var section = builder.Configuration.GetSection("Orleans:GrainStorage:shop");
        (section["ProviderType"], section[endpointsKey], section["Map:KeyFile"]) = ("Rum", map.Endpoints, map.KeyFile);
        builder.UseOrleans(static silo => silo.UseLocalhostClustering());
        return builder.Build();
    }

    private sealed class Bank
    {
        private int? _count,
            _sum;
        private int _closings;

        [Id(0)]
        public ImmutableHashSet<Account> Set { get; set; } = [];

        [Id(1)]
        public ConcurrentBag<Account> Bag { get; set; } = [];

        public int Count => _count ??= Set.Count;

        public bool IsClosed => _closings > 0;

        public int Sum() => _sum ??= Bag.Sum(static account => account.History.Sum());

        public Bank Close()
        {
            _closings++;
            return this;
        }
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
