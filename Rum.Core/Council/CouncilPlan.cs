namespace Rum.Core.Council;

/// <summary>
/// Which council the leader should propose: one silo while there are fewer than three with a disk for the log, else
/// three (or five, where that is allowed and they are there). A member that is away for long gives way to a candidate
/// that follows closely, one that is to leave to whoever is there; any other member that answers keeps its seat.
/// </summary>
internal static class CouncilPlan
{
    /// <summary>The council to propose, or null to leave it as it is.</summary>
    /// <param name="council">In force.</param>
    /// <param name="max">The most seats.</param>
    /// <param name="answering">Seats that answer and follow closely, council and candidates; the leader's own
    /// first.</param>
    /// <param name="away">Seats of the council that have been away for long.</param>
    /// <param name="leaving">Seats whose silos are being emptied, to be stopped then.</param>
    /// <param name="coming">Candidates that will soon follow closely.</param>
    public static ulong[]? Next(
        IReadOnlyList<ulong> council,
        int max,
        IReadOnlyList<ulong> answering,
        IReadOnlyCollection<ulong> away,
        IReadOnlyCollection<ulong> leaving,
        int coming
    )
    {
        ulong[] staying = [.. council.Where(seat => !away.Contains(seat) && !leaving.Contains(seat))];
        ulong[] candidates = [.. answering.Where(seat => !council.Contains(seat) && !leaving.Contains(seat)).Order()];
        int reach = staying.Length + candidates.Length,
            size = SizeOf(reach, max);
        // Fewer seats than now only where somebody asked for it: what is away may come back, and one seat survives no
        // loss. What is to leave doesn't come back.
        if (
            size < council.Count
            && max >= council.Count
            && (!council.Any(leaving.Contains) || SizeOf(reach + coming, max) > size)
        )
            return null;
        ulong[] next =
        [
            .. staying
                .OrderByDescending(seat => seat == answering[0])
                .ThenByDescending(answering.Contains)
                .Concat(candidates)
                .Take(size)
                .Order(),
        ];
        // With a quorum that answers, or the change would end what it shall save.
        if (next.Length != size || next.Count(answering.Contains) < (size / 2) + 1)
            return null;
        if (size == council.Count && next.All(council.Contains))
            return null;
        return next;
    }

    /// <summary>The same where no silo is leaving or coming.</summary>
    public static ulong[]? Next(
        IReadOnlyList<ulong> council,
        int max,
        IReadOnlyCollection<ulong> answering,
        IReadOnlyCollection<ulong> away
    ) => answering.Count == 0 ? null : Next(council, max, [.. answering], away, leaving: [], coming: 0);

    /// <summary>
    /// The council with one voter exchanged so that fewer share a rack, or else a machine; null if there is none, or
    /// if a voter does not answer. The leader, which is the first of <paramref name="answering"/>, stays.
    /// </summary>
    internal static ulong[]? Spread(
        IReadOnlyList<ulong> council,
        IReadOnlyList<ulong> answering,
        Func<ulong, Member> siloOf
    )
    {
        if (!council.All(answering.Contains))
            return null;
        ulong[]? best = (
            from voter in council
            where voter != answering[0]
            from candidate in answering.Except(council)
            select council.Except([voter]).Append(candidate).Order().ToArray()
        )
            .Where(next => IsSafe(next, static it => it.Label) && IsSafe(next, static it => it.Machine))
            .MinBy(Crowding);
        return best is not null && Crowding(best).CompareTo(Crowding(council)) < 0 ? best : null;

        // A domain whose loss is survived now may have failed already, so it must not get the majority.
        bool IsSafe(ulong[] next, Func<Member, string> domainOf) =>
            Majority(next, domainOf) is not { } domain || domain == Majority(council, domainOf);

        string? Majority(IEnumerable<ulong> voters, Func<Member, string> domainOf) =>
            voters.Select(siloOf).CountBy(domainOf).FirstOrDefault(it => it.Value > council.Count / 2).Key;

        (int, int) Crowding(IEnumerable<ulong> voters) =>
            (Pairs(voters.Select(it => siloOf(it).Label)), Pairs(voters.Select(it => siloOf(it).Machine)));

        static int Pairs(IEnumerable<string> domains) =>
            domains.CountBy(static it => it).Sum(static it => it.Value * (it.Value - 1));
    }

    private static int SizeOf(int reach, int max) =>
        Math.Min(
            max,
            reach >= 5 ? 5
                : reach >= 3 ? 3
                : 1
        );
}
