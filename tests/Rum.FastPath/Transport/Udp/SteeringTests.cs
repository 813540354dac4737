using System.Net;
using Rum.Bench;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.Transport.Tests.Keys;

namespace Rum.Transport.Tests.Udp;

/// <summary>Several engines at one UDP port.</summary>
public sealed unsafe class SteeringTests
{
    [Theory]
    [InlineData(2), InlineData(4), InlineData(16)]
    public void A_client_learns_to_reach_each_engine_without_a_hop_under_a_key_of_its_own(int engines)
    {
        using var rig = new EngineRig(engines, TestKeys.Root);
        for (int shard = 0; shard < EngineRig.Shards; shard++)
            rig.Write(shard, 0, (byte)(shard + 1));
        Assert.True(rig.ReadAll(0));
        // Retransmissions of the first writes have been handled by now: each engine has replied to a later request.
        long handedOver = rig.Server.Counters.RequestsHandedOver;
        Assert.NotEqual(0, handedOver);
        for (int shard = 0; shard < EngineRig.Shards; shard++)
            rig.Write(shard, EngineRig.Run, (byte)(shard + 1));
        Assert.True(rig.ReadAll(EngineRig.Run));
        Assert.Equal(handedOver, rig.Server.Counters.RequestsHandedOver);
        Assert.Equal(engines, rig.ClientDriver.Seals.Handshakes);
        Assert.All(rig.Server.Engines, one =>
            Assert.Equal(2 * EngineRig.Run * EngineRig.Shards / engines, one.Counters.PagesWritten)
        );
    }

    [Theory]
    [InlineData(FrameType.Control), InlineData(FrameType.Sign), InlineData(FrameType.Keys)]
    internal void A_control_frame_overtakes_pages_that_overflow_the_socket(FrameType type)
    {
        var small = new UdpDriverOptions { ReceiveBufferBytes = 16 << 10 };
        using var silo = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0), small);
        Assert.Empty(silo.Share(1));
        using var client = UdpDriver.Toward([silo.LocalEndPoint]);
        using var link = new FrameLink(client);
        foreach (FrameType sent in Enumerable.Repeat(FrameType.Write, 500).Append(type))
        {
            link.Begin(sent);
            link.Add(UdpPeer.From(silo.LocalEndPoint), null);
            Assert.True(link.Flush());
        }
        Assert.NotEqual(0u, silo.FramesLost);
        var frames = new RxFrame[1];
        foreach (FrameType expected in (FrameType[])[type, FrameType.Write])
        {
            Assert.Equal(1, silo.Receive(frames));
            Assert.Equal(expected, ((FrameHeader*)frames[0].Header)->Type);
            silo.Release();
        }
    }

    [Fact]
    public void A_frame_at_another_engines_queue_is_counted_and_passed_on()
    {
        using var links = new EngineLinks(2);
        using UdpDriver first = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0)),
            second = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0)),
            client = UdpDriver.Toward([first.LocalEndPoint]);
        IDriver[] engines = links.Steer([first, second]);
        using var link = new FrameLink(client);
        link.Begin(FrameType.Read);
        link.Add(UdpPeer.From(first.LocalEndPoint) with { Engine = 1 }, null);
        Assert.True(link.Flush());
        Polling.WaitReadable([first.WaitDescriptor], 60_000_000_000, out _);
        Assert.Equal([0, 1], engines.Select(static engine => engine.Receive(new RxFrame[1])).ToArray());
        Assert.Equal([1, 0], engines.Select(static engine => engine.Counters.FramesMisdirected));
    }

    [Fact]
    public void The_kernel_steers_by_the_same_rule_as_the_engines()
    {
        using var first = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        UdpDriver[] sockets = [first, .. first.Share(3)];
        using var client = UdpDriver.Toward([first.LocalEndPoint]);
        using var link = new FrameLink(client);
        var frames = new RxFrame[1];
        foreach (
            var (type, named, owner) in ((FrameType, int, int)[])
                [
                    (FrameType.Read, 0, 0),
                    (FrameType.Read, 1, 1),
                    (FrameType.Keys, 2, 2),
                    (FrameType.Read, 3, 0),
                    (FrameType.ReadAnswer, 2, 0),
                    (PieceHeader.PieceType, 0, 0),
                    (PieceHeader.PieceType, 2, 2),
                    (PieceHeader.PieceType, 3, 0),
                ]
        )
        {
            var piece = (PieceHeader*)link.Begin(type);
            // Where a request names its engine, a piece has ciphertext.
            piece->Engine = (byte)(piece->IsPiece ? named : 1);
            link.Add(UdpPeer.From(first.LocalEndPoint) with { Engine = piece->IsPiece ? 1 : named }, null);
            Assert.True(link.Flush());
            Polling.WaitReadable([sockets[owner].WaitDescriptor], 60_000_000_000, out _);
            Assert.Equal(1, sockets[owner].Receive(frames));
            Assert.Equal(owner, SteeredDriver.EngineOf((FrameHeader*)frames[0].Header, sockets.Length));
            sockets[owner].Release();
        }
        // A second silo does not join them.
        Assert.Throws<ErrnoException>(() => UdpDriver.Bind(first.LocalEndPoint));
        Array.ForEach(sockets, static socket => socket.Dispose());
    }
}
