using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Unit.Tests.Dpdk;

/// <summary>The search for a path's MTU, in virtual time.</summary>
public sealed class PathMtuTests
{
    private const long Second = 1_000_000_000;

    private PathMtu _mtu = new(9000);
    private long _nowNs = 1;

    [Theory]
    [InlineData(9000, 9000, 9000)]
    [InlineData(1500, 9000, 1500)]
    [InlineData(9000, 1500, 1500)]
    [InlineData(9000, 3000, 3000)]
    [InlineData(1460, 9000, 1450)]
    public void It_is_the_least_of_the_path_and_both_ports(int path, int peer, int found)
    {
        Run(Second / 10, path, peer);
        Assert.Equal(found, _mtu.Limit);
    }

    [Fact]
    public void It_follows_the_path_down_and_up()
    {
        Run(Second, 9000);
        Run(Second, 1500);
        Assert.Equal(1500, _mtu.Limit);
        Run(3 * Second, 9000);
        Assert.Equal(9000, _mtu.Limit);
    }

    [Fact]
    public void Two_lost_probes_do_not_lower_it()
    {
        Run(Second, 9000);
        foreach (int path in (int[])[1500, 1500, 9000, 1500, 1500, 9000])
        {
            Round(path, 9000);
            Assert.Equal(9000, _mtu.Limit);
        }
    }

    [Fact]
    public void A_peer_that_never_answers_keeps_the_port_s_MTU_and_is_seldom_asked()
    {
        Assert.InRange(Run(60 * Second, path: 0), 2, 40);
        Assert.Equal(9000, _mtu.Limit);
    }

    private int Run(long forNs, int path, int peer = 9000)
    {
        int rounds = 0;
        for (long end = _nowNs + forNs; _mtu.DueNs < end; rounds++)
            Round(path, peer);
        return rounds;
    }

    private void Round(int path, int peer)
    {
        _nowNs = Math.Max(_nowNs, _mtu.DueNs);
        int[] sizes = new int[PathMtu.ProbesMax];
        foreach (int size in sizes[.._mtu.BeginRound(_nowNs, sizes)].Where(size => size <= Math.Min(path, peer)))
            _mtu.Acknowledge(size, peer, _nowNs);
    }
}
