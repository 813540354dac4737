using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>Who the council is. Decree n + 1 is decided by the council that decree n leaves.</summary>
internal sealed class SeatTable(DecreeCounter decrees, SiloTable silos)
{
    /// <summary>The most silos of a council unless it was said otherwise.</summary>
    public const int CouncilMaxDefault = 3;

    private ulong[] _council = [];

    // The leader asks for the list in every turn.
    private (SiloCensus? Census, ulong[]? Council, CouncilSeat[] Seats) _listed = (null, null, []);

    /// <summary>The seats in force, ascending; empty before <see cref="Found"/>.</summary>
    public IReadOnlyList<ulong> Council => _council;

    /// <summary>The decree that made it so.</summary>
    public ulong CouncilSince { get; private set; }

    /// <summary>How many it shall be at most.</summary>
    public int CouncilMax { get; private set; } = CouncilMaxDefault;

    /// <summary>The first seat, at the cluster's birth and after a recovery that gave up the others.</summary>
    public void Found(ulong seat)
    {
        Invariant.Check(seat != 0);
        _council = [seat];
        CouncilSince = decrees.Current;
    }

    /// <summary>The council's seats and the candidates, by seat.</summary>
    public IReadOnlyList<CouncilSeat> CouncilSeats()
    {
        if (ReferenceEquals(_listed.Census, silos.Census) && _listed.Council == _council)
            return _listed.Seats;
        var seats = new SortedDictionary<ulong, CouncilSeat>();
        foreach (ulong seat in _council)
            seats[seat] = new CouncilSeat(seat, default, "", true);
        foreach (SiloRecord silo in silos.Values)
        {
            if (silo.Seat == 0 || (!silo.Up && !_council.Contains(silo.Seat)))
                continue;
            seats[silo.Seat] = new CouncilSeat(
                silo.Seat,
                silo.Member.Id,
                silo.Member.Endpoint,
                _council.Contains(silo.Seat)
            );
        }
        _listed = (silos.Census, _council, [.. seats.Values]);
        return _listed.Seats;
    }

    public bool IsSeated(SiloRecord silo) => silo.Seat != 0 && _council.Contains(silo.Seat);

    public Result Execute(OfferSeat offer)
    {
        if (offer.Seat == 0)
            return decrees.Refuse(RumError.InvalidArgument, "a voter's id must not be 0.");
        if (
            !silos.TryGetValue(offer.Silo.Value, out SiloRecord? silo)
            || !silo.Up
            || silo.Member.Incarnation != offer.Incarnation
        )
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(offer.Silo));
        if (silo.Seat == offer.Seat)
            return decrees.Done();
        // A disk that moved to another machine: the silo that had it has it no more.
        foreach (SiloRecord other in silos.Values)
        {
            if (other.Seat == offer.Seat)
                other.Seat = 0;
        }
        silo.Seat = offer.Seat;
        silos.MembersChanged();
        decrees.ViewChanged();
        return decrees.Done();
    }

    public Result Execute(ChangeCouncil change)
    {
        if (change.Since != CouncilSince)
            return decrees.Refuse(RumError.StaleView, $"the council changed at log index {CouncilSince}.");
        ulong[] seats = [.. change.Seats.Distinct().Order()];
        if (seats.Length is not (1 or 3 or 5) || seats.Length != change.Seats.Count || seats[0] == 0)
            return decrees.Refuse(RumError.InvalidArgument, "a council has 1, 3 or 5 distinct voters.");
        foreach (ulong seat in seats)
        {
            if (!_council.Contains(seat) && !silos.Values.Any(silo => silo.Up && silo.Seat == seat))
                return decrees.Refuse(RumError.UnknownSilo, $"no running silo offers voter {seat:x16}.");
        }
        _council = seats;
        CouncilSince = decrees.Current;
        decrees.ViewChanged();
        return decrees.Done();
    }

    public Result Execute(LimitCouncil limit)
    {
        if (limit.Seats is not (1 or 3 or 5))
            return decrees.Refuse(RumError.InvalidArgument, "a council has 1, 3 or 5 silos.");
        CouncilMax = limit.Seats;
        return decrees.Done();
    }

    public void Write(ref SpanWriter to)
    {
        to.U64(CouncilSince);
        to.U8((byte)CouncilMax);
        to.U8((byte)_council.Length);
        foreach (ulong seat in _council)
            to.U64(seat);
    }

    public bool Read(ref SpanReader from)
    {
        CouncilSince = from.U64();
        CouncilMax = from.U8();
        _council = new ulong[from.UpTo(5)];
        for (int i = 0; i < _council.Length; i++)
            _council[i] = from.U64();
        return !from.Failed;
    }
}
