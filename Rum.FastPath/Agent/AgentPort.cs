using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;

namespace Rum.FastPath.Agent;

/// <summary>The port that an agent shares among its programs.</summary>
/// <param name="Driver">Its driver, without keys.</param>
/// <param name="IsUnicast">Whether an address names one receiver. Programs may send to no other.</param>
internal sealed record AgentPort(IDriver Driver, Func<PeerAddress, bool> IsUnicast)
{
    /// <summary>The port's address if a silo owns it: no switch sends a frame back to where it came from.</summary>
    public PeerAddress? Silo { get; init; }

    public static AgentPort Of(DpdkDriver driver) => new(driver, static peer => (peer.Low & 1) == 0);

    /// <summary>Gives each program flows of its own. See <see cref="EthernetFraming.FlowPorts"/>.</summary>
    public PeerAddress FlowTo(PeerAddress peer, int flow) => Driver is DpdkDriver ? peer with { Engine = flow } : peer;

    /// <summary>Whether a frame for this address stays on this machine.</summary>
    public bool IsSilo(PeerAddress peer) => Silo is { } own && (peer.High, peer.Low) == (own.High, own.Low);
}
