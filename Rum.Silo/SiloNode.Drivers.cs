using System.Net;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Agent;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.FastPath.Server;
using Rum.Silo.Configuration;

namespace Rum.Silo;

/// <content>The drivers.</content>
public sealed partial class SiloNode
{
    private SharedMemoryServerDriver? _shared;
    private string _sharedPath = "";
    private SharedPort? _sharedPort;

    // UDP is always there: it carries the control plane.
    private List<IDriver> BindDrivers()
    {
        if (!UdpPath.TryReadDatagram(Environment.GetEnvironmentVariable(UdpPath.Variable), out _))
            throw new SiloStartException(
                $"the environment variable {UdpPath.Variable} must be a number of bytes from "
                    + $"{UdpDriverOptions.MaxPayloadMin} to {UdpDriverOptions.MaxPayloadMax}."
            );
        if (!UdpOffloadSetting.IsValid)
            throw new SiloStartException($"the environment variable {UdpOffloadSetting.Variable} must be on or off.");
        // Silos reach each other from the sockets that they listen at.
        if (
            !_settings.Listen.Address.Equals(IPAddress.IPv6Any)
            && _settings.Silos.FirstOrDefault(silo => silo.AddressFamily != _settings.Listen.AddressFamily) is { } other
        )
        {
            throw new SiloStartException(
                $"{_settings.MachinesPath} mixes IPv4 and IPv6 addresses, and a silo at "
                    + $"{_settings.Listen} cannot reach {other}. Use one address family, or let each silo "
                    + $"listen on both: --self [::]:{_settings.Listen.Port} --announce {_settings.Self}"
            );
        }
        UseKeys();
        var drivers = new List<IDriver>();
        try
        {
            drivers.Add(_engines.Listen(BindUdp()));
        }
        catch (ErrnoException e) when (e.Number == Errno.EADDRNOTAVAIL)
        {
            throw new SiloStartException(
                $"cannot listen on UDP address {_settings.Listen}: this machine has no such address. "
                    + $"If the silo is behind NAT or published ports, use --announce {_settings.Listen}",
                e
            );
        }
        catch (IOException e)
        {
            throw new SiloStartException(
                $"cannot listen on UDP address {_settings.Listen}: {e.Message}. Is another silo "
                    + $"running there? See: ss -ulpn 'sport = :{_settings.Listen.Port}'",
                e
            );
        }
        OfferKey();
        if (_settings.Dpdk is { } dpdk)
            AddDpdk(drivers, dpdk);
        if (!_settings.SharedMemory)
            return drivers;
        try
        {
            (_shared, _sharedPath) = ListenNearby();
            drivers.Add(ProcessKeys.ListenPrivately(_shared, () => _server?.WakeUp()));
        }
        catch (IOException e) when (_settings.Transport == SiloTransport.Auto)
        {
            LogNoSharedMemory(e.Message.TrimEnd('.'));
        }
        catch (IOException e)
        {
            drivers[0].Dispose();
            throw new SiloStartException($"shared memory (transport shm) is unavailable: {e.Message}", e);
        }
        return drivers;
    }

    private UdpDriver BindUdp()
    {
        var wanted = new UdpDriverOptions();
        UdpDriver udp = UdpDriver.Bind(_settings.Listen, wanted);
        // The kernel reports twice the limit. Programs reach a silo on loopback by shared memory.
        (int receive, int send) = (udp.ReceiveBufferBytes / 2, udp.SendBufferBytes / 2);
        bool small = receive < wanted.ReceiveBufferBytes || send < wanted.SendBufferBytes;
        if (small && !IPAddress.IsLoopback(_settings.Listen.Address))
            LogSmallBuffers(receive >> 10, send >> 10, wanted.ReceiveBufferBytes, wanted.SendBufferBytes);
        return udp;
    }

    // Silos at several addresses of one machine may have the same port. Clients take the path from the view.
    private (SharedMemoryServerDriver, string) ListenNearby()
    {
        string path = _settings.SharedMemoryPath;
        try
        {
            return (SharedMemoryServerDriver.Listen(path), path);
        }
        catch (IOException)
        {
            path = Path.Combine(Path.GetDirectoryName(path)!, $"{_settings.Self}.sock");
            return (SharedMemoryServerDriver.Listen(path), path);
        }
    }

