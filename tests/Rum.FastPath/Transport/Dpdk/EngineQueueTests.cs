using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.Transport.Tests.Dpdk;

/// <summary>Engines with queues of one port. A packet socket spreads senders by a hash, as a NIC's RSS does.</summary>
[Collection("dpdk")]
public sealed unsafe class EngineQueueTests
{
    private const int Senders = 100;

    [Theory]
    [InlineData(2, 2), InlineData(3, 4), InlineData(4, 4)]
    public void Each_engine_is_woken_for_its_own_queues_and_answers_probes_there(int engines, int queues)
    {
        using DpdkPair pair = Pair(queues);
        IDriver[] drivers = [pair.ServerDriver, .. pair.ServerDriver.Share(engines)];
        Assert.All(drivers, static driver => Assert.True(driver.PrepareWait()));
        byte[] probe = [0x52, 0x4D, 0, 2, .. new byte[508]];
        for (int sender = 0; sender < Senders; sender++)
        {
            Send(pair, sender, probe);
            Send(pair, sender, new byte[FrameHeader.Size]);
        }
        foreach (IDriver driver in drivers)
        {
            Polling.WaitReadable([driver.WaitDescriptor], 60_000_000_000, out bool woken);
            Assert.True(woken, "an engine was not woken");
            driver.FinishWait();
        }

        var frames = new RxFrame[Senders];
        HashSet<PeerAddress> seen = [];
        bool Poll()
        {
            foreach (IDriver driver in drivers)
            {
                Assert.All(frames[..driver.Receive(frames)], frame => Assert.True(seen.Add(frame.Peer)));
                driver.Release();
            }
            return seen.Count == Senders;
        }
        Assert.True(SpinWait.SpinUntil(Poll, 60_000), $"{seen.Count} of {Senders} frames have arrived");
        Assert.All(drivers, static driver => Assert.NotEqual(0, driver.Counters.FramesReceived));
        Assert.Equal(Senders, pair.ServerDriver.Port.ReadCounters().FramesSent);
        Array.ForEach(drivers[1..], static driver => driver.Dispose());
    }

    [Fact]
    public void More_engines_than_queues_is_an_error_that_says_how_many_are_possible()
    {
        using DpdkPair pair = Pair(queues: 2);
        Assert.EndsWith(
            "has 2 of the 4 queues that --threads 4 needs. Use --threads 2, or give the device more queues.",
            Assert.Throws<DpdkException>(() => pair.ServerDriver.Share(4)).Message
        );
    }

    private static DpdkPair Pair(int queues)
    {
        // The server's device is made first.
        var counts = new Queue<int>([queues, 1]);
        return DpdkPair.Kernel(
            (number, face) => DpdkPair.PacketSocket(number, face).Replace("qpairs=1", $"qpairs={counts.Dequeue()}"),
            mtu: 1500,
            $"--ip 10.9.0.1/24 --queues {queues}",
            "--ip 10.9.0.2/24"
        );
    }

    private static void Send(DpdkPair pair, int sender, byte[] content)
    {
        var framing = new EthernetFraming(
            pair.ClientDriver.Port.Mac,
            DpdkOptions.Parse($"-- --ip 10.9.0.{sender + 10}/24")
        );
        byte[] packet = [.. new byte[framing.Length], .. content];
        fixed (byte* start = packet)
            framing.Write(start, pair.ServerAddress, content.Length);
        RawFrames.Send(pair.ClientDriver, pair.ServerDriver.Port.Mac, 0x0800, packet.AsSpan(framing.LinkLength));
    }
}
