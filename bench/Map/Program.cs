// The distributed cache and the grain storage on RUM and on Redis, by turns. rum-bench starts it with
//   --map ENDPOINT --redis ENDPOINT (--port ORLEANS_PORT | --eviction true)
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;
using Rum.Map.Bench;
using StackExchange.Redis;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
(string map, string redis) = (builder.Configuration["map"]!, builder.Configuration["redis"]!);
if (builder.Configuration.GetValue<bool>("eviction"))
{
    await EvictionBench.RunAsync(map, redis);
    return;
}
builder.Logging.ClearProviders();
builder.Services.AddSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>();
builder.Services.AddRumSharedCache(options => options.Endpoints = map);
builder.UseOrleans(silo =>
    silo.UseLocalhostClustering(builder.Configuration.GetValue<int>("port"), gatewayPort: 0)
        .AddRumGrainStorage("rum", options => options.Map.Endpoints = map)
        .AddRedisGrainStorage("redis", options => options.ConfigurationOptions = ConfigurationOptions.Parse(redis))
);
using IHost host = builder.Build();
await host.StartAsync();
using var redisCache = new RedisCache(new RedisCacheOptions { Configuration = redis });

Workload[] ours = Workload.All(
    host.Services.GetRequiredService<IDistributedCache>(),
    host.Services.GetRequiredKeyedService<IGrainStorage>("rum")
);
Workload[] theirs = Workload.All(redisCache, host.Services.GetRequiredKeyedService<IGrainStorage>("redis"));
foreach (Workload workload in ours.Concat(theirs))
    await workload.WarmAsync();
foreach ((Workload our, Workload their) in ours.Zip(theirs))
{
    foreach (int callers in (int[])[1, 64])
    {
        Measurement[] pair = [new(our, callers), new(their, callers)];
        for (int turn = 0; turn < 8; turn++)
            await pair[turn % 2].RunAsync(TimeSpan.FromMilliseconds(400));
        Console.WriteLine(pair[0].ToJson($"map.{our.Name}.{callers}"));
        Console.WriteLine(pair[1].ToJson($"map.redis.{our.Name}.{callers}"));
    }
}
await host.StopAsync();
