using Rum.Core.Council;

namespace Rum.Core.Sessions;

/// <summary>
/// Who was heard of when: the council leader's own memory, not part of the replicated state. Time is an argument,
/// monotonic nanoseconds. A lease
/// is due when it wasn't renewed for its length; expiry is then proposed with the renewal counter seen, and
/// <see cref="IsDue"/> is asked once more
/// in the moment of the proposal, so a renewal in between saves the session. A session whose lease is over can be kept
/// for longer, once: it is silent then, and due later. One thread.
/// </summary>
internal sealed class LeaseTable
{
    private readonly Dictionary<SessionId, SessionLife> _leases = [];

    // Indexes, so that a turn of the leader visits only the sessions that are due or unresponsive.
    private readonly SortedSet<(long Ns, ulong Session)> _byDue = [],
        _byLength = [];
    private readonly HashSet<SessionId> _unresponsive = [];

    /// <summary>Leases held.</summary>
    public int Count => _leases.Count;

    /// <summary>Begins a lease; for a session that has one it is a renewal with a new length.</summary>
    public void Grant(SessionId session, long leaseNs, long nowNs)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(leaseNs, 1);
        // A shorter length must not end a lease that was granted already.
        long seenNs = _leases.TryGetValue(session, out SessionLife old)
            ? Math.Max(nowNs, old.LeaseEndsNs - leaseNs)
            : nowNs;
        Remove(session);
        _byLength.Add((leaseNs, session.Value));
        Store(session, new SessionLife(SessionPhase.Active, old.Counter + 1, leaseNs, GraceNs: 0, seenNs));
    }

    /// <summary>Renews a lease and returns its counter; 0 when the session has none.</summary>
    public ulong Renew(SessionId session, long nowNs)
    {
        if (!_leases.TryGetValue(session, out SessionLife lease))
            return 0;
        lease = lease.Renewed(nowNs);
        Store(session, lease);
        return lease.Counter;
    }

    /// <summary>The renewal counter of a lease, 0 when the session has none.</summary>
    public ulong CounterOf(SessionId session) => LifeOf(session).Counter;

    /// <summary>Ends a lease, when its session has ended.</summary>
    public bool Remove(SessionId session)
    {
        if (!_leases.Remove(session, out SessionLife lease))
            return false;
        _byDue.Remove((lease.DueNs, session.Value));
        _byLength.Remove((lease.LeaseNs, session.Value));
        _unresponsive.Remove(session);
        return true;
    }

    /// <summary>
    /// Collects the sessions that are due, with the counters to propose their expiry with; the soonest due first.
    /// </summary>
    public void Due(long nowNs, List<(SessionId Session, ulong Counter)> due)
    {
        due.Clear();
        if (NextDueNs() > nowNs)
            return;
        foreach ((long dueNs, ulong session) in _byDue)
        {
            if (dueNs > nowNs)
                break;
            due.Add((new SessionId(session), CounterOf(new SessionId(session))));
        }
    }

    /// <summary>Whether a session is due and was not renewed since <paramref name="counter"/> was seen.</summary>
    public bool IsDue(SessionId session, ulong counter, long nowNs) =>
        _leases.TryGetValue(session, out SessionLife lease) && lease.Counter == counter && lease.DueNs <= nowNs;

    /// <summary>
    /// Keeps a session that is due for so much longer than its lease, or until it is heard. False: it was kept already.
    /// </summary>
    public bool TryKeep(SessionId session, long keptNs)
    {
        if (keptNs <= 0 || LifeOf(session) is not { Phase: SessionPhase.Active } lease)
            return false;
        Store(session, lease.Suspected(keptNs));
        return true;
    }

    /// <summary>Keeps it no longer.</summary>
    public void Release(SessionId session)
    {
        if (_leases.TryGetValue(session, out SessionLife lease))
            Store(session, lease with { GraceNs = 0 });
    }

    /// <summary>
    /// Collects the sessions that are kept beyond their lease and how long nothing was heard of them, the longest
    /// first.
    /// </summary>
    public void Silent(long nowNs, List<(SessionId Session, long SilentNs)> silent)
    {
        silent.Clear();
        foreach (SessionId session in _unresponsive)
        {
            SessionLife lease = _leases[session];
            if (lease.LeaseEndsNs <= nowNs)
                silent.Add((session, nowNs - lease.SeenNs));
        }
        silent.Sort(
            static (left, right) =>
                left.SilentNs != right.SilentNs
                    ? right.SilentNs.CompareTo(left.SilentNs)
                    : left.Session.Value.CompareTo(right.Session.Value)
        );
    }

    /// <summary>When the next lease is due; <see cref="long.MaxValue"/> for none.</summary>
    public long NextDueNs() => Count == 0 ? long.MaxValue : _byDue.Min.Ns;

    /// <summary>0 if there is none.</summary>
    internal long ShortestLeaseNs => _byLength.Min.Ns;

    /// <summary>Expired if the session has no lease.</summary>
    internal SessionLife LifeOf(SessionId session) => _leases.GetValueOrDefault(session);

    private void Store(SessionId session, SessionLife lease)
    {
        if (_leases.TryGetValue(session, out SessionLife old))
            _byDue.Remove((old.DueNs, session.Value));
        _leases[session] = lease;
        _byDue.Add((lease.DueNs, session.Value));
        if (lease.Phase == SessionPhase.Unresponsive)
            _unresponsive.Add(session);
        else
            _unresponsive.Remove(session);
    }
}
