using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class SharedMapTests(MapCluster cluster)
{
    [Fact]
    public async Task Clients_of_different_silos_share_entries_and_versions()
    {
        using RumSharedMap one = cluster.Open("shared", silo: 0),
            other = cluster.Open("shared", silo: 1);
        Assert.Null(await one.GetAsync("key"));
        long first = await one.SetAsync("key", "a"u8.ToArray());
        Assert.Null(await other.CompareAndSwapAsync("key", 0, "b"u8.ToArray()));
        long second = (await other.CompareAndSwapAsync("key", first, "c"u8.ToArray()))!.Value;
        RumMapEntry entry = (await one.GetAsync("key"))!.Value;
        Assert.Equal(("c", second), (Encoding.UTF8.GetString(entry.Value), entry.Version));
        Assert.False(await one.CompareAndRemoveAsync("key", first));
        Assert.True(await one.CompareAndRemoveAsync("key", second));
        Assert.False(await other.RemoveAsync("key"));

        await one.SetAsync("", Array.Empty<byte>(), new RumMapExpiry(TimeSpan.MaxValue, TimeSpan.MaxValue));
        Assert.Empty((await other.GetAsync(""))!.Value.Value);
        await one.SetAsync("brief", new byte[1], new RumMapExpiry(TimeSpan.FromMilliseconds(50)));
        await Eventually.Async(async () => await other.GetAsync("brief") is null, "the entry expires");
    }

    [Fact]
    public async Task Batches_counts_and_enumerations_agree()
    {
        using RumSharedMap map = cluster.Open("bulk");
        Assert.Equal((0, 0), (await map.CountAsync(), await map.EnumerateAsync().CountAsync()));
        Assert.Equal(0, await map.GetSizeAsync());
        Dictionary<string, byte[]> entries = Enumerable
            .Range(0, 700)
            .ToDictionary(static key => $"é{key}", static key => new byte[key == 12 ? 50_000 : key]);
        await Assert.ThrowsAsync<ArgumentException>(() =>
            map.SetManyAsync([new("unset", []), new(new('k', 2000), [])])
        );
        await map.SetManyAsync([new("é1", [7, 7]), .. entries]);
        Assert.Equal(entries.Count, await map.CountAsync());
        RumMapEntry?[] read = await map.GetManyAsync(["unset", .. entries.Keys]);
        Assert.Equal(
            [null, .. entries.Values.Select(static value => value.Length)],
            read.Select(static entry => entry?.Value.Length)
        );
        Assert.Equal(
            entries
                .Where(static entry => entry.Key[1] == '1')
                .Select(static entry => (entry.Key, entry.Value.Length))
                .Order(),
            await map.EnumerateAsync("é1")
                .Select(static entry => (entry.Key, entry.Value.Value.Length))
                .Order()
                .ToArrayAsync()
        );
        await map.DeleteAsync();
    }

    [Fact]
    public async Task Concurrent_increments_each_get_another_sum()
    {
        using RumSharedMap one = cluster.Open("shared", silo: 0),
            other = cluster.Open("shared", silo: 1);
        await one.SetAsync("sum", BitConverter.GetBytes((int)'1'));
        await Assert.ThrowsAsync<InvalidOperationException>(() => other.IncrementAsync("sum").AsTask());
        await one.RemoveAsync("sum");
        long[] sums = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(i => (i % 2 == 0 ? one : other).IncrementAsync("sum").AsTask())
        );
        Assert.Equal(Enumerable.Sequence(1L, 200, 1), sums.Order());
    }

    [Fact]
    public async Task Keys_and_values_work_up_to_their_limits_and_are_refused_beyond()
    {
        using RumSharedMap map = cluster.Open("shared");
        string key = new('é', RumSharedMap.MaxKeyBytes / 2);
        byte[] value = new byte[RumSharedMap.MaxValueBytes];
        Random.Shared.NextBytes(value);
        await map.SetAsync(key, value);
        Assert.Contains("1025 bytes; the limit is 1024", await RefusalAsync(key + "x", []));
        Assert.Contains("8388609 bytes; the limit is 8388608", await RefusalAsync(key, [.. value, 0]));
        Assert.Contains("D800", await RefusalAsync("\ud800", []));
        Assert.Contains("future", await RefusalAsync(key, [], new RumMapExpiry(TimeSpan.Zero)));
        foreach (
            RumMapEntry? read in await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => map.GetAsync(key).AsTask()))
        )
            Assert.True(value.AsSpan().SequenceEqual(read!.Value.Value));

        async Task<string> RefusalAsync(string name, byte[] bytes, RumMapExpiry expiry = default) =>
            (await Assert.ThrowsAnyAsync<ArgumentException>(() => map.SetAsync(name, bytes, expiry).AsTask())).Message;
    }

    [Theory]
    [InlineData("a/b", "localhost", "map name")]
    [InlineData("map", "", "endpoint")]
    [InlineData("map", "host:99999", "endpoint")]
    public void Invalid_options_are_refused(string name, string endpoints, string cause) =>
        Assert.Contains(
            cause,
            Assert
                .Throws<ArgumentException>(() => new RumSharedMap(new() { Name = name, Endpoints = endpoints }))
                .Message
        );

    [Fact]
    public async Task More_requests_than_a_connection_holds_all_complete()
    {
        using RumSharedMap map = cluster.Open("shared");
        int[] keys = [.. Enumerable.Range(0, 6000)];
        await Task.WhenAll(keys.Select(key => map.SetAsync($"many {key}", BitConverter.GetBytes(key)).AsTask()));
        RumMapEntry?[] read = await Task.WhenAll(keys.Select(key => map.GetAsync($"many {key}").AsTask()));
        Assert.Equal(keys, read.Select(static entry => BitConverter.ToInt32(entry!.Value.Value)));
    }

    [Fact]
    public async Task A_peer_that_speaks_another_protocol_is_disconnected()
    {
        // The map's client waits until the silo listens, which a plain socket does not.
        using RumSharedMap map = cluster.Open("shared", silo: 0);
        Assert.Null(await map.GetAsync("never set"));
        using var peer = new TcpClient();
        await peer.ConnectAsync(IPEndPoint.Parse(MapCluster.EndpointOf(cluster.Silos, 0)));
        await peer.GetStream().WriteAsync("GET / HTTP/1.1\r\nHost: rum\r\n\r\n"u8.ToArray());
        Task closed = peer.GetStream().CopyToAsync(Stream.Null);
        await Eventually.Async(() => closed.IsCompleted, "the silo closes the connection");
        Assert.Null(await map.GetAsync("never set"));
    }

    [Theory]
    [InlineData(typeof(RumSharedMap))]
    [InlineData(typeof(RumGrainStorageOptions))]
    public void The_client_is_purely_managed_and_platform_neutral(Type type)
    {
        type.Module.GetPEKind(out PortableExecutableKinds kind, out ImageFileMachine machine);
        Assert.Equal((PortableExecutableKinds.ILOnly, ImageFileMachine.I386), (kind, machine));
        // Rum.Core is precompiled here. PlatformTests checks its package.
        Assembly[] used = [type.Assembly, typeof(Core.RumError).Assembly];
        Assert.DoesNotContain(used.SelectMany(static one => one.GetReferencedAssemblies()), static other =>
            other.Name!.StartsWith("Rum.", StringComparison.Ordinal)
            && other.Name is not ("Rum.SharedMap" or "Rum.Core")
        );
        IEnumerable<TypeInfo> types = used.SelectMany(static one => one.DefinedTypes);
        Assert.DoesNotContain(types.SelectMany(static one => one.DeclaredMethods), static method =>
            method.Attributes.HasFlag(MethodAttributes.PinvokeImpl)
        );
    }
}
