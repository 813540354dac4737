using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Rum.Client.Tests;

public sealed class ConfigurationTests
{
    [Fact]
    public void A_connection_string_sets_every_option()
    {
        RumClientOptions read = RumClientOptions.Parse(
            "silos=a:1, b;Machines='/x;y.csv';CacheBytes=1.5G;Transport=udp;Dpdk=-l 0 --vdev=x;"
                + "Paging=Copy;Faults=Inline;FaultTimeout=infinite;Lease=30;Relay=false;KeyFile=k;"
                + "Collector=http://c:1;WaitThreads=3;Label=eu"
        );
        var expected = new RumClientOptions
        {
            Silos = "a:1, b",
            Machines = "/x;y.csv",
            CacheBytes = 3L << 29,
            Transport = RumTransport.Udp,
            Dpdk = "-l 0 --vdev=x",
            Paging = RumPaging.Copy,
            Faults = RumFaults.Inline,
            FaultTimeout = Timeout.InfiniteTimeSpan,
            Lease = TimeSpan.FromSeconds(30),
            Relay = false,
            KeyFile = "k",
            Collector = "http://c:1",
            WaitThreads = 3,
            Label = "eu",
        };
        Assert.Equal(expected, read);
        Assert.All(typeof(RumClientOptions).GetProperties(), option =>
            Assert.NotEqual(option.GetValue(new RumClientOptions()), option.GetValue(read))
        );
    }

    [Theory]
    [InlineData("Cache=1G", "'cache' is not an option; the options are Silos")]
    [InlineData("CacheBytes=much", "CacheBytes is 'much': it must be a size")]
    [InlineData("Transport=1", "Transport is '1': it must be one of Auto")]
    [InlineData("Lease=soon;Relay=maybe", "infinite. Relay is 'maybe'")]
    [InlineData("host:7400", "must look like Silos=")]
    public void A_wrong_connection_string_is_refused(string text, string message) =>
        Assert.Contains(message, Assert.Throws<RumConfigurationException>(() => RumClientOptions.Parse(text)).Message);

    [Theory]
    [InlineData("Silos=a:port", "Silos is 'a:port'")]
    [InlineData("Silos=a;Machines=b", "both set")]
    public async Task Wrong_silos_are_refused(string text, string message)
    {
        var refused = await Assert.ThrowsAsync<RumConfigurationException>(async () =>
            await RumClient.ConnectAsync(RumClientOptions.Parse(text))
        );
        Assert.Contains(message, refused.Message);
    }

    [Fact]
    public void Sections_bind_and_their_keys_override_their_connection_string()
    {
        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                new Dictionary<string, string?>
                {
                    ["Rum:ConnectionString"] = "CacheBytes=8M;Lease=5s",
                    ["Rum:Lease"] = "00:01:00",
                    ["Rum:Silos:0"] = "a",
                    ["Rum:Silos:1"] = "b:7",
                    ["ConnectionStrings:rum"] = "WaitThreads=2",
                    ["Wrong:CacheByte"] = "8M",
                }
            )
            .Build();
        using ServiceProvider services = new ServiceCollection()
            .AddRumClient(configuration.GetSection("Rum"))
            .AddKeyedRumClient("string", configuration.GetSection("ConnectionStrings:rum"))
            .AddKeyedRumClient("wrong", configuration.GetSection("Wrong"))
            .AddKeyedRumClient("released", null)
            .BuildServiceProvider();
        var options = services.GetRequiredService<IOptionsMonitor<RumClientOptions>>();
        Assert.Equal(RumClientOptions.Parse("CacheBytes=8M;Lease=1m;Silos=a,b:7"), options.CurrentValue);
        Assert.Equal(2, options.Get("string").WaitThreads);
        Assert.Equal(new(), options.Get("released"));
        Assert.Contains("'CacheByte'", Assert.Throws<RumConfigurationException>(() => options.Get("wrong")).Message);
    }
}
