using Rum.Core;
using Rum.Core.Sessions;

namespace Rum.Tests.Unit.Core;

/// <summary>Sessions that are kept beyond their lease.</summary>
public sealed class SilentLeaseTests
{
    private const long Lease = 10,
        Grace = 100;

    private readonly LeaseTable _leases = new();
    private readonly List<(SessionId Session, ulong Counter)> _due = [];
    private readonly List<(SessionId Session, long SilentNs)> _silent = [];

    [Fact]
    public void A_session_is_kept_once_until_it_is_heard()
    {
        var session = new SessionId(1);
        _leases.Grant(session, Lease, 0);
        Assert.Equal(Lease, _leases.NextDueNs());
        Assert.True(_leases.TryKeep(session, Grace));
        Assert.Equal([], Due(Lease + Grace - 1));
        Assert.Equal([session], Due(Lease + Grace));
        Assert.False(_leases.TryKeep(session, Grace));

        _leases.Renew(session, 50);
        Assert.Equal([], Silent(55));
        Assert.Equal([session], Due(60));
        Assert.True(_leases.TryKeep(session, Grace));
        Assert.Equal([], Due(60));
    }

    [Fact]
    public void Who_is_released_is_due_at_once_unless_heard()
    {
        SessionId early = new(7),
            late = new(3);
        _leases.Grant(early, Lease, 0);
        _leases.Grant(late, Lease, 5);
        foreach (SessionId session in Due(20))
            _leases.TryKeep(session, Grace);
        Assert.Equal([early, late], Silent(20));
        Assert.Equal([(early, 20L), (late, 15L)], _silent);
        _leases.Release(early);
        Assert.Equal([early], Due(20));
        ulong counter = _leases.CounterOf(early);
        _leases.Renew(early, 20);
        Assert.False(_leases.IsDue(early, counter, 20));
        Assert.Equal([late], Silent(20));
    }

    private SessionId[] Due(long nowNs)
    {
        _leases.Due(nowNs, _due);
        return [.. _due.Select(static due => due.Session)];
    }

    private SessionId[] Silent(long nowNs)
    {
        _leases.Silent(nowNs, _silent);
        return [.. _silent.Select(static silent => silent.Session)];
    }
}
