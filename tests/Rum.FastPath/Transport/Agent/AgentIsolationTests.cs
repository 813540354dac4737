using Rum.FastPath.Agent;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Frames;
using Rum.Transport.Tests.Keys;
using static Rum.Transport.Tests.Agent.AgentBed;
using static Rum.Transport.Tests.Agent.ScriptedPort;

namespace Rum.Transport.Tests.Agent;

/// <summary>No program sees or forges another's traffic, and the agent sees no contents.</summary>
public sealed unsafe class AgentIsolationTests : IDisposable
{
    private readonly AgentBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Fact]
    public void An_encrypted_reply_reaches_only_the_program_whose_key_it_names()
    {
        AgentDriver one = _bed.Join(),
            other = _bed.Join();
        byte[] reply = Encrypted(FrameType.ReadAnswer, one.Fit(7));
        // Naming a key id in a request gives no claim to it.
        Send(other, Encrypted(FrameType.Read, one.Fit(7)));
        _bed.Run();
        _bed.Port.Arrive(reply);
        _bed.Run();
        Assert.Equal([reply], ReceiveAll(one));
        Assert.Empty(ReceiveAll(other));
        Assert.Empty(_bed.ForOwner);
    }

    [Theory]
    [InlineData(5u)]
    [InlineData(uint.MaxValue)]
    public void A_plain_reply_returns_to_the_sender_even_if_it_names_the_slot_of_another(uint slot)
    {
        AgentDriver one = _bed.Join(),
            other = _bed.Join();
        byte[] request = Frame(FrameType.Read);
        HeaderOf(request).Slot = one.Fit(slot);
        Send(other, request);
        _bed.Run();
        byte[] reply = Assert.Single(_bed.Port.Sent);
        Assert.Equal(ChecksumOf(reply), HeaderOf(reply).Crc);
        HeaderOf(reply).Type = FrameType.ReadAnswer;
        _bed.Port.Arrive(reply);
        HeaderOf(reply).Crc = ChecksumOf(reply);
        _bed.Port.Arrive(reply);
        _bed.Run();
        Assert.Equal(slot, HeaderOf(Assert.Single(ReceiveAll(other))).Slot);
        Assert.Empty(ReceiveAll(one));
        Assert.Equal(1, _bed.Agent.Counters.RepliesDropped);
    }

    [Fact]
    public void Late_replies_to_a_program_that_exited_do_not_reach_its_successor()
    {
        AgentDriver first = _bed.Join();
        uint key = first.Fit(7);
        first.Dispose();
        _bed.Run();
        Assert.Equal(0, _bed.Agent.Counters.Programs);
        AgentDriver second = _bed.Join();
        _bed.Port.Arrive(Encrypted(FrameType.ReadAnswer, key));
        _bed.Run();
        Assert.Empty(ReceiveAll(second));
        Assert.Equal(1, _bed.Agent.Counters.RepliesDropped);
    }

    [Fact]
    public void A_notice_reaches_the_program_that_used_the_key_and_the_ports_owner()
    {
        AgentDriver one = _bed.Join(),
            other = _bed.Join();
        Send(one, Encrypted(FrameType.Read, 1234));
        Send(other, Encrypted(FrameType.Read, 5678));
        _bed.Run();
        byte[] notice = Frame(FrameType.KeysAnswer);
        HeaderOf(notice).Slot = 1234;
        _bed.Port.Arrive(notice);
        _bed.Run();
        Assert.Equal([notice], ReceiveAll(one));
        Assert.Empty(ReceiveAll(other));
        Assert.Equal([notice], _bed.ForOwner);
    }

    [Fact]
    public void A_program_learns_the_mtu_of_each_path_that_it_probes()
    {
        AgentDriver program = _bed.Join();
        _bed.Port.PathPayload = 700;
        _bed.Port.Arrive(Encrypted(FrameType.HelloAnswer, program.Fit(1)));
        _bed.Run();
        Assert.Equal(
            (700, MaxPayload),
            (program.MaxPayloadTo(ScriptedPort.Silo), program.MaxPayloadTo(new PeerAddress(0, 6, 0)))
        );
    }

    [Fact]
    public void Replies_broadcasts_and_malformed_frames_are_not_sent()
    {
        AgentDriver program = _bed.Join();
        byte[] twoInOne = Frame(FrameType.Write, 500),
            foreign = Frame(FrameType.Read);
        HeaderOf(twoInOne).Length = 100;
        HeaderOf(foreign).Magic = 0;
        Send(program, twoInOne);
        Send(program, foreign);
        Send(program, Frame(FrameType.ReadAnswer));
        Send(program, Frame(FrameType.Write, MaxPayload + 1));
        Send(program, Frame(FrameType.Hello), Broadcast);
        Send(program, Frame(FrameType.Fence));
        _bed.Run();
        Assert.Equal(FrameType.Fence, HeaderOf(Assert.Single(_bed.Port.Sent)).Type);
        Assert.Equal(5, _bed.Agent.Counters.RequestsInvalid);
    }

    [Fact]
    public void Random_bytes_in_the_rings_disturb_no_other_program()
    {
        AgentDriver good = _bed.Join();
        var random = new Random(1);
        for (int round = 0; round < 40; round++)
        {
            using SharedMemoryClientDriver bad = _bed.JoinRaw();
            byte* region = bad.Greeting - RingLayout.GreetingAt;
            uint key = AgentTag.PutInto(0, ((AgentGreeting*)bad.Greeting)->Tag);
            for (int i = 0; i < 20; i++)
                Send(bad, Frame(FrameType.Write, 1000));
            // Mostly the entries' lengths, addresses and headers; in half of the rounds the indices too.
            for (int i = 0; i < 100; i++)
                region[RingLayout.EntriesAt + (random.Next(20) * RingLayout.EntryStride) + random.Next(192)] = (byte)
                    random.Next();
            if (round % 2 == 1)
                random.NextBytes(new Span<byte>(region, RingLayout.EntriesAt));
            _bed.Port.Arrive(Encrypted(FrameType.WriteAnswer, key));
            _bed.Port.Arrive(Encrypted(FrameType.ReadAnswer, good.Fit(1)));
            byte[] request = Encrypted(FrameType.Read, (uint)round);
            Send(good, request);
            _bed.Run();
            Assert.Contains(request, _bed.Port.Sent);
            Assert.Single(ReceiveAll(good));
        }
        _bed.Run();
        Assert.InRange(_bed.Agent.Counters.Violations, 20, 40);
        Assert.Equal(1, _bed.Agent.Counters.Programs);
    }

    [Fact]
    public void The_silo_on_the_port_gets_local_requests_and_its_own_replies()
    {
        var own = new PeerAddress(0, 4, 0);
        using var bed = new AgentBed(silo: own);
        AgentDriver program = bed.Join();
        byte[] local = Encrypted(FrameType.Write, 9),
            reply = Encrypted(FrameType.ReadAnswer, AgentTag.ForSilo(program.Fit(9))),
            remote = Frame(FrameType.Fence);
        HeaderOf(remote).Slot = program.Fit(0);
        Send(program, local, own);
        bed.Port.Arrive(reply);
        bed.Port.Arrive(remote);
        bed.Run();
        Assert.Equal([local, reply, remote], bed.ForOwner);
        Assert.Empty(bed.Port.Sent);
        Assert.Empty(ReceiveAll(program));
    }

    [Fact]
    public void The_memory_that_is_shared_with_the_agent_never_holds_plaintext()
    {
        var plain = new AgentPair();
        using var pair = new SealedPair(plain, aside: false);
        byte[] page = Frame(FrameType.Write, 4096, 0xA7);
        Send(pair.Client, page, pair.ServerAddress);
        var rx = new RxFrame[1];
        Assert.True(SpinWait.SpinUntil(() => pair.Server.Receive(rx) == 1, 60_000));
        Send(pair.Server, page, rx[0].Peer);
        pair.Server.Release();
        // Without a landing buffer, so that it is decrypted where the driver has left it.
        Assert.True(SpinWait.SpinUntil(() => pair.Client.Receive(rx) == 1, 60_000));
        Assert.True(new Span<byte>(rx[0].Payload, rx[0].PayloadLength).SequenceEqual(page.AsSpan(FrameHeader.Size)));

        Assert.Equal(-1, plain.SharedMemory.IndexOf(page.AsSpan(FrameHeader.Size, 32)));
        Send(plain.Client, page, pair.ServerAddress);
        Assert.NotEqual(-1, plain.SharedMemory.IndexOf(page.AsSpan(FrameHeader.Size, 32)));
    }

    private static byte[] Encrypted(FrameType type, uint key)
    {
        byte[] frame = Frame(type, type is FrameType.Write or FrameType.ReadAnswer ? 100 : 0, 0x5A);
        HeaderOf(frame).Flags = FrameFlags.Encrypted | FrameFlags.Tagged;
        HeaderOf(frame).Crc = key;
        return frame;
    }
}
