using System.Net;
using Rum.FastPath.Agent;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Server;
using Rum.Transport.Tests.Conformance;
using Rum.Transport.Tests.Keys;
using Rum.Transport.Tests.SharedMemory;
using Rum.Transport.Tests.Udp;

namespace Rum.Transport.Tests.Agent;

/// <summary>A program, an agent on its own thread whose port is a UDP socket, and a server behind that.</summary>
internal sealed unsafe class AgentPair : DriverPair
{
    private readonly TemporaryDirectory _directory = new();
    private readonly UdpPair _wire = new(IPAddress.Loopback);
    private readonly PageServerThread _thread;
    private readonly SharedMemoryClientDriver _rings;
    private Exception? _failure;

    public AgentPair()
    {
        string path = _directory.File("agent.sock");
        var agent = new PortAgent(new AgentPort(_wire.Client, static _ => true), AgentSocket.Listen(path));
        _thread = new PageServerThread(new AgentServer(agent), "rum-agent", failure => _failure = failure, []);
        _rings = SharedMemoryClientDriver.Connect(path, 60_000, "agent", static _ => true, null);
        Client = AgentDriver.Over(_rings, path);
    }

    public override IDriver Client { get; }

    public override IDriver Server => _wire.Server;

    public override PeerAddress ServerAddress => _wire.ServerAddress;

    /// <summary>All that the program and the agent share.</summary>
    public ReadOnlySpan<byte> SharedMemory =>
        new(_rings.Greeting - RingLayout.GreetingAt, (int)RingLayout.RegionBytes(AgentWindow.BytesMax / 4096));

    public override void Flow() => Thread.Yield();

    public override void KillServer() => _wire.KillServer();

    public override void Dispose()
    {
        Client.Dispose();
        _thread.Dispose();
        _wire.Dispose();
        _directory.Dispose();
        Assert.Null(_failure);
    }
}

public sealed class SealedAgentConformance : DriverConformance
{
    private protected override DriverPair Create() => new SealedPair(new AgentPair(), aside: false);
}
