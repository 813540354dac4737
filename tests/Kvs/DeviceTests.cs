using System.Runtime.InteropServices;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>What the engine needs of its devices without saying so.</summary>
[Collection("session of the test process")]
public sealed class DeviceTests(SharedSilo silo)
{
    [Fact]
    public async Task A_collection_that_changes_while_it_is_saved_leaves_its_page_readable()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "freed", 256 << 20);
        using var client = new RespConnection(hosted.Port);
        // More than the engine gathers for one write.
        string large = new('1', 6 << 20);
        Assert.Equal("+OK\n", client.Ask("SET", "before", large));
        Assert.Equal(":1\n", client.Ask("HSET", "hash", "first", "value"));
        Assert.Equal("+OK\n", client.Ask("SET", "behind", large));
        var objects = (SiloDevice)Internals.Field(Internals.AllocatorOf(hosted.Server.Database), "objectLogDevice");
        string? reply = null;
        objects.BeforeWrite = (_, _, _) => reply ??= client.Ask("HSET", "hash", "second", "value");
        hosted.Server.EvictAll();

        Assert.Equal(":1\n", reply);
        Assert.StartsWith("*3\n", client.Ask("KEYS", "*"), StringComparison.Ordinal);
        Assert.Equal(":2\n", client.Ask("HLEN", "hash"));
    }

    [Fact]
    public async Task Records_are_saved_only_after_the_objects_that_were_written_before()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "order", 32 << 20);
        INamedDeviceFactory folder = hosted.Store.Create("beside");
        using var objects = (SiloDevice)folder.Get(new FileDescriptor("", "hlog_objs"));
        using IDevice records = folder.Get(new FileDescriptor("", "hlog"));
        byte[] bytes = GC.AllocateArray<byte>(32 << 20, pinned: true);
        Array.Fill(bytes, (byte)1);

        Task<long> large = WriteAsync(objects, bytes.Length);
        long seen = await WriteAsync(records, 512);
        await large;
        Assert.Equal(bytes.Length, seen);

        // How many bytes of objects are saved when it ends.
        Task<long> WriteAsync(IDevice device, int length)
        {
            var ended = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
            nint start = Marshal.UnsafeAddrOfPinnedArrayElement(bytes, 0);
            device.WriteAsync(start, 0, 0, (uint)length, (_, _, _, _) => ended.SetResult(objects.File.Length), bytes);
            return ended.Task;
        }
    }
}
