namespace Rum.Silo.Paxos;

/// <content>Following: promising, accepting, and learning what others decided.</content>
internal sealed partial class PaxosMember
{
    private void OnPrepare(ulong from, Prepare prepare)
    {
        if (!_rules.MayPromise(_log.Promised, prepare.Ballot) || Chosen > prepare.Chosen)
        {
            Send(from, new Refuse(prepare.Ballot, _log.Promised, Chosen), afterSync: false);
            return;
        }
        if (prepare.Ballot != _log.Promised)
        {
            if (from != Seat)
                Follow(0);
            _log.Promise(prepare.Ballot);
        }
        _timer.Restart(_nowNs);
        CatchUp(from, prepare);
        ulong decree = prepare.Chosen + 1;
        // What was accepted for an earlier decree is decided already, by others: the asker knows it.
        AcceptRecord? accepted = _log.Accepted is { } record && record.Decree == decree ? record : null;
        Send(from, new Promise(prepare.Ballot, decree, accepted?.Ballot ?? default, accepted?.Value), afterSync: true);
    }

    private void OnPropose(ulong from, Propose propose)
    {
        if (!AcceptLeader(from, propose))
            return;
        ulong decree = propose.Chosen + 1;
        // Lacking the one before, it can't say in its log that that one is decided: fetched first, and this comes
        // again.
        if (decree != Chosen + 1 || _log.Blank)
            return;
        _log.Accept(propose.Ballot, propose.Value);
        Send(from, new Accepted(propose.Ballot, decree, propose.Sequence), afterSync: true);
    }

    private void OnBeat(ulong from, Beat beat)
    {
        if (!AcceptLeader(from, beat))
            return;
        Send(from, new BeatAnswer(beat.Ballot, beat.Sequence, Chosen), afterSync: true);
    }

    /// <summary>False: a newer ballot is promised, or more is decided here; the sender is told.</summary>
    private bool AcceptLeader(ulong from, LeaderMessage message)
    {
        if (!_rules.MayAccept(_log.Promised, message.Ballot) || Chosen > message.Chosen)
        {
            Send(from, new Refuse(message.Ballot, _log.Promised, Chosen), afterSync: false);
            return false;
        }
        if (from == Seat)
            return true;
        if (message.Ballot > _log.Promised)
        {
            // Elected without this member: its ballot binds it all the same.
            _log.Promise(message.Ballot);
        }
        Follow(from);
        CatchUp(from, message);
        return true;
    }

    /// <summary>Takes what a leader's message says about decided decrees.</summary>
    private void CatchUp(ulong from, LeaderMessage message)
    {
        if (
            message.Chosen == Chosen + 1
            && _log.Accepted is { } accepted
            && accepted.Decree == message.Chosen
            && _rules.Proves(accepted.Ballot, message.Proof)
        )
        {
            _log.Decide(accepted.Decree, accepted.Value, message.Proof);
        }
        else if (message.Chosen > Chosen || (_log.Blank && from != Seat))
        {
            _transfer.FetchFrom(from, _nowNs);
        }
    }

    private void OnLearn(ulong from, Learn learn)
    {
        if (_log.Blank)
            return;
        bool any = false,
            up = Role is PaxosRole.Preparing or PaxosRole.Leading;
        for (int i = 0; i < learn.Values.Count; i++)
        {
            ulong decree = learn.First + (ulong)i;
            if (decree != Chosen + 1)
                continue;
            _log.Learn(learn.Values[i]);
            any = true;
        }
        if (!any)
            return;
        // What it was about to decide is decided: the promises that it has are for that decree, and the council may be
        // another one.
        if (up && IsMember)
            Prepare();
        else if (Role != PaxosRole.Following)
            Follow(0);
        _transfer.DecreesArrived();
        _transfer.FetchFrom(from, _nowNs);
    }

    private void OnStatePiece(ulong from, StatePiece piece)
    {
        if (!_transfer.Take(piece))
            return;
        if (_transfer.IsComplete)
        {
            if (Role != PaxosRole.Following)
                Follow(0);
            _transfer.Install();
        }
        _transfer.FetchFrom(from, _nowNs);
    }

    private void OnFetch(ulong from, Fetch fetch)
    {
        // Who has everything can take now what it could not take before.
        if (!_log.Blank && !_transfer.Serve(from, fetch) && OwesVote(from))
            SendProposal(from);
    }
}
