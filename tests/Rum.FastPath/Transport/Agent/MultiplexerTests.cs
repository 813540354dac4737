using System.Net;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.Transport.Tests.Conformance;
using Rum.Transport.Tests.Keys;
using Rum.Transport.Tests.Udp;

namespace Rum.Transport.Tests.Agent;

/// <summary>Threads of one program that share its port.</summary>
public sealed unsafe class MultiplexerTests
{
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public void Each_reply_reaches_its_user_whoever_polls(int seed)
    {
        var random = new Random(seed);
        var port = new ScriptedPort();
        var multiplexer = new PortMultiplexer(port);
        IDriver[] users = [multiplexer.Owner, multiplexer.Join()!, multiplexer.Join()!];
        Queue<(uint, byte)>[] expected = [new(), new(), new()];
        for (int step = 0; step < 3000 || expected.Any(static queue => queue.Count > 0); step++)
        {
            int user = random.Next(users.Length);
            if (step < 3000 && random.Next(3) > 0)
            {
                (uint slot, byte value) = ((uint)random.Next(512), (byte)step);
                Send(users[user], slot);
                port.Arrive(ReplyTo(port.Sent[^1], value));
                expected[user].Enqueue((slot, value));
                continue;
            }
            foreach ((uint, byte) reply in Receive(users[user], random.Next(1, 8)))
                Assert.Equal(expected[user].Dequeue(), reply);
            Assert.InRange(step, 0, 10_000);
        }
        Array.ForEach(users, static user => user.Dispose());
    }

    [Fact]
    public void A_user_that_does_not_read_loses_only_its_own_replies()
    {
        var port = new ScriptedPort();
        var multiplexer = new PortMultiplexer(port);
        using IDriver owner = multiplexer.Owner,
            idle = multiplexer.Join()!;
        Send(idle, 1);
        Send(owner, 2);
        for (int i = 0; i < FrameInbox.Capacity + 5; i++)
        {
            port.Arrive(ReplyTo(port.Sent[0], 1));
            port.Arrive(ReplyTo(port.Sent[1], 2));
            Assert.Equal([(2u, (byte)2)], Receive(owner, 8));
        }
        Assert.Equal((0, 5), (owner.Counters.FramesDropped, idle.Counters.FramesDropped));
    }

    [Fact]
    public void A_damaged_reply_is_dropped_and_a_notice_reaches_all()
    {
        var port = new ScriptedPort();
        var multiplexer = new PortMultiplexer(port);
        using IDriver owner = multiplexer.Owner,
            other = multiplexer.Join()!;
        Send(other, 1);
        byte[] damaged = ReplyTo(port.Sent[0], 1);
        damaged[^1]++;
        port.Arrive(damaged);
        port.Arrive(ScriptedPort.Frame(FrameType.KeysAnswer));
        var frames = new RxFrame[4];
        foreach (IDriver user in (IDriver[])[other, owner])
            Assert.Equal((1, FrameType.KeysAnswer), (user.Receive(frames), ((FrameHeader*)frames[0].Header)->Type));
    }

    [Fact]
    public void A_sleeper_wakes_when_another_has_taken_its_reply_from_the_port_and_when_the_port_closes()
    {
        using var wire = new UdpPair(IPAddress.Loopback);
        var multiplexer = new PortMultiplexer(wire.Client);
        using IDriver sleeper = multiplexer.Join()!;
        Send(sleeper, 7, wire.ServerAddress);
        var request = new RxFrame[1];
        Assert.True(IsReadable(wire.Server, 60) && wire.Server.Receive(request) == 1);
        Assert.True(sleeper.PrepareWait() && !IsReadable(sleeper, 0));
        Send(wire.Server, ReplyTo(ScriptedPort.Copy(request[0].Header, null, 0), 9), request[0].Peer);
        Assert.True(IsReadable(multiplexer.Owner, 60));
        Assert.Empty(Receive(multiplexer.Owner, 8));
        Assert.True(IsReadable(sleeper, 0));
        sleeper.FinishWait();
        Assert.Equal([(7u, (byte)9)], Receive(sleeper, 8));

        Assert.True(sleeper.PrepareWait() && !IsReadable(sleeper, 0));
        multiplexer.Owner.Dispose();
        Assert.True(IsReadable(sleeper, 0) && sleeper.Disconnected);
        Assert.Null(multiplexer.Join());
    }

    private static bool IsReadable(IDriver driver, int seconds) =>
        Polling.WaitReadable([driver.WaitDescriptor], seconds * 1_000_000_000L) == 1;

    private static void Send(IDriver user, uint slot, PeerAddress? to = null)
    {
        byte[] request = ScriptedPort.Frame(FrameType.Read);
        fixed (byte* start = request)
            ((AnyRequest*)start)->RequestSlot = slot;
        Send(user, request, to ?? ScriptedPort.Silo);
    }

    private static void Send(IDriver driver, byte[] frame, PeerAddress to)
    {
        fixed (byte* start = frame)
        {
            var sent = new TxFrame { Peer = to, PayloadLength = frame.Length - FrameHeader.Size };
            sent.Header = start;
            sent.Payload = start + FrameHeader.Size;
            Assert.Equal(1, driver.Send([sent]));
        }
    }

    private static byte[] ReplyTo(byte[] request, byte value)
    {
        byte[] reply = ScriptedPort.Frame(FrameType.Read | FrameType.Answer, 100, value);
        fixed (byte* from = request)
        fixed (byte* start = reply)
        {
            ((AnyReply*)start)->RequestSlot = ((AnyRequest*)from)->RequestSlot;
            FrameCodec.Seal((FrameHeader*)start, start + FrameHeader.Size, true);
        }
        return reply;
    }

    private static List<(uint Slot, byte Value)> Receive(IDriver user, int most)
    {
        var frames = new RxFrame[most];
        List<(uint, byte)> replies = [];
        foreach (RxFrame frame in frames.AsSpan(0, user.Receive(frames)))
            replies.Add((((AnyReply*)frame.Header)->RequestSlot, frame.Payload[frame.PayloadLength - 1]));
        user.Release();
        return replies;
    }
}

/// <summary>A second user of a port that is a UDP socket.</summary>
internal sealed class MultiplexedPair : DriverPair
{
    private readonly UdpPair _wire = new(IPAddress.Loopback);
    private readonly PortMultiplexer _multiplexer;

    public MultiplexedPair() => Client = (_multiplexer = new(_wire.Client)).Join()!;

    public override IDriver Client { get; }

    public override IDriver Server => _wire.Server;

    public override PeerAddress ServerAddress => _wire.ServerAddress;

    public override void KillServer() => _wire.KillServer();

    public override void Dispose()
    {
        Client.Dispose();
        _multiplexer.Owner.Dispose();
        _wire.Dispose();
    }
}

public sealed class SealedMultiplexedConformance : DriverConformance
{
    private protected override DriverPair Create() => new SealedPair(new MultiplexedPair(), aside: false);
}
