namespace Rum.Grains.Tests.Maps;

/// <summary>A map's partitions move off a full silo.</summary>
public sealed class MapCapacityTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task A_map_takes_nine_tenths_of_unequal_silos()
    {
        using var cluster = new TestCluster(2, "--plane", "orleans") { Sizes = ["32M", "80M"] };
        await cluster.StartAllAsync();
        var options = new RumSharedMapOptions { Endpoints = MapCluster.EndpointOf(cluster, 0) };
        options.ConnectTimeout = options.Timeout = Eventually.Patience;
        using var map = new RumSharedMap(options);
        int count = 0;
        while ((await cluster.StatusAsync()).Silos.Sum(static it => it.ChargedBytes - it.ToDropBytes) < 101 << 20)
        {
            for (int end = count + 4; count < end; count++)
                await map.SetAsync($"{count}", ValueOf(count));
        }
        for (int key = 0; key < count; key++)
            Assert.True((await map.GetAsync($"{key}"))?.Value.SequenceEqual(ValueOf(key)), $"key {key} differs");
    }

    private static byte[] ValueOf(int key)
    {
        byte[] value = new byte[256 << 10];
        value.AsSpan().Fill((byte)(1 + (key % 255)));
        return value;
    }
}