    private bool OffersMemory() => _settings.DirectReads && _settings.Memory > 0 && _shared is not null;

    private void Offer(PagePool pool)
    {
        if (pool.PlacementRefused)
            _engines.LogNotPlaced();
        if (pool.WhyNoWindow is { } why)
            LogNoWindow(why);
        if (pool.Window is null)
            return;
        if (_shared is not null)
            _shared.Window = pool.Window.ReadOnlyDescriptor;
    }

    // A driver for each port in memory, so that a client that takes nothing holds up nobody else's.
    private void AddDpdk(List<IDriver> drivers, DpdkOptions options)
    {
        try
        {
            foreach (PortGroup group in PortGroup.Find(options, BondMode.None, _settings.Mac))
            {
                DpdkDriver driver = DpdkDriver.Open(
                    group,
                    options with
                    {
                        Queues = Math.Max(options.Queues, _engines.Count),
                        Engines = _engines.Count,
                    }
                );
                driver.JoinLink();
                drivers.Add(_engines.Listen(Share(driver)));
                LogDpdkPort(
                    group.Name,
                    DpdkPeer.Format(driver.Address),
                    driver.Traits.MaxPayload,
                    driver.WaitDescriptor < 0 ? "polls" : "waits"
                );
            }
            if (_settings.AgentSocket is not null && _sharedPort is null)
                throw new DpdkException("--agent needs a DPDK port on a network, but all lead to a single peer.");
        }
        catch (IOException e)
        {
            foreach (IDriver driver in drivers)
                driver.Dispose();
            throw new SiloStartException(e.Message, e);
        }
    }

    // Another silo's published address, on the first of this one's ports that is on a network and has its framing.
    private BypassRoute? BypassTo(Core.Council.Member silo)
    {
        if (!DpdkPeer.TryParse(silo.Mac, out PeerAddress peer))
            return null;
        for (int i = 0; i < _drivers.Count; i++)
        {
            if (
                SharedPort.PortOf(_drivers[i]) is { Port.InMemory: false } dpdk
                && (dpdk.Address.High == 0) == (peer.High == 0)
            )
                return new BypassRoute(i, peer);
        }
        return null;
    }

    // As an agent, the silo shares its first port on a network.
    private IDriver Share(DpdkDriver port)
    {
        if (_settings.AgentSocket is not { } socket || _sharedPort is not null || port.Port.InMemory)
            return port;
        _sharedPort = new SharedPort(port, AgentSocket.Listen(socket));
        LogAgent(port.Link.Group.Name, socket);
        return _sharedPort;
    }

    private int NodeOfNic() =>
        _drivers.Select(SharedPort.PortOf).FirstOrDefault(static dpdk => dpdk?.Port.Socket >= 0)?.Port.Socket ?? -1;

    // What clients that don't find the silo by asking go by: a port on a network before one to a single peer.
    private string PublishedMac()
    {
        DpdkDriver[] ports = [.. _drivers.Select(SharedPort.PortOf).OfType<DpdkDriver>()];
        DpdkDriver? best = Array.Find(ports, p => MacAddress.Format(p.Port.Mac) == _settings.Mac)
            ?? ports.Where(p => !p.Port.InMemory).MaxBy(p => p.Link.IsUp)
            ?? ports.FirstOrDefault();
        return best is null ? _settings.Mac : DpdkPeer.Format(best.Address);
    }

    [LoggerMessage(
        964,
        LogLevel.Warning,
        "socket buffers are limited to {ReceiveKiB} KiB for receiving and {SendKiB} KiB for sending, so bursts of "
            + "packets are dropped. On the host, run: sysctl net.core.rmem_max={Receive} net.core.wmem_max={Send}"
    )]
    private partial void LogSmallBuffers(int receiveKiB, int sendKiB, int receive, int send);

    [LoggerMessage(943, LogLevel.Information, "sharing DPDK port {Port} with the programs that connect to {Socket}")]
    private partial void LogAgent(string port, string socket);

    [LoggerMessage(14, LogLevel.Warning, "direct reads are unavailable, so local clients read pages by request: {Why}")]
    private partial void LogNoWindow(string why);

    [LoggerMessage(
        8,
        LogLevel.Information,
        "DPDK port {Port} at {Address}, {Payload} page bytes per packet, {Waiting}"
    )]
    private partial void LogDpdkPort(string port, string address, int payload, string waiting);
}
