using Rum.Core;

namespace Rum.Silo.Paxos;

/// <summary>
/// Tells a busy council member from a dead one. A member that is short of CPU sends nothing during a long turn, but its
/// silo's heartbeats go on. An election would only add to its work, so the others wait longer. Any thread.
/// </summary>
internal sealed class BusySeats
{
    /// <summary>How long a busy member may be silent.</summary>
    public const long SilenceNsMax = 10_000_000_000;

    private long _leaderNs = long.MinValue / 2,
        _followerNs = long.MinValue / 2;

    /// <summary>When another silo last said that it leads.</summary>
    public long LeaderNs => Volatile.Read(ref _leaderNs);

    /// <summary>When another silo last said that it follows.</summary>
    public long FollowerNs => Volatile.Read(ref _followerNs);

    public void Heard(SeatRole role, long nowNs)
    {
        if (role == SeatRole.Leads)
            Volatile.Write(ref _leaderNs, nowNs);
        else if (role == SeatRole.Follows)
            Volatile.Write(ref _followerNs, nowNs);
    }
}
