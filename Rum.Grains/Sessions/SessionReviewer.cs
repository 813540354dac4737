using Rum.Core;
using Rum.Core.Council;

namespace Rum.Grains.Sessions;

/// <summary>Takes the proposals of a silo's session grains to the leader. Any thread.</summary>
internal sealed class SessionReviewer(GrainCouncil council)
{
    private const long OldLeaderIntervalMs = 4000;

    private readonly LeaderBatches<SessionClaim> _batches = new(claims => AskAsync(council, claims));

    /// <summary>The leader's record after the proposal; null if it did not answer.</summary>
    public async Task<SessionStanding?> ReviewAsync(SessionClaim claim) =>
        (await _batches.AskAsync(claim).ConfigureAwait(false))?.Standing;

    private static async Task<StandingsAnswer?> AskAsync(GrainCouncil council, SessionClaim[] claims)
    {
        CouncilAnswer answer = await council.AskAsync(new ReviewSessions(claims)).ConfigureAwait(false);
        if (answer.Error != RumError.InvalidArgument)
            return answer as StandingsAnswer;
        // A leader before 0.4 reports only counters, and expects grains to propose the expiry at intervals.
        var judge = new JudgeLeases(Array.ConvertAll(claims, static it => new LeaseMark(it.Session, it.Counter)));
        return await council.AskAsync(judge).ConfigureAwait(false) is LeasesAnswer old
            ? new StandingsAnswer(old.Decree, old.ViewDecree, GrainsHost: false, [.. old.Counters.Select(StandingOf)])
            : null;
    }

    private static SessionStanding StandingOf(ulong counter) =>
        counter == 0 ? default : new(SessionPhase.Active, counter, OldLeaderIntervalMs, GraceMs: 0, SilentMs: 0);
}
