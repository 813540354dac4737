using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// What the silos have reported to this leader, and the feature level that follows from it. A member that has reported
/// nothing counts as one of 0.4.0, so stored state of an older level is raised at once.
/// </summary>
internal sealed class SiloVersions(SeatState seat)
{
    // Reports of incarnations that are not members, because they are about to join or have been replaced.
    private const int NonMembersMax = 1024;
    private const int NamesMax = 8;

    private readonly Dictionary<Incarnation, SiloFacts> _facts = [];

    /// <summary>Notes a heartbeat, also one that is sent before the join.</summary>
    public void Take(SiloHeartbeat beat)
    {
        _facts[beat.Incarnation] = beat.Facts;
        if (_facts.Count <= NonMembersMax || _facts.Count <= seat.Machine.View.Members.Count + NonMembersMax)
            return;
        HashSet<Incarnation> kept =
        [
            beat.Incarnation,
            .. seat.Machine.View.Members.Select(static it => it.Incarnation),
        ];
        foreach (Incarnation gone in _facts.Keys.Where(it => !kept.Contains(it)).ToList())
            _facts.Remove(gone);
    }

    /// <summary>The reports of the members' current incarnations.</summary>
    public Dictionary<SiloId, SiloFacts> OfMembers() =>
        seat
            .Machine.View.Members.Where(member => _facts.ContainsKey(member.Incarnation))
            .ToDictionary(
                static member => member.Id,
                member => (member.Id == seat.OwnSilo ? seat.OwnFacts?.Invoke() : null) ?? _facts[member.Incarnation]
            );

    public bool IsStopping(Incarnation silo) => _facts.GetValueOrDefault(silo) is { Stopping: true };

    /// <summary>Why a command must not be logged at the current level; null if it may be.</summary>
    public Result? Objection(Command command)
    {
        int level = seat.Machine.Level;
        if (command is Join join && !IsAdmissible(join.Silo))
        {
            return new JoinResult(
                RumError.Incompatible,
                $"silo {join.Silo.Name} cannot join: this cluster has been upgraded to RUM "
                    + $"{FeatureLevel.FirstVersionOf(Math.Max(level, FeatureLevel.V04))} and no longer accepts "
                    + $"older silos. Upgrade the silo. {FeatureLevel.UpgradeStep}.",
                seat.Machine.Decree,
                default
            );
        }
        if (command.RequiredLevel <= level)
            return null;
        string[] names = [.. Outdated([], command.RequiredLevel)];
        return new Result(
            RumError.Incompatible,
            $"this operation needs RUM {FeatureLevel.FirstVersionOf(command.RequiredLevel)} on every silo. "
                + (
                    names.Length == 0
                        ? "The upgrade is being completed; try again."
                        : $"Upgrade or drain these silos first: {string.Join(", ", names.Take(NamesMax))}"
                            + (names.Length > NamesMax ? $" and {names.Length - NamesMax} more." : ".")
                ),
            seat.Machine.Decree
        );
    }

    /// <summary>
    /// Appends the command that raises the level to what every member and voter supports after these proposals. A new
    /// cluster thus gets the level in the log entry of its first join.
    /// </summary>
    public void ProposeLevel(List<Proposal> proposals)
    {
        if (seat.Machine.Level >= FeatureLevel.Supported || _facts.Count == 0)
            return;
        Member[] joining = [.. proposals.Select(static it => it.Command).OfType<Join>().Select(static it => it.Silo)];
        if (
            proposals.Exists(static it => it.Command is ChangeCouncil)
            || (joining.Length == 0 && seat.Machine.View.Members.Count == 0)
        )
            return;
        for (int level = FeatureLevel.Supported; level > seat.Machine.Level; level--)
        {
            if (joining.Any(silo => LevelOf(silo) < level) || Outdated(joining, level).Any())
                continue;
            proposals.Add(new Proposal(default, new RaiseLevel(level)));
            return;
        }
    }

    // Members and voters that are not known to support a level, except an only silo that is restarting.
    private IEnumerable<string> Outdated(Member[] joining, int level)
    {
        CouncilSeat[] voters = [.. seat.Machine.CouncilSeats().Where(it => it.Seated && it.Seat != seat.Core.Seat)];
        foreach (Member member in seat.Machine.View.Members)
        {
            bool votes = voters.Any(voter => voter.Silo == member.Id);
            if (
                (member.State != MemberState.Left || votes)
                && LevelOf(member) < level
                && !(seat.Machine.View.Members.Count == 1 && joining.Any(silo => silo.Name == member.Name))
            )
                yield return member.Name;
        }
        foreach (CouncilSeat voter in voters.Where(voter => voter.Silo.Value == 0 && level > FeatureLevel.V04))
            yield return $"voter {voter.Seat:x16}";
    }

    private bool IsAdmissible(Member silo) =>
        _facts.TryGetValue(silo.Incarnation, out SiloFacts? facts)
            ? facts.Level >= Math.Max(seat.Machine.Level, FeatureLevel.V04)
            : seat.Machine.Level == FeatureLevel.Released;

    private int LevelOf(Member silo) => _facts.GetValueOrDefault(silo.Incarnation)?.Level ?? FeatureLevel.V04;
}
