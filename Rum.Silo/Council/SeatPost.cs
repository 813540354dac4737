using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Paxos;

namespace Rum.Silo.Council;

/// <summary>
/// How a seat speaks to the others: where each was heard last, and what it said of its disk. Whoever has the turn.
/// </summary>
internal sealed class SeatPost(ICouncilLink? link, SeatState seat) : IDisposable
{
    private const long SeekNs = 500_000_000;

    // A voter that has not been heard for so long may have moved.
    private const long MissingNs = 3_000_000_000;

    // A message that waits for a key is looked after at growing intervals, for as long as its answer can matter.
    private const long FirstLookNs = 2_000_000,
        LookingNs = 500_000_000;

    private readonly Dictionary<ulong, (string Address, long HeardNs)> _addresses = [];
    private readonly Dictionary<ulong, long> _soughtNs = [];
    private readonly Dictionary<ulong, (string Why, long HeardNs)> _unable = [];
    private readonly byte[] _message = new byte[PaxosCodec.BytesMax];
    private long _heldNs;

    /// <summary>When <see cref="Look"/> has work.</summary>
    public long DueNs { get; private set; } = long.MaxValue;

    /// <summary>Whether there can be others at all.</summary>
    public bool HasOthers => link is not null;

    /// <summary>A letter has come: its sender is there.</summary>
    public void NoteSender(PaxosEnvelope letter) => _addresses[letter.From] = (letter.Address, seat.NowNs);

    /// <summary>A seat says that it can't write, and why.</summary>
    public void NoteUnable(ulong from, string why) => _unable[from] = (why, seat.NowNs);

    /// <summary>What a seat said last of its disk, and when.</summary>
    public bool TryGetUnable(ulong from, out (string Why, long HeardNs) said) => _unable.TryGetValue(from, out said);

    public void Send(ulong to, PaxosMessage message)
    {
        if (link is null)
            return;
        string address = AddressOf(to);
        bool seeks = MaySeek(to);
        if (address.Length == 0 && !seeks)
            return;
        int length = PaxosCodec.Encode(
            _message,
            new PaxosEnvelope(seat.ClusterId, seat.Generation, seat.Core.Seat, to, seat.Core.Life, link.Own, message)
        );
        Invariant.Check(length > 0);
        if (address.Length > 0)
            link.Send(address, _message.AsSpan(0, length));
        // Followers do not write to each other, so the log may know of a move that this seat has not heard of.
        string logged = seeks ? LoggedAddressOf(to) : address;
        if (logged.Length > 0 && logged != address)
            link.Send(logged, _message.AsSpan(0, length));
        foreach (string silo in seeks ? link.Silos : [])
        {
            if (silo != address && silo != logged)
                link.Send(silo, _message.AsSpan(0, length));
        }
        if (link is IKeyedLink keyed && keyed.TakeHeld())
            (_heldNs, DueNs) = (seat.NowNs, seat.NowNs + FirstLookNs);
    }

    /// <summary>Lets messages go whose keys have come. Without a leader, the next Send may be seconds away.</summary>
    public void Look()
    {
        if (link is not IKeyedLink keyed || seat.NowNs < DueNs)
            return;
        keyed.Look();
        long waitedNs = seat.NowNs - _heldNs;
        DueNs = waitedNs < LookingNs ? seat.NowNs + Math.Max(FirstLookNs, waitedNs / 4) : long.MaxValue;
    }

    /// <summary>Where a seat wrote from last, else where its silo is.</summary>
    public string AddressOf(ulong to) =>
        _addresses.TryGetValue(to, out (string Address, long HeardNs) heard) ? heard.Address : LoggedAddressOf(to);

    /// <summary>Whether a voter's messages come from an address.</summary>
    public bool WritesFrom(ulong voter, string address) =>
        voter == seat.Core.Seat
            ? link is null || link.Own == address
            : _addresses.GetValueOrDefault(voter).Address == address;

    public void Dispose() => link?.Dispose();

    private string LoggedAddressOf(ulong to)
    {
        foreach (CouncilSeat known in seat.Machine.CouncilSeats())
        {
            if (known.Seat == to)
                return known.Endpoint;
        }
        return "";
    }

    /// <summary>
    /// A seat is a disk, and may be at another address since the last decree. Unless it was heard lately, all silos
    /// of the machines file are told what is for it, now and then: a message names its cluster, generation and seat, so
    /// only who holds that seat takes it (docs/internals/consensus.md).
    /// </summary>
    private bool MaySeek(ulong to)
    {
        long now = seat.NowNs;
        if (
            (_addresses.TryGetValue(to, out (string Address, long HeardNs) heard) && now - heard.HeardNs < MissingNs)
            || (_soughtNs.TryGetValue(to, out long sought) && now - sought < SeekNs)
        )
            return false;
        _soughtNs[to] = now;
        return true;
    }
}
