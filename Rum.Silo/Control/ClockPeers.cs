using System.Net;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>The other silos with which one compares its clock.</summary>
/// <param name="Majority">How many clocks, including its own, must agree.</param>
/// <param name="Answers">One for each silo that was asked; null if it was unreachable.</param>
internal sealed record ClockPeers(int Majority, IReadOnlyList<Task<CouncilAnswer?>> Answers)
{
    private const int PeersMax = 4;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Asks a few members of the current view.</summary>
    public static ClockPeers Of(Membership self)
    {
        Member[] others = [.. self.Map?.View.Members.Where(member => member.Id != self.Id) ?? []];
        int counted = 1 + Math.Min(PeersMax, others.Count(static member => member.State != MemberState.Left));
        // A silo does not become right by outliving the others.
        return new(
            others.Length == 0 ? 1 : Math.Max(2, (counted / 2) + 1),
            [
                .. others
                    .Where(static member => member.State is MemberState.Up or MemberState.Draining)
                    .Take(PeersMax)
                    .Select(AskAsync),
            ]
        );
    }

    private static async Task<CouncilAnswer?> AskAsync(Member member)
    {
        using var silo = new RemoteCouncil(IPEndPoint.Parse(member.Endpoint), Patience);
        try
        {
            return await silo.AskAsync(new GetClock(), default).ConfigureAwait(false);
        }
        catch (CouncilUnreachableException)
        {
            return null;
        }
    }
}
