using System.Diagnostics;
using System.Runtime.InteropServices;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Frames;
using Rum.Transport.Tests.Conformance;

namespace Rum.Transport.Tests.Dpdk;

/// <summary>What is DPDK's own: copies, foreign frames, frames made by hand.</summary>
[Collection("dpdk")]
public sealed unsafe class DpdkDriverTests
{
    private const int PageBytes = 4096;

    [Theory]
    [InlineData("vhost", "", 0)]
    [InlineData("packet", "", 0)]
    [InlineData("vhost", "--copy", PageBytes)]
    [InlineData("packet", "--copy", PageBytes)]
    public void A_page_is_sent_from_its_place_and_received_in_the_ports_buffer(
        string way,
        string options,
        int copiedPerPage
    )
    {
        const int Pages = 20;
        using DpdkPair pair =
            way == "vhost" ? DpdkPair.Vhost(options) : DpdkPair.Kernel(DpdkPair.PacketSocket, 9000, options);
        using var frames = new TestFrames(Pages);
        // The client speaks first, so that the server's frames find their way on every kind of wire.
        for (int i = 0; i < Pages; i++)
            frames.Fill(i, pair.ClientDriver.Address, (uint)i, PageBytes);
        Assert.Equal(Pages, pair.Server.Send(frames.Tx));
        Receive(pair.Client, Pages);
        Assert.Equal(Pages * copiedPerPage, pair.Server.Counters.BytesCopiedSending);
        Assert.Equal(0, pair.Client.Counters.BytesCopiedReceiving);
    }

    [Theory]
    [InlineData("vhost", 0, 1)]
    [InlineData("packet", 0, 1)]
    [InlineData("vhost", PageBytes, 5)]
    [InlineData("packet", PageBytes, 5)]
    [InlineData("xdp", 0, 1)]
    public void Frames_to_one_peer_travel_together_as_far_as_the_mtu_lets_them(
        string way,
        int payload,
        int ethernetFrames
    )
    {
        const int Frames = 10;
        using DpdkPair pair =
            way == "vhost" ? DpdkPair.Vhost()
            : way == "packet" ? DpdkPair.Kernel(DpdkPair.PacketSocket, 9000)
            : DpdkPair.Kernel(DpdkPair.Xdp, 3000);
        using var frames = new TestFrames(Frames);
        for (int i = 0; i < Frames; i++)
            frames.Fill(i, pair.ClientDriver.Address, (uint)i, payload);
        // The server sends from the pages' place where it can. A vhost port says nothing of its own frames until it has
        // a peer.
        long before = pair.ServerDriver.Port.ReadCounters().FramesSent;
        Assert.Equal(Frames, pair.Server.Send(frames.Tx));
        // Taken three at a time: a buffer is held until its last frame was looked at.
        Assert.Equal(Enumerable.Range(0, Frames).Select(i => (uint)i), Receive(pair.Client, Frames, burst: 3));
        Assert.Equal(ethernetFrames, pair.ServerDriver.Port.ReadCounters().FramesSent - before);
        Assert.Equal((Frames, 0L), (pair.Client.Counters.FramesReceived, pair.Client.Counters.BytesCopiedReceiving));
    }

    [Fact]
    public void What_travels_behind_a_frame_is_judged_alone()
    {
        using DpdkPair pair = DpdkPair.Vhost();
        using var frames = new TestFrames(1);
        frames.Fill(0, pair.ServerAddress, 3, 100);
        byte[] good = new Span<byte>(frames.Tx[0].Header, 228).ToArray();
        // A rest that is no frame, and one whose length is a lie: that is for the room above.
        RawFrames.Send(
            pair.ClientDriver,
            pair.ServerDriver.Port.Mac,
            DpdkOptions.DefaultEtherType,
            [.. good, .. new byte[100]]
        );
        RawFrames.Send(
            pair.ClientDriver,
            pair.ServerDriver.Port.Mac,
            DpdkOptions.DefaultEtherType,
            [.. good, .. good.AsSpan(0, 200)]
        );
        var rx = new RxFrame[8];
        var lengths = new List<int>();
        Assert.True(
            SpinWait.SpinUntil(
                () =>
                {
                    int got = pair.Server.Receive(rx);
                    for (int i = 0; i < got; i++)
                        lengths.Add(rx[i].PayloadLength);
                    pair.Server.Release();
                    return lengths.Count == 3;
                },
                20_000
            ),
            "Three frames didn't come within 20 s."
        );
        Assert.Equal([100, 100, 72], lengths);
        Assert.Equal(1, pair.Server.Counters.FramesDropped);
    }

    [Fact]
    public void Frames_that_are_not_ours_are_counted_and_not_reported()
    {
        using DpdkPair pair = DpdkPair.Vhost();
        byte[] content = new byte[200];
        RawFrames.Send(pair.ClientDriver, pair.ServerDriver.Port.Mac, 0x0806, content);
        RawFrames.Send(pair.ClientDriver, 0x0000_1234_5602, DpdkOptions.DefaultEtherType, content);
        RawFrames.Send(pair.ClientDriver, pair.ServerDriver.Port.Mac, DpdkOptions.DefaultEtherType, new byte[5]);
        RawFrames.Send(
            pair.ClientDriver,
            pair.ServerDriver.Port.Mac,
            DpdkOptions.DefaultEtherType,
            new byte[128 + PageBytes + 1]
        );
        using var frames = new TestFrames(1);
        frames.Fill(0, pair.ServerAddress, 3, 100);
        Assert.Equal(1, pair.Client.Send(frames.Tx));
        Assert.Equal([3u], Receive(pair.Server, 1));
        Assert.Equal((2L, 2L), (pair.Server.Counters.FramesForeign, pair.Server.Counters.FramesDropped));
    }

