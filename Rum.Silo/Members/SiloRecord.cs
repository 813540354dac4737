using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>A silo, its former incarnations and its line in the ledger.</summary>
internal sealed class SiloRecord(Member member)
{
    /// <summary>So many former incarnations are remembered, to refuse their late joins.</summary>
    public const int PastIncarnationsMax = 16;

    public Member Member = member;

    /// <summary>
    /// The disk for the council's log that it offers, 0 for none. A silo that is gone keeps its number: the disk may
    /// come back.
    /// </summary>
    public ulong Seat;

    public List<Incarnation> PastIncarnations = [];

    /// <summary>
    /// Invariant: the bytes of all held extents in shards that it serves, plus <see cref="ToDrop"/>; at most its
    /// capacity.
    /// </summary>
    public long Charged;

    /// <summary>Invariant: the sum over <see cref="Drops"/>.</summary>
    public long ToDrop;

    /// <summary>
    /// Bytes for sparse pages; the silo never stores more. With <see cref="Charged"/> at most its capacity, unless it
    /// was overcommitted before feature level 1.
    /// </summary>
    public long Reserved;

    /// <summary>The sequence of the <see cref="ReserveSparse"/> that set <see cref="Reserved"/>.</summary>
    public ulong ReservedBy;

    /// <summary>
    /// Whether <see cref="Reserved"/> has been in the way since it was set. Only a hint for the silo: it is not part of
    /// the state, and no command depends on it.
    /// </summary>
    public bool ReservationIsContended;

    /// <summary>
    /// Bytes of the lost shards that it loads in the running recovery job. They are charged at its commit.
    /// </summary>
    public long Loading;

    /// <summary>
    /// Whether it holds a permit to stop without loss, so that no pages may come to depend on it. Follows from
    /// <see cref="StopPermits"/>.
    /// </summary>
    public bool MayStop;

    /// <summary>Whether it has begun to stop. No pages may come to depend on it then either.</summary>
    public bool IsStopping;

    /// <summary>Whether it has left the ring for that. See <see cref="Handovers"/>.</summary>
    public bool HandsOver;

    /// <summary>Its last <see cref="DeclineRepairs"/>.</summary>
    public (bool On, ulong Sequence) Declines;

    public SiloOffer Offer = SiloOffer.Full;

    /// <summary>Where the search for a shard with extents on it begins. Only a hint, not part of the state.</summary>
    public int ShardHint;

    /// <summary>In the order of their sequences.</summary>
    public List<Drop> Drops = [];

    /// <summary>A member, whatever it may be given.</summary>
    public bool Up => Member.State != MemberState.Left;

    /// <summary>Whether shards may be given to it.</summary>
    public bool Takes => Member.State == MemberState.Up && !HandsOver;

    /// <summary>The part of its capacity that may be granted now. More may have been granted earlier.</summary>
    public long Offered => Offer.Of(Member.Capacity);

    public bool ExceedsOffer => Offered < Member.Capacity && Unallocated < Reserved;

    public long Free => Math.Max(0, Unallocated - Reserved);

    /// <summary>What would be free without sparse pages; negative while it holds more than it offers.</summary>
    public long Unallocated => Up ? Offered - Charged - Loading : 0;

    /// <summary>The incarnation has ended, and its offer, reservation and permit with it.</summary>
    public void EndGrants()
    {
        Declines = default;
        Offer = SiloOffer.Full;
        (Reserved, ReservedBy, ReservationIsContended) = (0, 0, false);
        (MayStop, IsStopping, HandsOver) = (false, false, false);
    }

    /// <summary>Remembers the present incarnation as a former one, before another takes its place.</summary>
    public void RetireIncarnation()
    {
        if (PastIncarnations.Count == PastIncarnationsMax)
            PastIncarnations.RemoveAt(0);
        PastIncarnations.Add(Member.Incarnation);
    }
}
