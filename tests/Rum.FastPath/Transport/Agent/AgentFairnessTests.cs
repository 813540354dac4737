using Rum.FastPath.Agent;
using Rum.FastPath.Frames;
using static Rum.Transport.Tests.Agent.AgentBed;
using static Rum.Transport.Tests.Agent.ScriptedPort;

namespace Rum.Transport.Tests.Agent;

/// <summary>No program starves another, whatever it sends and whether or not it reads.</summary>
public sealed class AgentFairnessTests : IDisposable
{
    private readonly AgentBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Fact]
    public void Busy_programs_get_equal_shares_of_a_slow_port_whatever_idle_ones_lie_between()
    {
        for (byte number = 0; number < 8; number++)
        {
            AgentDriver program = _bed.Join();
            for (int i = 0; i < 500; i++)
                Send(program, Frame(FrameType.Write, 1024, number));
            for (int idle = 0; idle < number % 3; idle++)
                _bed.Join();
        }
        while (_bed.Port.Sent.Count < 8 * 160)
        {
            _bed.Port.Capacity = 10;
            _bed.Poll();
        }
        Assert.Equal(
            Enumerable.Repeat(160, 8),
            _bed.Port.Sent.CountBy(static frame => frame[^1]).Select(static share => share.Value)
        );
    }

    [Fact]
    public void A_flood_of_reads_waits_for_its_replies_while_others_go_on()
    {
        AgentDriver greedy = _bed.Join(),
            modest = _bed.Join();
        byte[] read = Frame(FrameType.Read);
        HeaderOf(read).Count = 64;
        while (TrySend(greedy, read)) { }
        _bed.Run();
        Assert.Equal(4, _bed.Port.Sent.Count);
        Assert.True(_bed.Agent.PrepareWait(), "A program that waits for its window keeps the agent spinning.");
        Assert.True(_bed.Agent.NeedsTimer);

        Send(modest, Frame(FrameType.Fence));
        _bed.Run();
        Assert.Equal(FrameType.Fence, HeaderOf(_bed.Port.Sent[4]).Type);

        for (int page = 0; page < 192; page++)
            _bed.Port.Arrive(ZeroPageFor(greedy));
        _bed.Run();
        Assert.Equal(5 + 3, _bed.Port.Sent.Count);
    }

    [Fact]
    public void Lost_requests_close_a_window_only_until_replies_have_stopped()
    {
        AgentDriver program = _bed.Join();
        for (int i = 0; i < 300; i++)
            Send(program, Frame(FrameType.Fence));
        _bed.Run();
        Assert.Equal(256, _bed.Port.Sent.Count);
        _bed.NowNs += AgentWindow.QuietNs;
        _bed.Run();
        Assert.Equal(300, _bed.Port.Sent.Count);
        Assert.False(_bed.Agent.NeedsTimer);
    }

    [Fact]
    public void A_program_that_does_not_read_loses_only_its_own_replies()
    {
        AgentDriver stopped = _bed.Join(),
            running = _bed.Join();
        for (int i = 0; i < 600; i++)
            _bed.Port.Arrive(ZeroPageFor(stopped));
        _bed.Port.Arrive(ZeroPageFor(running));
        _bed.Run();
        Assert.Single(ReceiveAll(running));
        Assert.Equal(600 - 512, _bed.Agent.Counters.RepliesDropped);
    }

    [Fact]
    public void A_program_that_exits_while_the_port_holds_up_its_frames_is_freed()
    {
        AgentDriver program = _bed.Join();
        _bed.Port.Capacity = 0;
        Send(program, Frame(FrameType.Write, 1024));
        _bed.Run();
        program.Dispose();
        _bed.Run();
        Assert.Equal(1, _bed.Agent.Counters.Programs);
        _bed.NowNs += 1_000_000_000;
        _bed.Run();
        Assert.Equal(0, _bed.Agent.Counters.Programs);
    }

    [Fact]
    public void One_user_gets_at_most_half_of_the_connections()
    {
        using var small = new AgentBed(connectionsMax: 4);
        AgentDriver first = small.Join();
        small.Join();
        Assert.Contains("client limit", Assert.Throws<IOException>(small.Join).Message);
        first.Dispose();
        small.Run();
        small.Join();
        Assert.Equal((2, 1), (small.Agent.Counters.Programs, small.Agent.Counters.Refused));
    }

    private static byte[] ZeroPageFor(AgentDriver program)
    {
        byte[] reply = Frame(FrameType.ReadAnswer);
        (HeaderOf(reply).Flags, HeaderOf(reply).Crc) = (FrameFlags.Encrypted, program.Fit(1));
        return reply;
    }
}
