using System.Globalization;
using System.Net;
using Rum.Grains.Maps;
using Rum.SharedMap.Connections;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

/// <summary>A silo has one bound on what it buffers for all clients of maps.</summary>
[Trait("processes", "new")]
public sealed class MapBufferTests
{
    private const int Clients = 12,
        Keys = 12;

    private static readonly byte[] s_value =
    [
        .. Enumerable.Range(0, MapLimits.ValueBytesMax).Select(i => (byte)(i % 251)),
    ];

    [Theory]
    [InlineData(1)]
    [SoakData(2)]
    [Trait("kind", "long")]
    public async Task Many_clients_of_large_values_stay_within_the_documented_memory(int silos)
    {
        using var cluster = new TestCluster(silos, "--plane", "orleans");
        await cluster.StartAllAsync();
        using var first = new RumSharedMap(OptionsOf(cluster, 0));
        for (int key = 0; key < Keys; key++)
            await first.SetAsync($"{key}", s_value);

        await Task.WhenAll(
            Enumerable
                .Range(0, Clients)
                .Select(async client =>
                {
                    using var map = new RumSharedMap(OptionsOf(cluster, client % silos));
                    await Task.WhenAll(
                        Enumerable
                            .Range(0, Keys)
                            .Select(async key =>
                            {
                                await ReadAsync(map, $"{key}");
                                // It conflicts, so it is buffered but takes no capacity.
                                if (key % 4 == 0)
                                    Assert.Null(await map.CompareAndSwapAsync($"{key}", 1, s_value));
                            })
                    );
                })
        );

        for (int silo = 0; silo < silos; silo++)
            Assert.InRange(PeakMib(cluster.Silo(silo).Id), 0, 256 + 512);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("kind", "long")]
    public async Task Stalled_clients_are_disconnected_when_others_wait(bool whileWriting)
    {
        using var cluster = new TestCluster(1, "--plane", "orleans");
        await cluster.StartAllAsync();
        RumSharedMapOptions options = OptionsOf(cluster, 0);
        using var map = new RumSharedMap(options);
        await map.SetAsync("key", s_value);
        MapRequest request = whileWriting
            ? new(MapOperation.Set, "key"u8.ToArray()) { Version = 1, Value = s_value }
            : new(MapOperation.Get, "key"u8.ToArray());
        List<MapLink> links = [];
        try
        {
            while (links.Count <= MapBuffers.PartBytes / s_value.Length)
            {
                var dialer = new MapDialer(options, static (_, stream, silo) => new StalledConnection(stream, silo));
                links.Add(new MapLink(dialer, options.Name, null));
                MapConnection connection = await links[^1].ConnectAsync();
                // More replies than the kernel's socket buffers hold.
                for (int i = 0; i < 8; i++)
                    _ = connection.SendAsync(request, long.MaxValue);
            }
            await cluster.Silo(0).WaitForErrorAsync("its transfer stalled");
            await map.SetAsync("key", s_value);
            await ReadAsync(map, "key");
        }
        finally
        {
            links.ForEach(static link => link.Dispose());
        }
    }

    [Fact]
    public async Task A_small_reservation_does_not_overtake_a_large_one()
    {
        var silo = new BufferBudget(10);
        var connection = new BufferBudget(8, silo);
        Assert.True(silo.TryReserve(5));
        Task large = connection.ReserveAsync(8);
        Assert.False(large.IsCompleted);
        Assert.False(silo.TryReserve(1));
        silo.Release(5);
        await large.WaitAsync(Eventually.Patience);
        Assert.False(connection.TryReserve(1));
        connection.Release(8);
        Assert.True(silo.TryReserve(10));
    }

    private static async Task ReadAsync(RumSharedMap map, string key) =>
        Assert.True(await map.GetAsync(key) is { } entry && s_value.AsSpan().SequenceEqual(entry.Value));

    private static RumSharedMapOptions OptionsOf(TestCluster cluster, int silo) =>
        new() { Endpoints = MapCluster.EndpointOf(cluster, silo), Timeout = Eventually.Patience };

    private static long PeakMib(int process)
    {
        string line = File.ReadLines($"/proc/{process}/status").Single(static line => line.Contains("VmHWM"));
        return long.Parse(line["VmHWM:".Length..^"kB".Length], CultureInfo.InvariantCulture) >> 10;
    }

    // Like a suspended program: it reads nothing, and sends only the beginning of a large request.
    private sealed class StalledConnection(Stream stream, IPEndPoint silo) : MapConnection(stream, silo)
    {
        protected override void Send(in MapRequest request, bool isAlone, Pending pending)
        {
            byte[] frame = new byte[request.Bytes];
            request.WriteTo(frame);
            Stream.Write(frame, 0, Math.Min(frame.Length, 100));
        }
    }
}
