using System.Diagnostics.CodeAnalysis;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>Every silo that has ever joined, by number. A name keeps its number across incarnations.</summary>
internal sealed class SiloTable
{
    private readonly SortedDictionary<ushort, SiloRecord> _silos = [];

    // The same records, for lookups in constant time.
    private readonly Dictionary<ushort, SiloRecord> _byNumber = [];
    private SiloCensus? _census;
    private ushort _nextSilo = 1;

    public SiloCensus Census => _census ??= SiloCensus.Of(Values);
    public IReadOnlyCollection<SiloRecord> Values => _silos.Values;

    /// <summary>Whether all numbers are used up.</summary>
    public bool IsFull => _nextSilo == ushort.MaxValue;

    public SiloRecord this[ushort number] => _byNumber[number];

    public void MembersChanged() => _census = null;

    /// <summary>
    /// Has all silos give back what they have reserved for sparse pages and do not use; only they know.
    /// </summary>
    public void ContendReservations()
    {
        foreach (SiloRecord silo in Values)
            silo.ReservationIsContended |= silo.Reserved > 0;
    }

    public bool TryGetValue(ushort number, [NotNullWhen(true)] out SiloRecord? silo) =>
        _byNumber.TryGetValue(number, out silo);

    /// <summary>Enters a silo under the next number.</summary>
    public SiloRecord Add(Member member)
    {
        var silo = new SiloRecord(member with { Id = new SiloId(_nextSilo++) });
        Enter(silo);
        return silo;
    }

    public SiloRecord? FindByName(string name)
    {
        foreach (SiloRecord silo in _silos.Values)
        {
            if (silo.Member.Name == name)
                return silo;
        }
        return null;
    }

    public SiloRecord? FindIncarnation(SiloId id, Incarnation incarnation) =>
        _byNumber.TryGetValue(id.Value, out SiloRecord? silo) && silo.Up && silo.Member.Incarnation == incarnation
            ? silo
            : null;

    public SiloId UpOrNone(SiloId silo) =>
        _byNumber.TryGetValue(silo.Value, out SiloRecord? record) && record.Up ? silo : default;

    public bool IsResponsive(in Replica replica) => _byNumber[replica.Silo.Value].Member.State != MemberState.Silent;

    /// <summary>Whether pages with these replicas would be lost by stops that are permitted or have begun.</summary>
    public bool AllMayStop(Replica[] replicas)
    {
        foreach (Replica replica in replicas)
        {
            SiloRecord silo = _byNumber[replica.Silo.Value];
            if (replica.State == ReplicaState.InSync && !silo.MayStop && !silo.IsStopping)
                return false;
        }
        return true;
    }

    public static string Replaced(SiloId silo) =>
        $"that incarnation of {silo} is not in the cluster: it left or was replaced. The silo must join again.";

    /// <summary>Takes a member as a later view has it.</summary>
    public void Adopt(Member member)
    {
        if (!_byNumber.TryGetValue(member.Id.Value, out SiloRecord? silo))
        {
            Enter(new SiloRecord(member));
            _nextSilo = Math.Max(_nextSilo, (ushort)(member.Id.Value + 1));
            return;
        }
        if (silo.Member.Incarnation != member.Incarnation)
            silo.RetireIncarnation();
        // What another incarnation had to drop went with it.
        if (silo.Member.Incarnation != member.Incarnation || member.State == MemberState.Left)
        {
            silo.Drops.Clear();
            silo.EndGrants();
        }
        silo.Member = member;
    }

    public void WriteCounter(ref SpanWriter to) => to.U16(_nextSilo);

    public void ReadCounter(ref SpanReader from) => _nextSilo = from.U16();

    public void Write(ref SpanWriter to)
    {
        to.U32((uint)_silos.Count);
        foreach (SiloRecord silo in _silos.Values)
            WriteSilo(ref to, silo);
    }

    public bool Read(ref SpanReader from)
    {
        int count = from.Count(8);
        for (int i = 0; i < count && !from.Failed; i++)
        {
            Member member = from.Get(ViewCodec.MemberShape);
            if (from.Failed)
                return false;
            var silo = new SiloRecord(member) { Seat = from.U64() };
            int incarnations = from.Count(8);
            for (int incarnation = 0; incarnation < incarnations; incarnation++)
                silo.PastIncarnations.Add(new Incarnation(from.U64()));
            int drops = from.Count(bytesEach: (5 * 8) + 1);
            for (int drop = 0; drop < drops; drop++)
                silo.Drops.Add(from.Get(Shapes.PendingDrop));
            if (_byNumber.ContainsKey(member.Id.Value))
                return false;
            Enter(silo);
        }
        return !from.Failed;
    }

    public void WriteReservations(ref SpanWriter to)
    {
        foreach (SiloRecord silo in _silos.Values)
        {
            to.Var((ulong)silo.Reserved);
            to.Var(silo.ReservedBy);
        }
    }

    public bool ReadReservations(ref SpanReader from)
    {
        foreach (SiloRecord silo in _silos.Values)
            (silo.Reserved, silo.ReservedBy) = ((long)from.Var(), from.Var());
        return !from.Failed && _silos.Values.All(static it => it.Reserved >= 0 && it.Reserved <= it.Member.Capacity);
    }

    public void WriteDeclines(ref SpanWriter to)
    {
        foreach (SiloRecord silo in _silos.Values)
        {
            to.Bool(silo.Declines.On);
            to.Var(silo.Declines.Sequence);
        }
    }

    public bool ReadDeclines(ref SpanReader from)
    {
        foreach (SiloRecord silo in _silos.Values)
            silo.Declines = (from.Bool(), from.Var());
        return !from.Failed;
    }

    private void Enter(SiloRecord silo)
    {
        _silos.Add(silo.Member.Id.Value, silo);
        _byNumber.Add(silo.Member.Id.Value, silo);
    }

    private static void WriteSilo(ref SpanWriter to, SiloRecord silo)
    {
        to.Put(silo.Member, ViewCodec.MemberShape);
        to.U64(silo.Seat);
        to.U32((uint)silo.PastIncarnations.Count);
        foreach (Incarnation incarnation in silo.PastIncarnations)
            to.U64(incarnation.Value);
        to.U32((uint)silo.Drops.Count);
        foreach (Drop drop in silo.Drops)
            to.Put(drop, Shapes.PendingDrop);
    }
}
