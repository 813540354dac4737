using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Unit.Tests.Dpdk;

/// <summary>LACP against scripted switch ports, which share no code with it.</summary>
public sealed class LacpPartnerTests
{
    private const byte ShortTimeout = 2,
        InSync = 8,
        Forwarding = InSync | 16 | 32,
        Defaulted = 64,
        Expired = 128;

    private readonly Lacp _host = new(0x0102, 2);
    private readonly SwitchPort[] _ports = [new(), new()];
    private long _nowMs;

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 35)]
    public void A_switch_that_sends_every_30_seconds_keeps_its_ports(bool asksForFastRate, int settlingSeconds)
    {
        Array.ForEach(_ports, port => (port.PeriodMs, port.AsksForFastRate) = (30_000, asksForFastRate));
        Run(settlingSeconds);
        Assert.Equal([0b11u], Run(600));
        _ports[0].IsSilent = true;
        Assert.Equal([0b11u, 0b10u], Run(91));
    }

    [Theory]
    [InlineData(true, 60, 70)]
    [InlineData(false, 2, 3)]
    public void A_switch_gets_the_rate_that_it_asks_for(bool asksForFastRate, int least, int most)
    {
        _ports[0].AsksForFastRate = asksForFastRate;
        Run(5);
        int before = _ports[0].Received;
        Run(60);
        Assert.InRange(_ports[0].Received - before, least, most);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_silent_switch_expires_is_forgotten_and_can_return(bool asksForFastRate)
    {
        Array.ForEach(_ports, port => port.AsksForFastRate = asksForFastRate);
        Run(15);
        Array.ForEach(_ports, static port => port.IsSilent = true);
        Assert.Equal([0b11u, 0u], Run(4));
        Assert.Equal(Expired | InSync, _ports[0].HostState & (Defaulted | Expired | Forwarding));
        Assert.Equal([0u], Run(3));
        Assert.Equal(Defaulted, _ports[0].HostState & (Defaulted | Expired | Forwarding));
        Array.ForEach(_ports, static port => port.IsSilent = false);
        Assert.Equal([0u, 0b11u], Run(3));
    }

    [Theory]
    [InlineData(0, 2), InlineData(0, 3), InlineData(1, 2), InlineData(1, 3)]
    public void The_half_of_an_MLAG_pair_that_is_out_of_sync_is_left_out(int half, byte itsSystem)
    {
        Run(5);
        (_ports[half].IsOutOfSync, _ports[half].SystemId) = (true, itsSystem);
        Run(2);
        Assert.Equal([0b10u >> half], Run(60));
        (_ports[half].IsOutOfSync, _ports[half].SystemId) = (false, 2);
        Assert.Equal([0b10u >> half, 0b11u], Run(3));
    }

    [Theory]
    [InlineData(0), InlineData(1)]
    public void A_switch_that_attaches_only_after_the_host_gets_its_turn(int broken)
    {
        (_ports[broken].IsOutOfSync, _ports[broken].SystemId, _ports[1 - broken].WaitsForHost) = (true, 3, true);
        Assert.Equal([0u, 0b10u >> broken], Run(60));
    }

    [Fact]
    public void A_switch_that_does_not_hear_the_host_gets_no_traffic_and_three_packets_a_second_at_most()
    {
        (_ports[0].IsDeaf, _ports[0].PeriodMs) = (true, 100);
        Assert.Equal([0u, 0b10u], Run(10));
        Assert.InRange(_ports[0].Received, 20, 30);
    }

    // Returns each set of usable ports, in the order in which they occurred.
    private List<uint> Run(int seconds)
    {
        List<uint> sets = [];
        byte[] packet = new byte[Lacp.Bytes];
        for (long end = _nowMs + seconds * 1000; _nowMs < end; _nowMs += 100)
        {
            uint usable = _host.Select(0b11, _nowMs);
            if (sets.Count == 0 || sets[^1] != usable)
                sets.Add(usable);
            foreach ((int index, SwitchPort port) in _ports.Index())
            {
                if (_host.TryWrite(index, packet, _nowMs))
                    port.Receive(packet);
                if (_nowMs % port.PeriodMs == 0 && !port.IsSilent)
                    _host.Take(index, port.Packet(index), _nowMs);
            }
        }
        return sets;
    }

    private sealed class SwitchPort
    {
        private byte[] _host = new byte[15];

        public byte SystemId { get; set; } = 2;
        public long PeriodMs { get; set; } = 1000;
        public bool AsksForFastRate { get; set; } = true;
        public bool IsSilent { get; set; }
        public bool IsDeaf { get; set; }
        public bool IsOutOfSync { get; set; }
        public bool WaitsForHost { get; set; }
        public int Received { get; private set; }
        public int HostState => _host[^1];

        public void Receive(byte[] packet) => (_host, Received) = (IsDeaf ? _host : packet[4..19], Received + 1);

        public byte[] Packet(int index)
        {
            const int activeAndAggregatable = 5;
            bool forwards = !IsOutOfSync && (!WaitsForHost || (HostState & InSync) != 0);
            int state = activeAndAggregatable | (AsksForFastRate ? ShortTimeout : 0) | (forwards ? Forwarding : 0);
            byte[] own = [0, 1, 2, 0, 0, 0, 0, SystemId, 0, 7, 0, 1, 0, (byte)(index + 1), (byte)state];
            return [1, 1, 1, 20, .. own, 0, 0, 0, 2, 20, .. _host, 0, 0, 0, 3, 16, .. new byte[66]];
        }
    }
}
