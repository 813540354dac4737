using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.Transport.Tests.Conformance;

namespace Rum.Transport.Tests.Udp;

/// <summary>Segmentation and receive offload, and routes whose MTU differs or changes.</summary>
public sealed class OffloadTests
{
    private const int Frames = 64,
        Payload = 1024;
    private const long TimeoutNs = 20_000_000_000;

    [Fact]
    public void Equal_frames_leave_as_few_messages_and_come_out_one_by_one_in_order()
    {
        using var pair = new UdpPair(IPAddress.Loopback);
        SendBurst((UdpDriver)pair.Client, pair.ServerAddress, Payload);
        Assert.Equal(2, ((UdpDriver)pair.Client).SegmentedMessages);
        var rx = new RxFrame[5];
        Assert.Equal(1, Polling.WaitReadable([pair.Server.WaitDescriptor], TimeoutNs));
        Assert.Equal(rx.Length, pair.Server.Receive(rx));
        pair.Server.Release();
        // The socket is empty, but the driver is not.
        Assert.False(pair.Server.PrepareWait());
        ExpectFrames(pair.Server, first: rx.Length);
        Assert.True(pair.Server.PrepareWait());
    }

    [Fact]
    public void A_receiver_without_offload_gets_a_datagram_for_each_frame()
    {
        using var plain = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        plain.ReceiveTimeout = (int)(TimeoutNs / 1_000_000);
        plain.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using UdpDriver sender = UdpDriver.Toward([(IPEndPoint)plain.LocalEndPoint!]);
        SendBurst(sender, UdpPeer.From((IPEndPoint)plain.LocalEndPoint!), Payload);
        byte[] datagram = new byte[1 << 16];
        for (int i = 0; i < Frames; i++)
            Assert.Equal(FrameHeader.Size + Payload, plain.Receive(datagram));
    }

    [Fact]
    [Trait("kind", "long")]
    public void Frames_that_the_kernel_refuses_to_segment_are_sent_singly() =>
        InNamespace(net =>
        {
            Run(net, "ip link set lo mtu 1500");
            using var pair = new UdpPair(IPAddress.Loopback, 4096);
            SendBurst((UdpDriver)pair.Client, pair.ServerAddress, 4096);
            Assert.Equal(0, ((UdpDriver)pair.Client).SegmentedMessages);
            ExpectFrames(pair.Server, first: 0);
        });

    [Fact]
    public void The_offload_can_be_turned_off()
    {
        using UdpDriver driver = UdpDriver.Bind(
            new IPEndPoint(IPAddress.Loopback, 0),
            new UdpDriverOptions { Offload = false }
        );
        SendBurst(driver, UdpPeer.From(driver.LocalEndPoint), Payload);
        Assert.Equal(0, driver.SegmentedMessages);
        ExpectFrames(driver, first: 0);
    }

    // Loopback hands a segmented send over whole, so the rule meets those and no single packet.
    [Theory]
    [InlineData("dport")]
    [InlineData("sport")]
    [Trait("kind", "long")]
    public void Pages_go_singly_where_segmented_sends_vanish(string direction) =>
        InNamespace(net =>
        {
            Run(net, "ip link set lo mtu 1500");
            var pair = new UdpPair(IPAddress.Loopback);
            using var pages = new KeyedPages(pair);
            Drop(net, $"udp {direction} {((UdpDriver)pair.Server).LocalEndPoint.Port} meta length gt 1500");
            pages.WriteAll(1, 4 * KeyedPages.Run);
            pages.ReadAll(1, 4 * KeyedPages.Run);
            long before = SegmentedMessages(pair);
            pages.WriteAll(2, KeyedPages.Run);
            pages.ReadAll(2, KeyedPages.Run);
            Assert.Equal(before, SegmentedMessages(pair));
        });

    [Fact]
    [Trait("kind", "long")]
    public void Ordinary_loss_leaves_the_offload_on() =>
        InNamespace(net =>
        {
            Run(net, "ip link set lo mtu 1500");
            var pair = new UdpPair(IPAddress.Loopback);
            using var pages = new KeyedPages(pair);
            Drop(net, "numgen inc mod 23 eq 22");
            pages.WriteAll(1, 32 * KeyedPages.Run);
            long before = SegmentedMessages(pair);
            pages.ReadAll(1, 8 * KeyedPages.Run);
            Assert.NotEqual(0, pages.Client.Counters.CongestionEvents);
            Assert.InRange(SegmentedMessages(pair) - before, 8, long.MaxValue);
        });

