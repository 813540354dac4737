using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Agent;

/// <summary>The agent's port as a program uses it. It is unavailable while no agent listens at the socket.</summary>
internal sealed class AgentClientPort(string socket) : IBypassPort
{
    // An agent answers within a millisecond. One that does not is tried again soon, and pages use UDP meanwhile.
    private const int ConnectMs = 1000;

    private volatile AgentDriver? _driver;
    private volatile string _failure = "";

    public string Trouble => _driver is { Disconnected: true } ? NotRunning : _failure;

    // Each burst may have to wake the agent.
    public bool SendCostsSystemCall => true;

    private string NotRunning => $"no agent is running at {socket}. Start rum agent, or set RUM_AGENT=off";

    public IDriver? Open()
    {
        try
        {
            (_driver, _failure) = (AgentDriver.Connect(socket, ConnectMs), "");
            return ProcessKeys.Seal(_driver);
        }
        catch (IOException e)
        {
            _failure = e is ErrnoException { Number: Errno.ENOENT or Errno.ECONNREFUSED } ? NotRunning : e.Message;
            _driver = null;
            return null;
        }
    }

    public IBypassPort Another() => new AgentClientPort(socket);

    // Programs may not broadcast, so silos are found by the addresses that they publish.
    public Dictionary<ulong, PeerAddress> Discover(int silos) => [];

    public PeerAddress? AddressOf(string published) =>
        DpdkPeer.TryParse(published, out PeerAddress address) ? address : null;
}
