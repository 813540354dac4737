using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.Pager.Bypass;
using Rum.Tests.Simulated;

namespace Rum.Unit.Pager;

/// <summary>When a path counts as proven or failed, in virtual time.</summary>
public sealed class BypassPathTests
{
    private readonly BypassPath _path = new(new Incarnation(1), default);
    private long _nowNs;

    [Theory]
    [InlineData(true, true, nameof(PathState.Proven))]
    [InlineData(true, false, nameof(PathState.LosesFullSize))]
    [InlineData(false, false, nameof(PathState.Silent))]
    public void Only_a_full_size_probe_proves_it(bool emptyPasses, bool fullPasses, string state)
    {
        Run(2, emptyPasses, fullPasses);
        Assert.Equal(state, _path.State.ToString());
    }

    [Fact]
    public void A_lost_request_has_it_probed_and_it_returns_after_a_failure()
    {
        Run(1, true, true);
        _path.Suspect();
        Run(2, false, false);
        Assert.Equal(PathState.Silent, _path.State);
        Run(1, true, true);
        Assert.Equal(PathState.Proven, _path.State);
    }

    [Fact]
    public void One_lost_probe_and_a_long_pause_are_no_failure()
    {
        Run(1, true, true);
        _path.Probe(_nowNs += 60 * BypassPath.PatienceNs);
        _path.Probe(_nowNs += 60 * BypassPath.PatienceNs);
        Assert.Equal(PathState.Proven, _path.State);
    }

    [Theory]
    [InlineData(0), InlineData(3)]
    public unsafe void A_retransmission_to_any_engine_brings_the_next_probe_forward(int engine)
    {
        using var network = new SimulatedNetwork(1);
        var path = new BypassPath(new Incarnation(1), SimulatedNetwork.AddressOf(0));
        using var prober = new PathProber(network.CreateEndpoint(), static () => { }) { Paths = [path] };
        path.Prove(0);
        var header = new FrameHeader { Flags = FrameFlags.Resend };
        prober.Send([new TxFrame { Peer = path.Address with { Engine = engine }, Header = (byte*)&header }]);
        Assert.InRange(path.DueNs, 0, BypassPath.PatienceNs);
    }

    private void Run(int seconds, bool emptyPasses, bool fullPasses)
    {
        for (long end = _nowNs + (seconds * 1_000_000_000L); _path.DueNs < end; )
        {
            _nowNs = Math.Max(_nowNs, _path.DueNs);
            bool padded = _path.Probe(_nowNs);
            if (padded && fullPasses)
                _path.Prove(_nowNs);
            else if (!padded && emptyPasses)
                _path.Answered(_nowNs);
        }
    }
}
