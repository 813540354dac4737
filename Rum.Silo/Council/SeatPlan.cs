using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// Who the council shall be, as a leader sees it. A silo that is to be emptied gives its seat up first: its drain is
/// decided only then, so who has left is safe to stop for the council too. That is the leader's rule and not the
/// state's, so a cluster of two versions decides the same.
/// </summary>
internal sealed class SeatPlan(SeatState seat, SeatPost post)
{
    // A member that is away for so long gives way to another silo that has a disk.
    private const long AwayNs = 10_000_000_000;
    private const long PlanNs = 500_000_000;
    private const long AnsweringNs = 1_000_000_000;
    private const ulong BehindMax = 64;

    // Incarnations of silos whose disks others have now.
    private readonly List<SiloLife> _moved = [];
    private readonly SpareVoters _spares = new();
    private long _learnersSinceNs,
        _leadsSinceNs;

    /// <summary>When it is looked at next.</summary>
    public long DueNs { get; private set; }

    /// <summary>The leader leads from now on.</summary>
    public void Begin(long now) => _leadsSinceNs = DueNs = now;

    /// <summary>Somebody waits for another council.</summary>
    public void Hasten(long now) => DueNs = now;

    /// <summary>
    /// A better council than the one in force, if there is one; at most twice a second. <paramref name="coming"/>:
    /// commands that are not decided yet.
    /// </summary>
    public ChangeCouncil? Next(long now, IEnumerable<Command> coming)
    {
        if (!post.HasOthers || now < DueNs)
            return null;
        DueNs = now + PlanNs;
        IReadOnlyList<CouncilSeat> seats = seat.Machine.CouncilSeats();
        HashSet<SiloId> drained =
        [
            .. seat
                .Machine.View.Members.Where(static member => member.State == MemberState.Draining)
                .Select(static member => member.Id),
            // Also those whose drain is decided together with the change.
            .. coming.OfType<Drain>().Where(static drain => drain.On).Select(static drain => drain.Silo),
        ];
        ulong[] learners = _spares.Choose(
            seats,
            drained,
            seat.Machine.MemberOf,
            one => HasStoppedFollowing(one, now),
            now
        );
        if (!learners.SequenceEqual(seat.Core.Learners))
            (seat.Core.Learners, _learnersSinceNs) = (learners, now);
        if (seats.Count < 2)
            return null;
        var answering = new List<ulong> { seat.Core.Seat };
        var away = new List<ulong>();
        var leaving = new List<ulong>();
        int expected = 0;
        foreach (CouncilSeat one in Followers())
        {
            if (drained.Contains(one.Silo))
                leaving.Add(one.Seat);
            if (one.Seat == seat.Core.Seat)
                continue;
            bool known = seat.Core.TryGetPeer(one.Seat, out long heard, out ulong chosen);
            if (known && now - heard < AnsweringNs && chosen + BehindMax >= seat.Core.Chosen)
                answering.Add(one.Seat);
            else if (
                !one.Seated
                && !drained.Contains(one.Silo)
                && !post.TryGetUnable(one.Seat, out _)
                && now - Math.Max(known ? heard : 0, Math.Max(_learnersSinceNs, _leadsSinceNs)) < AwayNs
            )
                expected++;
            if (one.Seated && now - (known ? heard : _leadsSinceNs) >= AwayNs)
                away.Add(one.Seat);
        }
        ulong[]? next = CouncilPlan.Next(
            seat.Machine.Council,
            seat.Machine.CouncilMax,
            answering,
            away,
            leaving,
            expected
        );
        var silos = Followers()
            .Where(static it => it.Silo.Value != 0)
            .ToDictionary(static it => it.Seat, it => seat.Machine.MemberOf(it.Silo));
        ulong[] eligible =
        [
            .. answering.Except(leaving).Where(it => silos.GetValueOrDefault(it) is { State: MemberState.Up }),
        ];
        next ??= CouncilPlan.Spread(seat.Machine.Council, eligible, it => silos[it]);
        // A permit was granted for the council in force; the next one might not keep its quorum without that silo.
        HashSet<SiloId> stopping =
        [
            .. seat.Machine.StopPermits.Select(static permit => permit.Silo),
            .. coming.OfType<PermitStop>().Select(static permit => permit.Silo),
        ];
        if (next is null || seats.Any(one => stopping.Contains(one.Silo) && next.Contains(one.Seat)))
            return null;
        seat.Log.LogCouncil(string.Join(", ", next.Select(NameOf)));
        return new ChangeCouncil(seat.Machine.CouncilSince, next);
    }

    /// <summary>
    /// A disk that comes under another name, as where silos are called by their addresses and got new ones: who had it
    /// is most likely over.
    /// </summary>
    public void NoteOffer(OfferSeat offer)
    {
        SiloId before = seat.Machine.CouncilSeats().FirstOrDefault(one => one.Seat == offer.Seat)?.Silo ?? default;
        Member? silo = seat.Machine.View.Members.FirstOrDefault(member => member.Id == before);
        if (before == offer.Silo || silo is null or { State: MemberState.Left })
            return;
        seat.Log.LogMoved(silo.Name, seat.NameOf(offer.Silo));
        _moved.Add(new SiloLife(before, silo.Incarnation));
    }

    /// <summary>It has left as soon as it is silent, too: a copy of a disk ends nobody who lives.</summary>
    public void ProposeMoved(SiloWatch silos, List<Proposal> proposals)
    {
        for (int i = 0; i < _moved.Count; i++)
        {
            SiloLife moved = _moved[i];
            Member? member = seat.Machine.View.Members.FirstOrDefault(one => one.Id == moved.Silo);
            if (member is null || member.Incarnation != moved.Incarnation || member.State == MemberState.Left)
                _moved.RemoveAt(i--);
            else if (silos.IsSilent(moved.Silo))
                proposals.Add(new Proposal(default, new Leave(moved.Silo, moved.Incarnation)));
        }
    }

    /// <summary>Whether a drain waits: its silo has a seat, and another could take it.</summary>
    public bool MustGiveUpSeat(SiloId silo) =>
        post.HasOthers
        && seat.Machine.CouncilSeats() is { Count: > 1 } seats
        && seats.Any(one => one.Seated && one.Silo == silo);

    /// <summary>The voters, and the candidates that get the log.</summary>
    public IEnumerable<CouncilSeat> Followers()
    {
        IReadOnlyList<CouncilSeat> seats = seat.Machine.CouncilSeats();
        return seats.Count - seat.Machine.Council.Count <= SpareVoters.Max
            ? seats
            : seats.Where(one => one.Seated || seat.Core.Learners.Contains(one.Seat));
    }

    private bool HasStoppedFollowing(ulong candidate, long now) =>
        seat.Core.Learners.Contains(candidate)
        && now - Math.Max(_learnersSinceNs, _leadsSinceNs) >= AwayNs
        && (!seat.Core.TryGetPeer(candidate, out long heard, out _) || now - heard >= AwayNs);

    private string NameOf(ulong number) =>
        seat.Machine.CouncilSeats().FirstOrDefault(one => one.Seat == number) is { Silo.Value: > 0 } known
            ? seat.NameOf(known.Silo)
            : $"voter {number:x16}";
}
