using Microsoft.Extensions.Caching.Distributed;
using Orleans.Storage;

namespace Rum.Map.Bench;

/// <summary>One operation on 16,384 keys with values of 256 bytes. The call takes the number of a key.</summary>
internal sealed record Workload(string Name, Func<int, Task> Call)
{
    public const int Keys = 16_384;

    private const int ValueBytes = 256;

    /// <summary>Each write comes before the read that needs its entries.</summary>
    public static Workload[] All(IDistributedCache cache, IGrainStorage storage)
    {
        byte[] value = new byte[ValueBytes];
        Random.Shared.NextBytes(value);
        var expiry = new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1) };
        string[] keys = [.. Enumerable.Range(0, Keys).Select(static key => $"key-{key}")];
        GrainId[] grains = [.. keys.Select(static key => GrainId.Create("bench", key))];
        GrainState<byte[]>[] states = [.. keys.Select(_ => new GrainState<byte[]>(value))];
        return
        [
            new("cache.set", key => cache.SetAsync(keys[key], value, expiry)),
            new("cache.get", async key => Check(await cache.GetAsync(keys[key]))),
            new("grain.write", key => storage.WriteStateAsync("state", grains[key], states[key])),
            new("grain.read", async key =>
            {
                await storage.ReadStateAsync("state", grains[key], states[key]);
                Check(states[key].State);
            }),
        ];
    }

    /// <summary>Touches every key, and runs long enough for the JIT compilers of both ends to finish.</summary>
    public async Task WarmAsync()
    {
        await Parallel.ForAsync(0, Keys, new ParallelOptions { MaxDegreeOfParallelism = 64 }, (key, _) =>
            new(Call(key))
        );
        await new Measurement(this, 64).RunAsync(TimeSpan.FromSeconds(1));
        await new Measurement(this, 1).RunAsync(TimeSpan.FromSeconds(1));
    }

    private static void Check(byte[]? read)
    {
        if (read?.Length != ValueBytes)
            throw new InvalidDataException("a value that was written is missing");
    }
}
