using System.Net;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Silo;

namespace Rum.Grains.Maps;

/// <summary>
/// The routes of a silo's own page client: shared memory to itself where it offers that, and UDP. The page client
/// disposes of the drivers. One thread at a time.
/// </summary>
internal sealed class SiloRoutes(SiloNode node)
{
    private const long GreetingNs = 1_000_000_000;

    private ShardMap? _map;
    private SharedMemoryClientDriver? _shared;
    private UdpDriver? _udp;
    private IDriver? _sealed;

    /// <summary>Null while the last routes still hold.</summary>
    public ClientRoutes? TakeNew()
    {
        if (node.Membership.Map is not { } map || (map == _map && _shared is not { Disconnected: true }))
            return null;
        try
        {
            return RoutesFor(map);
        }
        // Such as the limit of open files. Transfers time out meanwhile, and each poll tries again.
        catch (ErrnoException)
        {
            return null;
        }
    }

    private ClientRoutes RoutesFor(ShardMap map)
    {
        Member[] members = [.. map.View.Members.Where(static member => member.State != MemberState.Left)];
        Member? self = Array.Find(members, member => member.Id == node.Membership.Id);
        if (_shared is not { Disconnected: false } || self is null)
            _shared = self is null ? null : TryShare(self);
        Member[] remote = [.. members.Where(member => _shared is null || member != self)];
        IPEndPoint[] addresses =
        [
            .. remote.Select(member => member == self ? node.Settings.LocalAddress : IPEndPoint.Parse(member.Endpoint)),
        ];
        if (remote.Length == 0)
            _udp = null;
        else if (_udp?.Suits(addresses) != true)
            _sealed = ProcessKeys.Seal(_udp = UdpDriver.Toward(addresses));
        List<SiloRoute> routes =
        [
            .. remote.Select((member, i) => new SiloRoute(member.Incarnation, _sealed!, UdpPeer.From(addresses[i]))),
        ];
        if (_shared is not null)
            routes.Add(new SiloRoute(self!.Incarnation, _shared, SharedMemoryClientDriver.Silo));
        return new ClientRoutes(_map = map, routes);
    }

    private static SharedMemoryClientDriver? TryShare(Member self)
    {
        if (self.SharedMemory.Length == 0)
            return null;
        try
        {
            var driver = SharedMemoryClientDriver.Connect(self.SharedMemory);
            if (ProcessKeys.Meets(driver, SharedMemoryClientDriver.Silo, self.Incarnation, GreetingNs, out _))
                return driver;
            driver.Dispose();
        }
        catch (IOException)
        {
            // UDP reaches it too.
        }
        return null;
    }
}
