using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// A join under a member's name or address ends that member, and its pages are lost. That is right after a restart and
/// wrong for a silo with copied settings, so a join from elsewhere waits until the member has stopped answering. This
/// is a rule of the leader, not of the state machine, so that all versions apply the log alike.
/// </summary>
internal sealed class NameClaims(SeatState seat, SiloSigns signs, SeatPost post, SiloWatch silos)
{
    // A silo retries its join every second. A longer gap may be a pause of the leader, which proves nothing.
    private const long RetryNsMax = 2_000_000_000;

    // A heartbeat that was on its way when its silo died arrives within this time.
    private const long InFlightNs = 1_000_000_000;

    // Where both processes have run at once, a short pause of the member must not cost its pages.
    private const long ContestedNs = 60_000_000_000;

    private readonly Dictionary<SiloId, Claim> _claims = [];

    /// <summary>Why a join must wait; null if it need not.</summary>
    /// <param name="newcomer">The silo that asks.</param>
    /// <param name="joining">The silos that join before it in the same log entry.</param>
    public Result? Objection(Member newcomer, IEnumerable<Member> joining)
    {
        Member? holder = joining.FirstOrDefault(other => Displaces(newcomer, other))
            ?? seat.Machine.View.Members.FirstOrDefault(it => Displaces(newcomer, it) && !IsGone(it, newcomer));
        if (holder is null)
            return null;
        string option = holder.Endpoint == newcomer.Endpoint ? "--self" : "--name";
        return new JoinResult(
            RumError.Pending,
            $"silo {holder.Name} is already a member at {holder.Endpoint}, and is not replaced while it answers. "
                + $"If this is an additional silo, give it its own {option}",
            seat.Machine.Decree,
            default
        );
    }

    // On one machine, only one process can have bound an address.
    private static bool Displaces(Member newcomer, Member member) =>
        member.State != MemberState.Left
        && member.Incarnation != newcomer.Incarnation
        && (
            member.Endpoint == newcomer.Endpoint ? member.HostId != newcomer.HostId : NameOf(member) == NameOf(newcomer)
        );

    private static string NameOf(Member silo) => silo.Name.Length > 0 ? silo.Name : silo.Endpoint;

    private bool IsGone(Member member, Member newcomer)
    {
        long now = seat.NowNs;
        long? heard = member.Id == seat.OwnSilo ? now : silos.LastHeardNs(member);
        if (heard is null && !signs.HasHeard(member) && HasDiskOf(member, newcomer))
            return true;
        if (!_claims.TryGetValue(member.Id, out Claim? claim) || !claim.IsCurrent(member, now))
            _claims[member.Id] = claim = new Claim(member.Incarnation, now);
        bool wasContested = claim.IsContested;
        claim.Retry(now, heard);
        if (claim.IsContested && !wasContested)
            seat.Log.LogNameInUse(newcomer.Endpoint, member.Name, member.Endpoint);
        // The failure detector's clock stands until the leader's own silo has joined, so the claim counts too.
        long silent = Math.Min(silos.SilentNs(member, signs.ObservedNs), now - heard ?? long.MaxValue);
        return Math.Max(claim.QuietNs, silent) >= Math.Max(seat.Silence.JoiningNs, claim.IsContested ? ContestedNs : 0);
    }

    // Such a silo has passed CopiedDiskCheck. A cluster whose silos have all moved thus starts without further delay.
    private bool HasDiskOf(Member member, Member newcomer) =>
        seat.Machine.CouncilSeats().Any(it => it.Silo == member.Id && post.WritesFrom(it.Seat, newcomer.Endpoint));

    private sealed class Claim(Incarnation holder, long beganNs)
    {
        private readonly long _contestedFromNs = beganNs + InFlightNs;
        private long _askedNs = beganNs;

        /// <summary>For how long the newcomer's requests have arrived and the member's heartbeats have not.</summary>
        public long QuietNs { get; private set; }

        public bool IsContested { get; private set; }

        public bool IsCurrent(Member member, long nowNs) =>
            member.Incarnation == holder && nowNs - _askedNs < ContestedNs;

        public void Retry(long nowNs, long? heardNs)
        {
            IsContested |= heardNs > _contestedFromNs;
            QuietNs = heardNs > _askedNs ? 0 : QuietNs + Math.Min(nowNs - _askedNs, RetryNsMax);
            _askedNs = nowNs;
        }
    }
}
