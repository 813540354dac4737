using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.Documents;

/// <summary>
/// The client of docs/using/orleans.md, word for word, against a silo that was started with nothing but the plane's
/// name.
/// </summary>
public sealed class ClientSampleTests(OrleansSilo silo)
{
    [Fact]
    public async Task The_documents_client_connects_and_writes()
    {
        string source = File.ReadAllText(
            Path.Combine(Repository.Root, "tests/Rum.Grains/Orleans/Documents/ClientSampleTests.cs")
        );
        string[] parts = source.Split("        // ---\n");
        Assert.Equal(3, parts.Length);
        Assert.Contains(
            parts[1].Replace("\n        ", "\n").TrimStart(),
            File.ReadAllText(Path.Combine(Repository.Root, "docs", "using/orleans.md"))
        );
        Needs.Userfaultfd();
        IHost host = await RunAsync([OrleansSettings.GatewayOf(silo.Processes.Cluster.Address(0))])
            .WaitAsync(Eventually.Patience);
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private static async Task<IHost> RunAsync(IPEndPoint[] gateways)
    {
        // ---
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder
            .Services.AddRumClient(options => options.CacheBytes = 64 << 20)
            .UseOrleans(client => client.UseStaticClustering(gateways));
        IHost host = builder.Build();
        await host.StartAsync();
        RumClient rum = host.Services.GetRequiredService<RumClient>();
        await using (RumSegment users = await rum.AllocateAsync(1 << 20, RumAllocation.Named("users")))
            users.Write(0, 42L);
        await host.StopAsync();
        // ---
        return host;
    }
}
