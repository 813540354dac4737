using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Tracing;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// A client's ports and which silo is behind which: by an answer on the port, else by the address that the silo
/// published. Its own routes are not probed, and suit benchmarks. Used by one thread at a time; a driver that was given
/// out in a route belongs to the page client from then on.
/// </summary>
internal sealed class DpdkWays
{
    private sealed class Way(DpdkClientPort port)
    {
        public readonly DpdkClientPort Port = port;
        public IDriver? Driver;
        public bool GivenOut;
        public Dictionary<ulong, PeerAddress> Known = [];
    }

    private readonly List<Way> _ways;

    /// <summary>Starts DPDK and looks at its ports. Throws <see cref="DpdkException"/>.</summary>
    public DpdkWays(DpdkOptions options)
        : this(options, isShared: false) { }

    /// <summary>The same, and several threads may share each of <see cref="Ports"/>.</summary>
    internal DpdkWays(DpdkOptions options, bool isShared)
    {
        if (Array.Exists(BondDevice.In(options.Eal), static bond => bond.Mode == BondMode.Lacp))
            throw new DpdkException(
                "an idle program would not answer LACP. Give the bond to rum agent, or use mode=1."
            );
        Trace = options.OpenTrace();
        _ways = [.. PortGroup.Find(options).Select(group => new Way(new DpdkClientPort(group, options, isShared)))];
    }

    /// <summary>Where the moments of a fault are noted, or null.</summary>
    public StageTrace? Trace { get; }

    /// <summary>Whether a port's peer hung up, so that routes must be made again.</summary>
    public bool Broken => _ways.Exists(static way => way.GivenOut && !way.Port.IsOpen);

    /// <summary>Whether a send is a system call at one of the ports.</summary>
    public bool SendCostsSystemCall => _ways.Exists(static way => way.Port.SendCostsSystemCall);

    /// <summary>The ports, for a caller that opens them and makes routes itself.</summary>
    internal IEnumerable<IBypassPort> Ports => _ways.Select(static way => way.Port);

    /// <summary>
    /// Opens what isn't open, and learns who is there. <paramref name="silos"/> is how many there are to find. Throws
    /// <see cref="DpdkException"/> if a port cannot start.
    /// </summary>
    public void Refresh(int silos)
    {
        foreach (Way way in _ways)
        {
            // The page client ends a driver when it takes over routes without it.
            if (way.GivenOut && !way.Port.IsFree)
                continue;
            way.GivenOut = false;
            if (!way.Port.IsOpen)
            {
                way.Driver?.Dispose();
                way.Driver = way.Port.Open();
            }
            way.Known = way.Driver is null ? [] : way.Port.Discover(silos);
        }
    }

    /// <summary>The way to a silo, or null while there is none.</summary>
    public SiloRoute? RouteTo(Incarnation life, string published)
    {
        foreach (Way way in _ways)
            if (way.Port.IsOpen && way.Known.TryGetValue(life.Value, out PeerAddress peer))
                return Give(way, life, peer);
        foreach (Way way in _ways)
            if (way.Port.IsOpen && way.Port.AddressOf(published) is { } address)
                return Give(way, life, address);
        return null;
    }

    private static SiloRoute Give(Way way, Incarnation life, PeerAddress peer)
    {
        way.GivenOut = true;
        return new SiloRoute(life, way.Driver!, peer);
    }
}
