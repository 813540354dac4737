namespace Rum.Silo.Paxos;

/// <summary>
/// The most that each other seat is known to have said, by which a disk that has forgotten is recognised.
/// </summary>
internal sealed class Witnesses(PaxosRules rules)
{
    private readonly SortedDictionary<ulong, Witness> _witnesses = [];
    private readonly SortedSet<ulong> _unwritten = [];

    /// <summary>All that is known, for a new log.</summary>
    public IEnumerable<PaxosRecord> Records => _witnesses.Select(static it => new WitnessRecord(it.Key, it.Value));

    /// <summary>
    /// Whether a message is of the present life of its seat, and that life remembers what its seat has said.
    /// </summary>
    public bool Recognize(ulong from, Life life, PaxosMessage message)
    {
        bool known = _witnesses.TryGetValue(from, out Witness seen);
        if (known && life.Start <= seen.Start && (life.Start < seen.Start || life.Nonce != seen.Nonce))
            return false;
        if (known && life.Start > seen.Start && !rules.Remembers(life, seen))
            return false;
        Witness now =
            known && life.Start == seen.Start ? seen : new Witness(life.Start, life.Nonce, life.Promised, life.Decree);
        (Ballot ballot, ulong decree) = message switch
        {
            Promise it => (it.Ballot, 0UL),
            Accepted it => (it.Ballot, it.Decree),
            LeaderMessage it => (it.Ballot, it.Durable),
            _ => default,
        };
        now = now with { Promised = Ballot.Max(now.Promised, ballot), Decree = Math.Max(now.Decree, decree) };
        if (known && now == seen)
            return true;
        _witnesses[from] = now;
        _unwritten.Add(from);
        return true;
    }

    public void Restore(WitnessRecord record) => _witnesses[record.Seat] = record.Witness;

    /// <summary>Adds records of what has changed since the last time.</summary>
    public void WriteChanges(List<PaxosRecord> writes)
    {
        foreach (ulong seat in _unwritten)
            writes.Add(new WitnessRecord(seat, _witnesses[seat]));
        _unwritten.Clear();
    }
}
