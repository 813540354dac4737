using Rum.Core;

namespace Rum.Silo.Paxos;

/// <summary>
/// What a seat has promised, accepted and seen decided. Each change that must outlast a crash leaves a record in
/// <see cref="Writes"/>.
/// </summary>
internal sealed class DecreeLog(IReplicated machine, Witnesses witnesses, int keptMax)
{
    private readonly List<(ulong Decree, byte[] Value)> _kept = [];

    /// <summary>The last decree that is known here to be decided; it is applied.</summary>
    public ulong Chosen { get; private set; }

    /// <summary>The highest ballot promised.</summary>
    public Ballot Promised { get; private set; }

    /// <summary>What is accepted for the decree behind <see cref="Chosen"/>.</summary>
    public AcceptRecord? Accepted { get; private set; }

    /// <summary>The ballot in which <see cref="Chosen"/> was seen decided; none where it was only learned.</summary>
    public Ballot Proof { get; private set; }

    /// <summary>Whether the seat has no state yet.</summary>
    public bool Blank { get; private set; }

    /// <summary>The last decided values, for members who are behind.</summary>
    public IReadOnlyList<(ulong Decree, byte[] Value)> Kept => _kept;

    /// <summary>Records to make durable; the host clears it.</summary>
    public List<PaxosRecord> Writes { get; } = [];

    public void Recover(PaxosDisk disk)
    {
        Blank = disk.State is null;
        Chosen = disk.Decree;
        if (disk.State is not null)
            machine.Restore(disk.Decree, disk.State);
        foreach (PaxosRecord record in disk.Records)
        {
            switch (record)
            {
                case PromiseRecord promise:
                    Promised = Ballot.Max(Promised, promise.Ballot);
                    break;
                case WitnessRecord witness:
                    witnesses.Restore(witness);
                    break;
                case AcceptRecord accept:
                    RecoverAccept(accept);
                    break;
            }
        }
        if (Accepted is { Ballot.Round: 0 } learned)
            ApplyChosen(learned.Decree, learned.Value);
    }

    public void Promise(Ballot ballot)
    {
        Promised = ballot;
        Write(new PromiseRecord(ballot));
    }

    /// <summary>Accepts a value for the next decree; a repeated proposal writes nothing.</summary>
    public void Accept(Ballot ballot, byte[] value)
    {
        if (Accepted is { } last && last.Decree == Chosen + 1 && last.Ballot == ballot)
            return;
        Promised = Ballot.Max(Promised, ballot);
        Accepted = new AcceptRecord(Chosen + 1, ballot, value);
        Write(Accepted);
    }

    /// <summary>A value that is in the log was decided in a ballot.</summary>
    public void Decide(ulong decree, byte[] value, Ballot proof)
    {
        Proof = proof;
        ApplyChosen(decree, value);
    }

    /// <summary>Others have decided the next decree.</summary>
    public void Learn(byte[] value)
    {
        if (Accepted is not { } accepted || !accepted.Value.AsSpan().SequenceEqual(value))
            Write(new AcceptRecord(Chosen + 1, default, value));
        Decide(Chosen + 1, value, default);
    }

    /// <summary>The state as of a decree replaces every decree up to it.</summary>
    public void Install(ulong decree, byte[] state)
    {
        machine.Restore(decree, state);
        Chosen = decree;
        Blank = false;
        Accepted = null;
        Proof = default;
        _kept.Clear();
        Write(new InstallRecord(decree, state));
    }

    /// <summary>
    /// What stands for everything written so far, when the host replaces the log by a checkpoint of
    /// <see cref="Chosen"/>.
    /// </summary>
    public IReadOnlyList<PaxosRecord> Remainder()
    {
        var records = new List<PaxosRecord>(witnesses.Records) { new PromiseRecord(Promised) };
        if (Accepted is not null)
            records.Add(Accepted);
        return records;
    }

    /// <summary>
    /// What was seen of others needs no sync of its own: it becomes durable with the next thing that does.
    /// </summary>
    private void Write(PaxosRecord record)
    {
        witnesses.WriteChanges(Writes);
        Writes.Add(record);
    }

    private void RecoverAccept(AcceptRecord accept)
    {
        Promised = Ballot.Max(Promised, accept.Ballot);
        if (accept.Decree <= Chosen)
            return;
        // The next decree was begun: the one before is decided.
        if (Accepted is { } last && last.Decree + 1 == accept.Decree)
            ApplyChosen(last.Decree, last.Value);
        Invariant.Check(accept.Decree == Chosen + 1);
        Accepted = accept;
    }

    private void ApplyChosen(ulong decree, byte[] value)
    {
        Invariant.Check(decree == Chosen + 1);
        Chosen = decree;
        if (Accepted is not null && Accepted.Decree <= decree)
            Accepted = null;
        _kept.Add((decree, value));
        if (_kept.Count > keptMax)
            _kept.RemoveRange(0, _kept.Count - keptMax);
        machine.Apply(decree, value);
    }
}
