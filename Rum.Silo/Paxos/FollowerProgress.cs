namespace Rum.Silo.Paxos;

/// <summary>What a leader has heard of the other seats, and which of its rounds a majority has answered.</summary>
internal sealed class FollowerProgress(ulong self, IReplicated machine, PaxosRules rules)
{
    private readonly Dictionary<ulong, Peer> _peers = [];

    /// <summary>The number of the last round of proposals or beats; it rises across terms.</summary>
    public ulong Sequence { get; private set; }

    /// <summary>
    /// The last round for which a majority has said that it promised no newer ballot: what was asked before it may be
    /// answered from this state.
    /// </summary>
    public ulong Confirmed { get; private set; }

    /// <summary>A term begins, with the seats that have just promised.</summary>
    public void Begin(IEnumerable<ulong> voters, ulong chosen, long nowNs)
    {
        _peers.Clear();
        foreach (ulong seat in voters)
            _peers[seat] = new Peer { HeardNs = nowNs, Chosen = chosen };
    }

    public void NextRound() => Sequence++;

    public void Answered(ulong from, ulong sequence, ulong chosen, long nowNs)
    {
        if (from == self)
            return;
        _peers.TryGetValue(from, out Peer peer);
        _peers[from] = new Peer
        {
            HeardNs = nowNs,
            Sequence = Math.Max(peer.Sequence, sequence),
            Chosen = Math.Max(peer.Chosen, chosen),
        };
        CountConfirmed();
    }

    public bool TryGet(ulong seat, out long heardNs, out ulong chosen)
    {
        bool known = _peers.TryGetValue(seat, out Peer peer);
        (heardNs, chosen) = (peer.HeardNs, peer.Chosen);
        return known;
    }

    /// <summary>The other voter that has answered the latest round; 0 if none has answered any.</summary>
    public ulong FindSuccessor() =>
        machine.Council.Where(it => it != self && _peers.ContainsKey(it)).DefaultIfEmpty().MaxBy(SequenceOf);

    public bool MajorityAnsweredAfter(long sinceNs) =>
        HasQuorum(
            machine.Council.Where(seat =>
                seat == self || (_peers.TryGetValue(seat, out Peer peer) && peer.HeardNs > sinceNs)
            )
        );

    public void CountConfirmed()
    {
        ulong highest = 0;
        foreach (ulong seat in machine.Council)
        {
            ulong sequence = SequenceOf(seat);
            if (sequence > highest && HasQuorum(machine.Council.Where(other => SequenceOf(other) >= sequence)))
                highest = sequence;
        }
        Confirmed = Math.Max(Confirmed, highest);
    }

    public bool HasQuorum(IEnumerable<ulong> seats) =>
        seats.Count(machine.Council.Contains) >= rules.Quorum(machine.Council.Count);

    private ulong SequenceOf(ulong seat) =>
        seat == self ? Sequence
        : _peers.TryGetValue(seat, out Peer peer) ? peer.Sequence
        : 0;

    private struct Peer
    {
        public long HeardNs;
        public ulong Sequence;
        public ulong Chosen;
    }
}
