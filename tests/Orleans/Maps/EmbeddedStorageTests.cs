using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Configuration;
using Rum.Grains.Tests.InProcess;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.Maps;

/// <summary>Grain state in the RUM silo that the grains' own Orleans silo embeds.</summary>
public sealed class EmbeddedStorageTests
{
    private const int Grains = 20;

    /// <summary>The second silo stops while the first runs, and the first when none is left.</summary>
    [Fact]
    public async Task Grains_use_their_state_from_startup_tasks_until_their_silo_stops()
    {
        var saved = new ConcurrentQueue<string>();
        await using (var cluster = new OwnCluster())
        {
            foreach (string name in (string[])["first", "second"])
            {
                var map = new IPEndPoint(IPAddress.Loopback, Ports.Free());
                SiloSettings settings = cluster.Rum(name) with { Orleans = new() { MapEndpoint = map } };
                await cluster.StartSiloAsync(silo =>
                    silo.AddRum(settings)
                        .AddRumGrainStorageAsDefault(options => options.Map.Endpoints = $"{map}")
                        .Configure<TypeManifestOptions>(options => options.InterfaceImplementations.Add(typeof(Diary)))
                        .AddStartupTask((services, _) => GreetAsync(services.GetRequiredService<IGrainFactory>(), name))
                        .Services.AddSingleton(saved)
                );
            }
        }
        Assert.Equal(Enumerable.Repeat("started stopped", 2 * Grains), saved);
    }

    private static Task<string[]> GreetAsync(IGrainFactory grains, string silo) =>
        Task.WhenAll(Enumerable.Range(0, Grains).Select(key => grains.GetGrain<IVisit>($"{silo} {key}").GreetAsync()));

    // Private, so that Orleans does not add it to the silos of other tests.
    private sealed class Diary(ConcurrentQueue<string> saved) : Grain<List<string>>, IVisit
    {
        public async Task<string> GreetAsync()
        {
            State.Add("started");
            await WriteStateAsync();
            return "";
        }

        public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
        {
            State.Add("stopped");
            await WriteStateAsync();
            await ReadStateAsync();
            saved.Enqueue(string.Join(' ', State));
        }
    }
}
