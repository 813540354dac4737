using Rum.Core.Council;

namespace Rum.Grains.Sessions;

/// <summary>Takes the proposals of a silo's session grains to the leader. Any thread.</summary>
internal sealed class SessionReviewer(GrainCouncil council)
{
    private readonly LeaderBatches<SessionClaim> _batches = new(async claims =>
        await council.AskAsync(new ReviewSessions(claims)).ConfigureAwait(false) as StandingsAnswer
    );

    /// <summary>The leader's record after the proposal; null if it did not answer.</summary>
    public async Task<SessionStanding?> ReviewAsync(SessionClaim claim) =>
        (await _batches.AskAsync(claim).ConfigureAwait(false))?.Standing;
}
