using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;

namespace Rum.Silo.Council;

/// <summary>
/// Which silos live, as a leader sees it, and what becomes of silence: it only proposes, the decree decides. Looked at
/// anew for each decree instead of queued, so that nothing is lost when another member leads, and nothing is said
/// twice.
/// </summary>
internal sealed class SiloWatch(SeatState seat, SiloSigns signs)
{
    private const long LookAgainNs = 20_000_000;

    private readonly List<SiloId> _silent = [];
    private readonly List<(SiloSign Sign, long HeardNs)> _heard = [];
    private readonly Dictionary<SiloId, (Incarnation Incarnation, long Ns)> _lastHeard = [];
    private SilenceTable _silence = new(seat.Silence);

    // When somebody was missed last, and what says that a majority of the council was heard since.
    private long _missedNs;
    private ulong _missedConfirm;

    // What was looked at last, and whether it is to be looked at again although no view has changed.
    private ulong _doubtedView = ulong.MaxValue;
    private bool _doubtAgain = true;

    /// <summary>When somebody may have become silent.</summary>
    public long DueNs =>
        _silence.NextDueNs() is var due && due == long.MaxValue
            ? due
            : seat.NowNs + Math.Max(LookAgainNs, due - signs.ObservedNs);

    /// <summary>Nobody is silent yet for one who begins to listen.</summary>
    public void ExpectAll()
    {
        signs.Begin(seat.Machine.View.Members);
        foreach (Member member in seat.Machine.View.Members)
        {
            if (member.State is MemberState.Up or MemberState.Draining)
                _silence.Expect(member.Id, member.Incarnation, signs.ObservedNs);
            // Who was taken for dead must speak first.
            else if (member.State == MemberState.Silent)
                _silence.Doubt(member.Id, member.Incarnation, signs.ObservedNs);
        }
    }

    /// <summary>Who doesn't listen misses nobody.</summary>
    public void EndListening() => _silence = new SilenceTable(seat.Silence);

    public bool IsSilent(SiloId silo) => _silence.IsSilent(silo);

    /// <summary>
    /// Since when a member is silent, 0 for one that isn't: also where this leader, new itself, has not missed it yet.
    /// </summary>
    public long SilentNs(Member member, long observed)
    {
        long unheard = signs.UnheardNs(member, observed);
        return Math.Max(_silence.SilentNs(member.Id, observed), unheard >= seat.Silence.SuspectNs ? unheard : 0);
    }

    /// <summary>When this leader last had any heartbeat of a member, by the seat's clock; null if never.</summary>
    public long? LastHeardNs(Member member) =>
        _lastHeard.GetValueOrDefault(member.Id) is var last && last.Incarnation == member.Incarnation ? last.Ns : null;

    /// <summary>Takes in what was heard, and sees who is silent now.</summary>
    public void Look()
    {
        signs.MoveTo(_heard);
        foreach ((SiloSign sign, long heard) in _heard)
        {
            _lastHeard[sign.Silo] = (sign.Incarnation, seat.NowNs);
            if (_silence.HearSign(sign, heard))
                NoteHeardAgain(sign.Silo);
        }
        _heard.Clear();
        _silence.Forget(seat.OwnSilo);
        _silence.Notice(signs.ObservedNs, _silent);
        foreach (SiloId silo in _silent)
        {
            seat.Counters.SilosMissed++;
            seat.Log.LogSilent(seat.NameOf(silo));
            seat.Journal.Silent(seat.NameOf(silo));
            _doubtAgain = true;
        }
        if (_silent.Count > 0)
            (_missedNs, _missedConfirm) = (signs.ObservedNs, seat.Core.Confirm(seat.NowNs));
        signs.Miss(_silence.AnySilent);
    }

    /// <summary>A silo asked the council for news.</summary>
    public void TakeHeartbeat(SiloHeartbeat beat)
    {
        _lastHeard[beat.Silo] = (beat.Incarnation, seat.NowNs);
        bool known = _silence.IsHeard(beat.Silo);
        if (_silence.HearControl(beat.Silo, beat.Incarnation, signs.ObservedNs))
            NoteHeardAgain(beat.Silo);
        else
            _doubtAgain |= !known && _silence.IsHeard(beat.Silo);
    }

