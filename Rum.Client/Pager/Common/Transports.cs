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
using Rum.Pager.Bypass;

namespace Rum.Pager.Common;

/// <summary>
/// The routes to the silos: shared memory where the silo is on this machine and lets us in, else a proven path that
/// bypasses the kernel, else UDP over one socket. Makes the routes of each view; a route that works is kept. Used by
/// one thread at a time (first the opener, then the control thread).
/// </summary>
/// <param name="wish">RUM_TRANSPORT.</param>
/// <param name="datagramBytes">RUM_UDP_PAYLOAD, 0 for nothing said.</param>
/// <param name="bypass">
/// The ports that bypass the kernel, if any; its owner disposes of it after the page client.
/// </param>
internal sealed class Transports(string wish, int datagramBytes, BypassRoutes? bypass = null)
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
    public bool GathersSends => UsesUdp || (bypass?.SendCostsSystemCall ?? false);

    /// <summary>The drivers of the last routes, such as "dpdk", "shm+udp" or "dpdk+udp".</summary>
    public string Names { get; private set; } = "";

    /// <summary>Silos whose DPDK path has failed. Any thread.</summary>
    public int FailedPaths => bypass?.FailedPaths ?? 0;

    /// <summary>Whether a path of the last routes has failed, or a better one works: they must be made again.</summary>
    public bool Broken =>
        _unreached || (bypass?.Changed ?? false) || _shared.Values.Any(static way => way.Driver.Disconnected);

    /// <summary>
    /// The routes for a view; the page client disposes of drivers that are no longer in them. The first call throws
    /// <see cref="CallException"/> if DPDK is mandatory and does not work.
    /// </summary>
    public ClientRoutes RoutesFor(ClusterView view, ShardMap? map = null)
    {
        var routes = new List<SiloRoute>();
        var remote = new List<Member>();
        foreach (Member member in view.Members.Where(static member => member.State != MemberState.Left))
        {
            if (TryShare(member) is not { } shared)
            {
                remote.Add(member);
                continue;
            }
            routes.Add(
                new SiloRoute(member.Incarnation, shared.Driver, SharedMemoryClientDriver.Silo)
                {
                    WritePages = shared.WritePages,
                }
            );
        }
        List<SiloRoute> bypassing = Bypass([.. remote]);
        routes.AddRange(bypassing);
        var far = new List<(Incarnation Incarnation, IPEndPoint At)>();
        _unreached = false;
        foreach (Member member in remote.Where(one => !bypassing.Exists(route => route.Incarnation == one.Incarnation)))
        {
            if (
                wish != "shm"
                && bypass is not { Mandatory: true }
                && IPEndPoint.TryParse(member.Endpoint, out IPEndPoint? endpoint)
            )
                far.Add((member.Incarnation, endpoint));
            else
                _unreached = true;
        }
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
        Names =
            routes.Count > 0 ? string.Join('+', routes.Select(static route => route.Driver.Traits.Name).Distinct())
            : wish == DpdkDriver.Name ? wish
            : "udp";
        Volatile.Write(ref _view, view);
        return new ClientRoutes(map ?? new ShardMap(view), routes);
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

    private List<SiloRoute> Bypass(Member[] silos)
    {
        if (bypass is null)
            return [];
        // A program that only found an agent has not asked for DPDK, so a silo without a port is no failure.
        if (wish != DpdkDriver.Name && !bypass.Mandatory)
            silos = Array.FindAll(silos, static silo => silo.Mac.Length > 0);
        // A new cluster's first view has no member yet. Later ones are followed by a thread that must not wait.
        if (silos.Length > 0 && _view is null or { Members.Count: 0 } && bypass.Start(silos) is { } why)
            throw new CallException(RumError.BadConfiguration, $"{why} RUM_DPDK_FALLBACK=off forbids UDP.");
        return bypass.RoutesTo(silos);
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
        if (wish is "udp" or DpdkDriver.Name || member.SharedMemory.Length == 0 || member.HostId != BootId.Value)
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
