using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>The messages between session grains and the leader.</summary>
internal static class SessionCodec
{
    public const int StandingBytesMax = 1 + (4 * 10);

    private const int StandingBytesMin = 1 + 4;
    private const int ClaimBytes = 8 + 1 + 8;

    private enum Kind : byte
    {
        CountHeartbeats = 70,
        ReviewSessions = 71,
        ListSegments = 72,
        GetViewAfterRevocation = 73,
        WatchExit = 74,
    }

    /// <summary>False: it is another request, and nothing was written.</summary>
    public static bool TryWrite(ref SpanWriter to, CouncilRequest request)
    {
        switch (request)
        {
            case CountHeartbeats it:
                to.U8((byte)Kind.CountHeartbeats);
                to.U32((uint)it.Sessions.Count);
                foreach (SessionId session in it.Sessions)
                    to.U64(session.Value);
                return true;
            case ReviewSessions it:
                to.U8((byte)Kind.ReviewSessions);
                to.U32((uint)it.Claims.Count);
                foreach (SessionClaim claim in it.Claims)
                {
                    to.U64(claim.Session.Value);
                    to.U8((byte)claim.Step);
                    to.U64(claim.Counter);
                }
                return true;
            case ListSegments it:
                to.U8((byte)Kind.ListSegments);
                to.U64(it.After.Value);
                to.U32((uint)it.Max);
                to.U64(it.Session.Value);
                to.Bool(it.WithTags);
                return true;
            case GetView it:
                to.U8((byte)Kind.GetViewAfterRevocation);
                to.U64(it.IfNewerThan);
                to.U64(it.Session.Value);
                to.Bool(it.Changes);
                to.U64(it.RevokedUpTo);
                return true;
            case WatchExit it:
                to.U8((byte)Kind.WatchExit);
                to.U64(it.Session.Value);
                to.U16(it.Port);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Null: it is another kind, and nothing was read.</summary>
    public static CouncilRequest? Read(byte kind, ref SpanReader from)
    {
        switch ((Kind)kind)
        {
            case Kind.CountHeartbeats:
                var sessions = new SessionId[RequestCodec.LeaseCount(ref from, sizeof(ulong))];
                for (int i = 0; i < sessions.Length; i++)
                    sessions[i] = new SessionId(from.U64());
                return new CountHeartbeats(sessions);
            case Kind.ReviewSessions:
                var claims = new SessionClaim[RequestCodec.LeaseCount(ref from, ClaimBytes)];
                for (int i = 0; i < claims.Length; i++)
                    claims[i] = new(new(from.U64()), (SessionStep)from.UpTo((byte)SessionStep.Exit), from.U64());
                return new ReviewSessions(claims);
            case Kind.ListSegments:
                var list = new ListSegments(new SegmentId(from.U64()), (int)from.U32())
                {
                    Session = new SessionId(from.U64()),
                    WithTags = from.Bool(),
                };
                if (list.Session == default)
                    from.Fail();
                return list;
            case Kind.GetViewAfterRevocation:
                var get = new GetView(from.U64(), new SessionId(from.U64()))
                {
                    Changes = from.Bool(),
                    RevokedUpTo = from.U64(),
                };
                if (get.RevokedUpTo == 0)
                    from.Fail();
                return get;
            case Kind.WatchExit:
                return new WatchExit(new SessionId(from.U64()), from.U16());
            default:
                return null;
        }
    }

    public static void Write(ref SpanWriter to, StandingsAnswer answer)
    {
        to.Bool(answer.GrainsHost);
        to.U32((uint)answer.Standings.Count);
        foreach (SessionStanding standing in answer.Standings)
            Write(ref to, standing);
    }

    public static StandingsAnswer ReadAnswer(ulong decree, ulong view, ref SpanReader from)
    {
        bool grainsHost = from.Bool();
        var standings = new SessionStanding[from.Count(StandingBytesMin)];
        for (int i = 0; i < standings.Length; i++)
            standings[i] = ReadStanding(ref from);
        return new StandingsAnswer(decree, view, grainsHost, standings);
    }

    public static void Write(ref SpanWriter to, SessionStanding it)
    {
        to.U8((byte)it.Phase);
        to.Var(it.Counter);
        UsageCodec.Write(ref to, it.LeaseMs, it.GraceMs, it.SilentMs);
    }

    public static SessionStanding ReadStanding(ref SpanReader from) =>
        new(
            (SessionPhase)from.UpTo((byte)SessionPhase.Unresponsive),
            Counter: from.Var(),
            LeaseMs: UsageCodec.ReadCount(ref from),
            GraceMs: UsageCodec.ReadCount(ref from),
            SilentMs: UsageCodec.ReadCount(ref from)
        );
}
