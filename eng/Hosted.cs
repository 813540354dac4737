// Part of the program that eng/packages.sh builds: what trimming and Native AOT are most likely to break.
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Rum;

internal static partial class Hosted
{
    /// <summary>Each form of the program finds an equal key in the dictionary that the first one wrote.</summary>
    internal static async Task<int> RunAsync(string connectionString)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRumClient(connectionString).AddHealthChecks().AddRumClient();
        using IHost host = builder.Build();
        await host.StartAsync();
        var people = await RumDictionary<Key, Person>.OpenOrCreateAsync(
            host.Services.GetRequiredService<RumClient>(),
            "people",
            new RumDictionaryOptions<Key> { Serializer = new RumJsonSerializer(Json.Default.Options) }
        );
        people.TryAdd(new Key(1, 1.0m), new Person("Ada"));
        HealthReport health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Console.WriteLine($"{health.Status} {people[new Key(1, 1.00m)].Name}");
        int wrong = people.Count == 1 ? 0 : 1;
        await host.StopAsync();
        return wrong;
    }

    private readonly record struct Key(byte Kind, decimal Amount);

    private sealed record Person(string Name);

    [JsonSerializable(typeof(Person))]
    private sealed partial class Json : JsonSerializerContext;
}
