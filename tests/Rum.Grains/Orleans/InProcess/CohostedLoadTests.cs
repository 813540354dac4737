using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.InProcess;

/// <summary>A silo and plain loads in one process would deadlock at a garbage collection.</summary>
public sealed class CohostedLoadTests(OrleansSilo other)
{
    private static readonly IPEndPoint Self = new(IPAddress.Loopback, Ports.Free());

    private static SiloSettings Settings =>
        new()
        {
            Self = Self,
            Silos = [Self],
            Name = "one",
            Memory = 64 << 20,
            Dev = true,
        };

    [Fact]
    public async Task Plain_loads_are_refused_and_copies_and_pins_work_during_collections()
    {
        Needs.Userfaultfd();
        using var stop = new CancellationTokenSource();
        await using SiloNode node = SiloNode.Create(Settings, NullLoggerFactory.Instance);
        await node.StartAsync(NullLoggerFactory.Instance, stop.Token);
        Task running = node.RunAsync(static () => { }, stop.Token);
        await Eventually.Async(() => node.Ready, "the silo is ready");
        await using (RumClient client = await RumClient.ConnectAsync(new() { Silos = $"{Self}", CacheBytes = 1 << 20 }))
        {
            await using RumSegment segment = await client.AllocateAsync(4 << 20);
            nint memory = RumMemory.Alloc(1 << 20);
            Refused(() => segment.DangerousGetSpan(0, 1));
            Refused(() => new RumArray<int>(segment).DangerousGetReference(0)++);
            Refused(() => RumMemory.Span(memory, 1));
            Refused(() => RumMemory.Span<long>(memory, 1));
            Refused(() => RumMemory.At<long>(memory, 1)++);
            RumMemory.Pin(memory, 4096);
            RumMemory.Span(memory, 4096).Fill(1);
            Refused(() => RumMemory.Span(memory, 8193));
            RumMemory.Unpin(memory, 4096);

            Task counting = Task.Run(() => CountAsync(segment));
            while (!counting.IsCompleted)
            {
                GC.Collect(0);
                await Task.Yield();
            }
            await counting;
        }
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_silo_does_not_start_beside_plain_loads()
    {
        await using (RumClient client = await other.ConnectAsync())
        {
            (await client.AllocateAsync(1)).DangerousGetSpan(0, 1)[0] = 1;
            var refused = Assert.Throws<SiloStartException>(() =>
                SiloNode.Create(Settings, NullLoggerFactory.Instance)
            );
            Assert.Contains("plain loads", refused.Message);
        }
        await SiloNode.Create(Settings, NullLoggerFactory.Instance).DisposeAsync();
    }

    private static void Refused(Action load) =>
        Assert.Contains("A silo runs in this process", Assert.Throws<RumConfigurationException>(load).Message);

    private static async Task CountAsync(RumSegment segment)
    {
        for (int round = 0; round < 2; round++)
        for (long at = 0; at < segment.Length; at += 8192)
        {
            Assert.Equal(round, segment.Read<byte>(at));
            using RumPin pin = await segment.PinAsync(at, 1);
            segment.DangerousGetSpan(at, 1)[0]++;
        }
    }
}
