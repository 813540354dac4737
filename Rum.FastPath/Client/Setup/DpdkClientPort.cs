using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Keys;

namespace Rum.FastPath.Client;

/// <summary>A DPDK port that a client owns. One whose peer hung up is made anew.</summary>
/// <param name="isShared">Whether further threads may use it, which costs a copy of each frame.</param>
internal sealed class DpdkClientPort(PortGroup group, DpdkOptions options, bool isShared) : IBypassPort
{
    private const long DiscoveryNs = 200_000_000;

    private readonly DpdkPort _first = group.Ports[0];
    private DpdkPort? _port = group.Ports[0];
    private DpdkDriver? _driver;
    private IDriver? _outer; // the same, sealed where there are keys
    private volatile PortMultiplexer? _multiplexer;
    private bool _tried;
    private volatile string _failure = "";

    public string Trouble =>
        _failure.Length > 0 ? _failure
        : _driver is { Disconnected: true } ? $"the peer of port {_first.Name} has hung up. Is its silo running?"
        : _first.PointToPoint || group.Ports.Any(static port => port.LinkUp) ? ""
        : _first.LinkDownMessage;

    public bool SendCostsSystemCall => _first.KernelBacked;

    /// <summary>Whether its driver works.</summary>
    public bool IsOpen => _driver is { IsDisposed: false, Disconnected: false };

    /// <summary>Whether its driver has been disposed of, so that it may be opened again.</summary>
    public bool IsFree => _driver is null or { HasLeftPort: true };

    /// <summary>Throws <see cref="DpdkException"/> if a port on a network cannot start.</summary>
    public IDriver? Open()
    {
        try
        {
            // A connection that was lost, also while it was being made, stays broken.
            if (_first.PointToPoint && _tried)
            {
                _port?.Detach();
                _port = null;
                _port = DpdkPort.Attach(_first.Device);
            }
            _tried = true;
            _driver = DpdkDriver.Open(_first.PointToPoint ? PortGroup.Of(_port!) : group, options);
        }
        catch (DpdkException e) when (_first.PointToPoint)
        {
            // Its silo may be restarting.
            _failure = e.Message;
            return null;
        }
        _failure = "";
        _driver.JoinLink();
        _driver.IsMultiplexed = isShared;
        _multiplexer = isShared ? new PortMultiplexer(_driver) : null;
        return _outer = ProcessKeys.Seal((IDriver?)_multiplexer?.Owner ?? _driver);
    }

    public IBypassPort Another() => isShared ? new Share(this) : throw new InvalidOperationException("not shared");

    public Dictionary<ulong, PeerAddress> Discover(int silos)
    {
        Dictionary<ulong, PeerAddress> found = Discover(_outer!, silos);
        _driver!.HandOver();
        return found;
    }

    public PeerAddress? AddressOf(string published) =>
        !_first.PointToPoint && DpdkPeer.TryParse(published, out PeerAddress address) ? address : null;

    private Dictionary<ulong, PeerAddress> Discover(IDriver driver, int silos)
    {
        var found = new Dictionary<ulong, PeerAddress>();
        int wanted = _first.PointToPoint ? 1 : silos;
        if (driver is SealedDriver keyed)
            SealedDiscovery.Ask(keyed, _driver!.Everybody, wanted, DiscoveryNs, found);
        else
            SiloDiscovery.Ask(driver, _driver!.Everybody, wanted, DiscoveryNs, found);
        return found;
    }

    /// <summary>The port for a further thread. It is unavailable while its owner has not opened it.</summary>
    private sealed class Share(DpdkClientPort owner) : IBypassPort
    {
        private IDriver? _driver;

        public string Trouble => owner.Trouble;

        public bool SendCostsSystemCall => owner.SendCostsSystemCall;

        public IDriver? Open() => _driver = owner._multiplexer?.Join() is { } joined ? ProcessKeys.Seal(joined) : null;

        public IBypassPort Another() => owner.Another();

        public Dictionary<ulong, PeerAddress> Discover(int silos) => owner.Discover(_driver!, silos);

        public PeerAddress? AddressOf(string published) => owner.AddressOf(published);
    }
}