    /// <summary>What a command that changed the view says of silos.</summary>
    public void Learn(Command command, Result result)
    {
        if (command is Join join && result is JoinResult { Error: RumError.None } joined)
        {
            seat.Log.LogJoined(join.Silo.Name, joined.Silo.Value, join.Silo.Incarnation.ToString());
            _silence.Expect(joined.Silo, join.Silo.Incarnation, signs.ObservedNs);
        }
        if (command is Leave leave)
            seat.Log.LogLeft(leave.Silo.Value);
        if (command is Suspect suspect)
            Suspect(new SiloLife(suspect.Silo, suspect.Incarnation));
        foreach (SiloLife silent in command is SuspectTogether together ? together.Silos : [])
            Suspect(silent);
    }

    /// <summary>Who has left is missed no more.</summary>
    public void ForgetLeft()
    {
        foreach (Member member in seat.Machine.View.Members)
        {
            if (member.State == MemberState.Left)
                _silence.Forget(member.Id);
        }
    }

    /// <summary>Silos that are to be taken for dead, or taken back.</summary>
    public void ProposeDoubts(List<Proposal> proposals)
    {
        if (!_doubtAgain && _doubtedView == seat.Machine.ViewDecree)
            return;
        _doubtAgain = false;
        _doubtedView = seat.Machine.ViewDecree;
        var missed = new List<SiloLife>();
        foreach (Member member in seat.Machine.View.Members)
        {
            switch (member.State)
            {
                case MemberState.Up or MemberState.Draining when _silence.IsSilent(member.Id) && IsNeeded(member.Id):
                    missed.Add(new SiloLife(member.Id, member.Incarnation));
                    // Until it is decided: there may be more proposals than go into one decree.
                    _doubtAgain = true;
                    break;
                case MemberState.Silent when member.Id == seat.OwnSilo || _silence.IsHeard(member.Id):
                    proposals.Add(new Proposal(default, new Resume(member.Id, member.Incarnation)));
                    _doubtAgain = true;
                    break;
            }
        }
        // Who ended at the same time may not have been missed yet, and others would be told to rely on him: everybody
        // else must have spoken since (docs/internals/consensus.md). And a leader that doesn't hear the council itself
        // misses everybody; what it proposes then may be decided all the same, when it is gone.
        if (missed.Count == 0 || !_silence.AllHeardAfter(_missedNs) || _missedConfirm > seat.Core.Confirmed)
            return;
        Command missing =
            missed.Count == 1 ? new Suspect(missed[0].Silo, missed[0].Incarnation) : new SuspectTogether(missed);
        proposals.Add(new Proposal(default, missing));
    }

    // Snapshots must not be listed as complete, or go unrepaired, on the strength of a dead silo's disk.
    private bool IsNeeded(SiloId silo) => SharesShards(silo) || seat.Machine.HoldsSnapshots(silo);

    // Where others have copies they go on without it. Of what it alone holds there is nothing to decide.
    private bool SharesShards(SiloId silo)
    {
        foreach (ShardView shard in seat.Machine.View.Shards)
        {
            if (shard.Replicas.Count < 2)
                continue;
            foreach (Replica replica in shard.Replicas)
            {
                if (replica.Silo == silo)
                    return true;
            }
        }
        return false;
    }

    // Also where an operator said so: it must speak again before it is given anything. The own silo has spoken by
    // deciding this: doubted, it would be suspected and taken back for ever.
    private void Suspect(SiloLife silent)
    {
        seat.Log.LogSuspected(seat.NameOf(silent.Silo));
        if (silent.Silo != seat.OwnSilo)
            _silence.Doubt(silent.Silo, silent.Incarnation, signs.ObservedNs);
    }

    private void NoteHeardAgain(SiloId silo)
    {
        _doubtAgain = true;
        seat.Log.LogHeardAgain(seat.NameOf(silo));
        seat.Journal.HeardAgain(seat.NameOf(silo));
    }
}