    [Fact]
    public void Datagrams_with_broken_headers_are_dropped()
    {
        // Not over a packet socket: there the kernel keeps fragments until they are whole.
        using DpdkPair pair = DpdkPair.Vhost("--ip 10.77.0.1/24");
        byte[] good = Datagram(),
            sum = Datagram(),
            fragment = Datagram(),
            shortened = Datagram(),
            foreign = Datagram();
        sum[10] ^= 1;
        fragment[6] = 0x20;
        Reseal(fragment);
        shortened[25] = 100;
        foreign[19] = 9;
        Reseal(foreign);
        foreach (byte[] one in (byte[][])[sum, fragment, shortened, foreign, good])
            RawFrames.Send(pair.ClientDriver, pair.ServerDriver.Port.Mac, 0x0800, one);
        Assert.Single(Receive(pair.Server, 1));
        Assert.Equal((1L, 3L), (pair.Server.Counters.FramesForeign, pair.Server.Counters.FramesDropped));
    }

    [Fact]
    public void Both_ends_agree_on_the_smaller_MTU()
    {
        using DpdkPair pair = DpdkPair.Kernel(DpdkPair.PacketSocket, 9000, "", "--mtu 1500");
        using var frames = new TestFrames(1);
        frames.Fill(0, pair.ClientDriver.Address, 1, 0);
        Assert.Equal(PageBytes, pair.Server.MaxPayloadTo(pair.ClientDriver.Address));
        Assert.Equal(1, pair.Server.Send(frames.Tx));
        // The probes go ahead of the frame, and are not reported.
        Assert.Equal([1u], Receive(pair.Client, 1));
        var rx = new RxFrame[8];
        Assert.True(
            SpinWait.SpinUntil(
                () =>
                    pair.Server.Receive(rx) == 0
                    && pair.Server.MaxPayloadTo(pair.ClientDriver.Address) == pair.Client.Traits.MaxPayload,
                20_000
            ),
            "The MTU did not fall within 20 s."
        );
    }

    [Fact]
    public void A_peer_that_hung_up_is_noticed()
    {
        using DpdkPair pair = DpdkPair.Vhost();
        Assert.False(pair.Client.Disconnected);
        pair.KillServer();
        Assert.True(
            SpinWait.SpinUntil(
                () =>
                {
                    if (pair.Client.PrepareWait())
                        pair.Client.FinishWait();
                    return pair.Client.Disconnected;
                },
                20_000
            ),
            "The client didn't notice within 20 s."
        );
    }

    private static List<uint> Receive(IDriver driver, int count, int burst = 16)
    {
        var rx = new RxFrame[burst];
        var seen = new List<uint>();
        long start = Stopwatch.GetTimestamp();
        while (seen.Count < count)
        {
            int got = driver.Receive(rx);
            for (int i = 0; i < got; i++)
                seen.Add(TestFrames.Verify(rx[i]));
            driver.Release();
            if (Stopwatch.GetElapsedTime(start) > TimeSpan.FromSeconds(60))
                Assert.Fail($"{seen.Count} of {count} frames came within a minute.");
        }
        return seen;
    }

    /// <summary>An IPv4 packet from 10.77.0.2 to 10.77.0.1 with a frame of 128 bytes in UDP.</summary>
    private static byte[] Datagram()
    {
        byte[] bytes = new byte[28 + 128];
        bytes[0] = 0x45;
        bytes[3] = (byte)bytes.Length;
        bytes[8] = 64;
        bytes[9] = 17;
        (bytes[12], bytes[13], bytes[15]) = (10, 77, 2);
        (bytes[16], bytes[17], bytes[19]) = (10, 77, 1);
        (bytes[20], bytes[21], bytes[22], bytes[23]) = (7400 >> 8, 7400 & 255, 7400 >> 8, 7400 & 255);
        bytes[25] = 8 + 128;
        // The frame's magic and, as its token, the complement of its number, as TestFrames has it.
        (bytes[28], bytes[29]) = (0x52, 0x55);
        bytes.AsSpan(28 + (int)Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.Token)), sizeof(ulong)).Fill(0xFF);
        Reseal(bytes);
        return bytes;
    }

    private static void Reseal(byte[] packet)
    {
        packet[10] = packet[11] = 0;
        uint sum = 0;
        for (int i = 0; i < 20; i += 2)
            sum += (uint)((packet[i] << 8) | packet[i + 1]);
        while (sum > 0xFFFF)
            sum = (sum & 0xFFFF) + (sum >> 16);
        ushort complement = (ushort)~sum;
        (packet[10], packet[11]) = ((byte)(complement >> 8), (byte)complement);
    }
}
