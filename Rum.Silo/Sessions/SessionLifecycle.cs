using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;

namespace Rum.Silo.StateMachine;

/// <summary>Sessions are opened by nonce and ended once; what they own ends with them.</summary>
internal sealed class SessionLifecycle(
    DecreeCounter decrees,
    ClusterPolicy policy,
    TenantTable tenants,
    SegmentTable segments,
    SessionTable sessions,
    ShardTable shards,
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
            if (quotas.Check(open) is { } over)
                return new SessionResult(over.Error, over.Message, decrees.Current, default, 0);
            session = sessions.Add(
                open,
                policy.Level >= FeatureLevel.V03 ? LeaseLimits.MsMax : SessionTable.LeaseMsMax
            );
            quotas.Book(session.Id, 1);
        }
        return new SessionResult(RumError.None, "", decrees.Current, session.Id, session.LeaseMs);
    }

    public Result Execute(RevokeSegment revoke)
    {
        if (
            sessions.TryGetValue(revoke.Holder.Value, out SessionRecord? session)
            && segments.GetValueOrDefault(revoke.Segment.Value) is { IsNamed: true } segment
            && session.Segments.Contains(segment.Id.Value)
        )
            segmentLifecycle.Take(segment, session.Id);
        return decrees.Done();
    }

    /// <summary>A session that isn't there has ended before: asking twice changes nothing.</summary>
    /// <param name="isUnaware">
    /// Whether its program may go on. An ended session gets no further view, so new epochs keep it from the shards of
    /// its segments for good. A silo that has forgotten a freed segment would otherwise answer it with zeros.
    /// </param>
    public Result EndSession(SessionId id, bool isUnaware = true)
    {
        if (!sessions.Remove(id.Value, out SessionRecord? session))
            return decrees.Done();
        if (isUnaware && policy.Level >= FeatureLevel.V05)
            shards.RaiseEpochs(session.Segments.Select(number => segments[number]));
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

    /// <summary>The caller starts a new generation, which fences all of them.</summary>
    public void EndAll(SessionId except = default)
    {
        foreach (SessionId session in sessions.Ids.ToArray())
            if (session != except)
                EndSession(session, isUnaware: false);
    }
}
