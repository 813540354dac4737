using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>
/// No two frames of a process have the same number (docs/internals/protocol.md): it is what a sealed frame's nonce is
/// made of.
/// </summary>
public sealed unsafe class PacketNumberTests
{
    [Fact]
    public void No_number_is_used_twice_whoever_sends_and_whatever_is_cut_or_sent_again()
    {
        var seen = new Seen();
        using var network = new SimulatedNetwork(3, new SimulatedNetworkOptions { MaxPayload = 1344 });
        byte* page = stackalloc byte[Layout.PageSize];
        for (int socket = 0; socket < 3; socket++)
        {
            using var sender = new ControlSender(new Recorder(network.CreateEndpoint(), seen));
            for (int i = 0; i < 3; i++)
                sender.Send(SimulatedNetwork.AddressOf(0), new ReadOnlySpan<byte>(page, Layout.PageSize));
            var ask = new ControlClientOptions
            {
                ClockNs = () => network.NowNs,
                Wait = ns => network.AdvanceTo(network.NowNs + ns),
            };
            using var client = new ControlClient(
                new Recorder(network.CreateEndpoint(), seen),
                [SimulatedNetwork.AddressOf(0)],
                ask
            );
            Assert.Equal(RumError.Unavailable, client.Call(default, [1], TimeSpan.FromSeconds(1)).Error);
            var known = new Dictionary<ulong, PeerAddress>();
            SiloDiscovery.Ask(
                new Recorder(network.CreateEndpoint(), seen),
                SimulatedNetwork.AddressOf(0),
                1,
                1_000_000,
                known
            );
        }
        Assert.InRange(seen.Numbers.Count, 3 * 3 * 4, int.MaxValue);
        Assert.DoesNotContain(0ul, seen.Numbers);
    }

    [Fact]
    public void Takers_have_blocks_to_themselves()
    {
        var numbers = new HashSet<ulong>();
        var takers = new PacketNumbers[3];
        for (int i = 0; i < 200_000; i++)
        for (int taker = 0; taker < takers.Length; taker++)
            Assert.True(numbers.Add(takers[taker].Take()));
    }

    private sealed class Seen
    {
        public HashSet<ulong> Numbers { get; } = [];
    }

    /// <summary>Notes what goes out.</summary>
    private sealed class Recorder(IDriver inner, Seen seen) : IDriver
    {
        public DriverTraits Traits => inner.Traits;

        public DriverCounters Counters => inner.Counters;

        public int WaitDescriptor => inner.WaitDescriptor;

        public int Send(ReadOnlySpan<TxFrame> frames)
        {
            foreach (ref readonly TxFrame frame in frames)
                Assert.True(seen.Numbers.Add(((FrameHeader*)frame.Header)->PacketNumber), "a number was used twice");
            return inner.Send(frames);
        }

        public int Receive(Span<RxFrame> frames) => inner.Receive(frames);

        public void Release() => inner.Release();

        public bool PrepareWait() => inner.PrepareWait();

        public void FinishWait() => inner.FinishWait();

        public void Dispose() => inner.Dispose();
    }
}