    [Theory]
    [InlineData("0.0.0.0", "10.9.0.1", "10.9.0.2")]
    [InlineData("::", "10.9.0.1", "10.9.0.2")]
    [InlineData("::", "fd00::1", "fd00::2")]
    [Trait("kind", "long")]
    public void Replies_come_from_the_address_that_was_asked_while_it_exists(string any, string first, string second) =>
        InNamespace(net =>
        {
            Assert.SkipWhen(any == "::" && !Socket.OSSupportsIPv6, "No IPv6.");
            if (any == "::")
                File.WriteAllText("/proc/sys/net/ipv6/conf/lo/disable_ipv6", "0");
            Run(net, $"ip address add {first} dev lo nodad");
            Run(net, $"ip address add {second} dev lo nodad");
            using UdpDriver silo = UdpDriver.Bind(new IPEndPoint(IPAddress.Parse(any), 7400)),
                client = UdpDriver.Bind(new IPEndPoint(IPAddress.Parse(first), 0));
            PeerAddress asked = UdpPeer.From(new IPEndPoint(IPAddress.Parse(second), 7400));
            SendBurst(client, asked, Payload);
            ExpectFrames(silo, first: 0);
            SendBurst(silo, UdpPeer.From(client.LocalEndPoint), Payload);
            Assert.Equal(2, silo.SegmentedMessages);
            Assert.Equal(asked, ExpectFrames(client, first: 0));
            Run(net, $"ip address delete {second} dev lo");
            SendBurst(silo, UdpPeer.From(client.LocalEndPoint), Payload);
            Assert.NotEqual(asked, ExpectFrames(client, first: 0));
        });

    [Fact]
    [Trait("kind", "long")]
    public void Each_peer_has_the_mtu_of_its_own_route() =>
        InNamespace(net =>
        {
            Assert.True(net.TryAddWire("narrow", "narrow1", 1500, out string why), why);
            Assert.True(net.TryAddWire("wide", "wide1", 9000, out why), why);
            Run(net, "ip address add 10.1.0.1/24 dev narrow");
            Run(net, "ip address add 10.2.0.1/24 dev wide");
            IPEndPoint narrow = IPEndPoint.Parse("10.1.0.2:7400"),
                wide = IPEndPoint.Parse("10.2.0.2:7400");
            using UdpDriver driver = UdpDriver.Toward([narrow, wide]);
            Assert.Equal(
                (1344, 4096),
                (driver.MaxPayloadTo(UdpPeer.From(narrow)), driver.MaxPayloadTo(UdpPeer.From(wide)))
            );
        });

    [Fact]
    [Trait("kind", "long")]
    public void Pages_follow_the_mtu_down_and_up_again() =>
        InNamespace(net =>
        {
            using var pages = new KeyedPages(new UdpPair(IPAddress.Loopback));
            int round = 0;
            foreach ((int mtu, int packets) in new[] { (9000, 1), (1500, 4), (3000, 2), (9000, 1) })
            {
                Run(net, $"ip link set lo mtu {mtu}");
                long expected = KeyedPages.Run * packets;
                for (var waited = Stopwatch.StartNew(); ; )
                {
                    DriverCounters before = pages.Counters;
                    pages.WriteAll(++round, KeyedPages.Run);
                    DriverCounters written = pages.Counters;
                    pages.ReadAll(round, KeyedPages.Run);
                    (long, long) seen = (
                        written.FramesSent - before.FramesSent,
                        pages.Counters.FramesReceived - written.FramesReceived
                    );
                    if (seen == (expected, expected))
                        break;
                    Assert.True(waited.Elapsed.TotalNanoseconds < TimeoutNs, $"At MTU {mtu} the packets are {seen}.");
                }
            }
        });

    private static void InNamespace(Action<NetworkNamespace> test)
    {
        NetworkNamespace? net = NetworkNamespace.TryCreate(out string why);
        Assert.SkipWhen(net is null, why);
        net!.Run(() =>
        {
            test(net);
            return true;
        });
    }

    private static void Run(NetworkNamespace net, string command) =>
        Assert.True(net.TryRun(command, out string said), said);

    private static void Drop(NetworkNamespace net, string packets)
    {
        Assert.SkipUnless(net.TryRun("nft add table ip t", out string why), why);
        Run(net, "nft add chain ip t c { type filter hook input priority 0 ; }");
        Run(net, $"nft add rule ip t c {packets} drop");
    }

    private static long SegmentedMessages(UdpPair pair) =>
        ((UdpDriver)pair.Client).SegmentedMessages + ((UdpDriver)pair.Server).SegmentedMessages;

    private static void SendBurst(UdpDriver from, PeerAddress to, int payload)
    {
        using var frames = new TestFrames(Frames);
        for (int i = 0; i < Frames; i++)
            frames.Fill(i, to, (uint)i, payload);
        Assert.Equal(Frames, from.Send(frames.Tx));
    }

    /// <summary>Returns the sender.</summary>
    private static PeerAddress ExpectFrames(IDriver driver, int first)
    {
        var rx = new RxFrame[7];
        for (uint next = (uint)first; next < Frames; driver.Release())
        {
            if (driver.PrepareWait())
                Assert.Equal(1, Polling.WaitReadable([driver.WaitDescriptor], TimeoutNs));
            foreach (RxFrame frame in rx.AsSpan(0, driver.Receive(rx)))
                Assert.Equal(next++, TestFrames.Verify(frame));
        }
        return rx[0].Peer;
    }
}
