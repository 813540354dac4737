using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Unit.Tests.Dpdk;

/// <summary>Which ports LACP uses. <c>make test-pci</c> runs it against Linux's bonding driver.</summary>
public sealed class LacpTests
{
    private readonly Lacp _host = new(0x0102, 2),
        _switch = new(0x0202, 2);
    private long _nowMs;

    [Fact]
    public void A_port_needs_a_link_and_a_partner_that_answers()
    {
        Assert.Equal(0b00u, Run(null, null));
        Assert.Equal(0b11u, Run(_switch, _switch));
        Assert.Equal(0b10u, Run(null, _switch));
        Assert.Equal(0b11u, Run(_switch, _switch));
        Assert.Equal(0b01u, _host.Select(0b01, _nowMs));
        Assert.Equal(0b01u, _host.Select(0b11, _nowMs));
        Assert.Equal(0b11u, Run(_switch, _switch));
    }

    [Fact]
    public void Ports_at_different_switches_are_used_one_at_a_time()
    {
        var other = new Lacp(0x0302, 2);
        Assert.Equal(0b01u, Run(_switch, other));
        Assert.Equal(0b10u, Run(null, other));
        Assert.Equal(0b10u, Run(_switch, other));
    }

    [Fact]
    public void A_loop_is_no_partner() => Assert.Equal(0u, Run(_host, _host));

    [Fact]
    public void A_whole_marker_gets_a_response_and_a_response_gets_none()
    {
        byte[] marker = [2, 1, 1, 16, .. new byte[Lacp.Bytes - 4]];
        Assert.False(_host.Take(0, marker.AsSpan(..20), 0));
        Assert.True(_host.Take(0, marker, 0));
        Assert.False(_host.Take(0, marker, 0));
    }

    [Fact]
    [Trait("kind", "fuzz")]
    public void Damaged_packets_select_no_port_without_a_link_and_the_bond_recovers()
    {
        var random = new Random(Fuzz.Seed(1));
        byte[] packet = new byte[Lacp.Bytes];
        for (int round = 0; round < 200; round++)
        {
            // A damaged packet may have slowed the rate to one in 30 s.
            for (int i = 0; i < 6; i++)
                Run(_switch, _switch);
            Assert.Equal(0b11u, Run(_switch, _switch));
            int port = random.Next(2);
            while (!_switch.TryWrite(port, packet, _nowMs))
                _nowMs += 100;
            for (int i = random.Next(50); i >= 0; i--)
            {
                uint links = (uint)Math.Min(random.Next(16), 0b11);
                _host.Take(random.Next(2), Fuzz.Mutate(packet, random), _nowMs += random.Next(200));
                Assert.Equal(0u, _host.Select(links, _nowMs) & ~links);
            }
        }
    }

    // Six seconds with these partners; returns the usable ports.
    private uint Run(params Lacp?[] partners)
    {
        byte[] packet = new byte[Lacp.Bytes];
        void Pass(Lacp? from, Lacp? to, int port)
        {
            from?.Select(0b11, _nowMs);
            if (from?.TryWrite(port, packet, _nowMs) == true)
                to?.Take(port, packet, _nowMs);
        }
        for (long end = _nowMs + 6000; _nowMs < end; _nowMs += 100)
        {
            foreach ((int port, Lacp? partner) in partners.Index())
            {
                Pass(_host, partner, port);
                Pass(partner, _host, port);
            }
        }
        return _host.Select(0b11, _nowMs);
    }
}
