using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.FastPath.Tracing;

namespace Rum.Pager.Common;

/// <summary>
/// The ways to the silos: shared memory where the silo is on this machine and lets us in, else UDP over one socket.
/// Makes the routes of each view; a way that works is kept. Used by one thread at a time (first the opener, then the
/// control thread).
/// </summary>
/// <param name="wish">RUM_TRANSPORT.</param>
/// <param name="datagramBytes">RUM_UDP_PAYLOAD, 0 for nothing said.</param>
/// <param name="dpdk">The ports, where pages go over them.</param>
internal sealed class Transports(string wish, int datagramBytes, DpdkWays? dpdk = null)
{
    // A silo answers at once unless the machine is very busy; one that doesn't is reached by UDP until the next routes.
    private const long GreetingNs = 1_000_000_000;

    private readonly Dictionary<Incarnation, (SharedMemoryClientDriver Driver, int WritePages)> _shared = [];
    private ClusterView? _view;
    private UdpDriver? _udp;
    private IDriver? _way; // the same, sealed where there are keys
    private bool _unreached;
    private int _reportedNarrow;

    /// <summary>Whether any silo of the last routes is reached by UDP.</summary>
    public bool UsesUdp { get; private set; }

    /// <summary>Whether sends should be gathered, because each burst is a system call.</summary>
    public bool GathersSends => UsesUdp || (dpdk?.SendCostsSystemCall ?? false);

    /// <summary>Where the moments of a fault are noted, or null.</summary>
    public StageTrace? Trace => dpdk?.Trace;

    /// <summary>"dpdk", "shm", "udp" or "shm+udp", as of the last routes.</summary>
    public string Names { get; private set; } = "";

    /// <summary>Whether a silo hung up on a way of the last routes: they must be made again.</summary>
    public bool Broken =>
        _unreached || (dpdk?.Broken ?? false) || _shared.Values.Any(static way => way.Driver.Disconnected);

    /// <summary>The routes for a view; the page client disposes of drivers that are no longer in them.</summary>
    public ClientRoutes RoutesFor(ClusterView view)
    {
        var routes = new List<SiloRoute>();
        var far = new List<(Incarnation Incarnation, IPEndPoint At)>();
        _unreached = false;
        dpdk?.Refresh(view.Members.Count(static member => member.State != MemberState.Left));
        foreach (Member member in view.Members)
        {
            if (member.State == MemberState.Left)
                continue;
            if (dpdk is not null)
            {
                if (dpdk.RouteTo(member.Incarnation, member.Mac) is { } route)
                    routes.Add(route);
                else
                    _unreached = true;
            }
            else if (TryShare(member) is { } shared)
            {
                routes.Add(
                    new SiloRoute(member.Incarnation, shared.Driver, SharedMemoryClientDriver.Silo)
                    {
                        WritePages = shared.WritePages,
                    }
                );
            }
            else if (wish != "shm" && IPEndPoint.TryParse(member.Endpoint, out IPEndPoint? endpoint))
            {
                far.Add((member.Incarnation, endpoint));
            }
            else
            {
                _unreached = true;
            }
        }
        bool shares = dpdk is null && routes.Count > 0;
        UsesUdp = far.Count > 0;
        if (UsesUdp)
            OpenSocket([.. far.Select(static silo => silo.At)]);
        else
            (_udp, _way) = (null, null);
        routes.AddRange(far.Select(silo => new SiloRoute(silo.Incarnation, _way!, UdpPeer.From(silo.At))));
        foreach (
            Incarnation gone in _shared
                .Keys.Where(incarnation => !routes.Exists(route => route.Incarnation == incarnation))
                .ToArray()
        )
            _shared.Remove(gone);
        Names = dpdk is not null
            ? DpdkDriver.Name
            : (shares, UsesUdp) switch
            {
                (true, true) => "shm+udp",
                (true, false) => "shm",
                _ => "udp",
            };
        Volatile.Write(ref _view, view);
        return new ClientRoutes(new ShardMap(view), routes);
    }

    /// <summary>
    /// What to say when it turns out that long frames get lost on the way to a silo; null: it was said. Any thread.
    /// </summary>
    public string? NarrowNews(Incarnation silo)
    {
        if (Interlocked.Exchange(ref _reportedNarrow, 1) != 0)
            return null;
        string name = Volatile.Read(ref _view)?.Members.FirstOrDefault(member => member.Incarnation == silo)?.Endpoint
            ?? $"{silo}";
        return $"rum: full-size packets between this process and silo {name} are lost, but shorter ones "
            + $"arrive, so pages are now sent in pieces of {FrameCodec.ShortPayload:N0} bytes, which is "
            + $"slower. A switch port or tunnel on the path has a smaller MTU than the NICs: give them all "
            + $"the same MTU";
    }

    /// <summary>One socket for all of them, IPv4 and IPv6: its frames fit the narrowest of the routes.</summary>
    private void OpenSocket(IPEndPoint[] silos)
    {
        if (_udp is { } kept && kept.Suits(silos))
            return;
        _udp = UdpDriver.Toward(
            silos,
            new UdpDriverOptions { MaxPayload = datagramBytes == 0 ? 0 : UdpPath.MaxPayloadIn(datagramBytes) }
        );
        _way = ProcessKeys.Seal(_udp);
    }

    private (SharedMemoryClientDriver Driver, int WritePages)? TryShare(Member member)
    {
        if (wish == "udp" || member.SharedMemory.Length == 0 || member.HostId != BootId.Value)
            return null;
        if (
            _shared.TryGetValue(member.Incarnation, out (SharedMemoryClientDriver Driver, int WritePages) known)
            && !known.Driver.Disconnected
        )
            return known;
        _shared.Remove(member.Incarnation);
        SharedMemoryClientDriver driver;
        try
        {
            driver = SharedMemoryClientDriver.Connect(member.SharedMemory);
        }
        catch (IOException)
        {
            // Another container's /tmp, another user's silo, a silo that just ended: UDP reaches it or nothing does.
            return null;
        }
        // In another container the same path may be another silo's.
        if (ProcessKeys.Meets(driver, SharedMemoryClientDriver.Silo, member.Incarnation, GreetingNs, out int pages))
            return _shared[member.Incarnation] = (driver, pages);
        driver.Dispose();
        return null;
    }
}
