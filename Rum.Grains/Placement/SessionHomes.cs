using Rum.Core;
using Rum.Core.Council;
using Rum.Silo;
using StableHash = Rum.Core.Ring.StableHash;

namespace Rum.Grains.Placement;

/// <summary>
/// Where session grains belong: on the ring, but not on the leader while another silo can host them. That keeps their
/// work off the leader, and their state alive when it dies. Any thread.
/// </summary>
internal sealed class SessionHomes(SiloNode node, SiloMatcher silos, ILocalSiloDetails self)
{
    private const int ProbesMax = 32;

    private volatile Table? _table;
    private volatile string _leader = "";
    private volatile bool _isLeaving;

    /// <summary>Whether this Orleans host is stopping, and so is no home any more.</summary>
    public bool IsLeaving
    {
        get => _isLeaving;
        set => _isLeaving = value;
    }

    /// <summary>The responsive silos that run Orleans.</summary>
    public IEnumerable<Home> All => Refresh()?.ByMember.OfType<Home>() ?? [];

    /// <summary>Null if no silo is suitable.</summary>
    public Home? Find(ulong session)
    {
        if (Refresh() is not { Map: var map, ByMember: var homes })
            return null;
        string leader = FindLeader();
        ulong hash = StableHash.Mix(session);
        for (uint probe = 0; probe < ProbesMax && map.RingShards > 0; probe++, hash = StableHash.Mix(hash, probe))
        {
            int member = map.Place(new ShardId((ushort)(hash % (uint)map.RingShards))).Member;
            if (member >= 0 && homes[member] is { } home && CanHost(home) && home.Member.Endpoint != leader)
                return home;
        }
        return homes.OfType<Home>().Where(CanHost).MinBy(it => it.Member.Endpoint == leader);
    }

    private bool CanHost(Home home) => home.Member.State == MemberState.Up && !(home.IsHere && _isLeaving);

    // During an election it stays the last one, so that grains move only once.
    private string FindLeader()
    {
        string known = node.Router.LeadsHere ? node.Settings.Self.ToString() : node.Router.KnownLeader;
        return known.Length > 0 ? _leader = known : _leader;
    }

    private Table? Refresh()
    {
        if (node.Membership.Map is not { } map)
            return null;
        (long, long) version = (silos.Version, silos.MembershipVersion);
        if (_table is { } table && table.Map == map && table.Version == version)
            return table;
        Dictionary<string, SiloAddress> active = silos.ActiveSilos();
        Home? HomeOf(Member it) =>
            it.State is MemberState.Up or MemberState.Draining && active.TryGetValue(it.Name, out SiloAddress? address)
                ? new Home(it, address, address.Equals(self.SiloAddress))
                : null;
        return _table = new Table(map, version, [.. map.View.Members.Select(HomeOf)]);
    }

    internal sealed record Home(Member Member, SiloAddress Address, bool IsHere);

    private sealed record Table(ShardMap Map, (long, long) Version, Home?[] ByMember);
}
