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
                // There is one copy, so the silo that stops earlier must hold no pages.
                SiloSettings settings = cluster.Rum(name) with
                {
                    Memory = name == "first" ? 64 << 20 : 0,
                    Orleans = new() { MapEndpoint = map },
                };
                await cluster.StartSiloAsync(silo =>
                    silo.AddRum(settings)
                        .AddRumGrainStorageAsDefault(options => options.Map.Endpoints = $"{map}")
                        .Configure<TypeManifestOptions>(options => options.InterfaceImplementations.Add(typeof(Diary)))
                        .AddStartupTask((services, _) => GreetAsync(services.GetRequiredService<IGrainFactory>(), name))
                        .Services.AddSingleton(saved)
                );
            }
        }
        Assert.All(saved, static state => Assert.True(state == "started stopped", state));
        Assert.Equal(2 * Grains, saved.Count);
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
            Exception? failure = await Record.ExceptionAsync(WriteStateAsync)
                ?? await Record.ExceptionAsync(ReadStateAsync);
            saved.Enqueue(failure?.Message ?? string.Join(' ', State));
        }
    }
}
