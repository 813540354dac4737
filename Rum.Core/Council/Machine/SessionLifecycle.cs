namespace Rum.Core.Council.Machine;

/// <summary>Sessions are opened by nonce and ended once; what they own ends with them.</summary>
internal sealed class SessionLifecycle(
    DecreeCounter decrees,
    ClusterPolicy policy,
    TenantTable tenants,
    SegmentTable segments,
    SessionTable sessions,
    TenantQuotas quotas,
    RestoreState restores,
    SegmentLifecycle segmentLifecycle
)
{
    public SessionResult Execute(OpenSession open)
    {
        if (
            open.Tenant.Length > CouncilLimits.NameMax
            || open.ClientName.Length > CouncilLimits.NameMax
            || open.LeaseMs < 0
        )
        {
            return new SessionResult(
                RumError.InvalidArgument,
                $"tenant and client name have at most {CouncilLimits.NameMax} characters, and a lease is not negative.",
                decrees.Current,
                default,
                0
            );
        }
        if (sessions.FindByNonce(open.Nonce) is not { } session)
        {
            if (open.Owner.IsTenant && NamesakeOf(open) is { } other)
            {
                return new SessionResult(
                    RumError.Forbidden,
                    $"tenants {open.Tenant} and {other} share one number until every silo runs RUM 0.2, and {other} "
                        + "is using it. Finish the upgrade, or make a key with another name (rum key tenant).",
                    decrees.Current,
                    default,
                    0
                );
            }
            if (quotas.Check(open, default) is { } over)
                return new SessionResult(over.Error, over.Message, decrees.Current, default, 0);
            session = sessions.Add(
                open,
                policy.Level >= FeatureLevel.V03 ? SessionTable.LongLeaseMsMax : SessionTable.LeaseMsMax
            );
            quotas.Book(session.Id, 1);
        }
        return new SessionResult(RumError.None, "", decrees.Current, session.Id, session.LeaseMs);
    }

    // A session that isn't there has ended before: asking twice changes nothing.
    public Result EndSession(SessionId id)
    {
        if (!sessions.Remove(id.Value, out SessionRecord? session))
            return decrees.Done();
        quotas.Book(id, -1);
        foreach (ulong number in session.Segments)
        {
            SegmentRecord segment = segments[number];
            if (segment.Owner == id)
                segmentLifecycle.Destroy(segment);
            else
                segmentLifecycle.Release(segment, id);
        }
        restores.EndEarly(id);
        return decrees.Done();
    }

    // From level 1 on silos tell tenants apart; only one that has not fetched the directory yet can confuse two.
    private string? NamesakeOf(OpenSession open)
    {
        if (tenants.Find(open.Owner) is not { } bound)
            return sessions.FindNamesake(open)?.Tenant;
        bool byHash = KeyOwner.OfTenant(System.Text.Encoding.UTF8.GetBytes(open.Tenant)) == open.Owner;
        return byHash && bound.Name != open.Tenant ? bound.Name : null;
    }

    public void EndAll(SessionId except = default)
    {
        foreach (SessionId session in sessions.Ids.ToArray())
            if (session != except)
                EndSession(session);
    }
}
