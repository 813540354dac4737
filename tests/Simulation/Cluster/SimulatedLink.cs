using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Silo.Council;
using Rum.Simulation.Client;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>The way of a seat's messages to the others: the real sender over an end point of the machine.</summary>
internal sealed class SimulatedLink(World world, string own, SimulatedDriver endpoint) : ICouncilLink
{
    private readonly ControlSender _sender = new(world.Seals(new LastingDriver(endpoint), false));

    public string Own => own;

    public void Send(string to, ReadOnlySpan<byte> message)
    {
        if (world.Addresses.TryGetValue(to, out PeerAddress peer))
            _sender.Send(peer, message);
    }

    public void Dispose() => _sender.Dispose();
}
