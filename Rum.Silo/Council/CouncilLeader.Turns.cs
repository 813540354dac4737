using Rum.Core.Council;
using Rum.Core.Paxos;
using Rum.Silo.Storage;

namespace Rum.Silo.Council;

/// <content>A turn: what came in, what it means, what must be durable, what goes out.</content>
public sealed partial class CouncilLeader
{
    private const long StallNs = 5_000_000_000;

    // The last decrees that others were told of, and of them the last that changed the view.
    private ulong _newsOf,
        _viewOf;

    // Of the last checkpoint.
    private int _stateBytes;

    // A driven seat's turn goes on behind the disk.
    private bool _writes;

    /// <summary>Says that the council's thread has been stuck for seconds; null while it works. Any thread.</summary>
    internal string? Stall =>
        _turns.StalledNs is >= StallNs and long stalled
            ? $"the council's thread has been stuck for {stalled / 1_000_000_000} s; check the data disk"
            : null;

    /// <summary>When <see cref="Drive"/> is due, 0 for now. Not while it writes.</summary>
    public long DriveNs => _turns.DueNs;

    /// <summary>
    /// For a host that gives the turns: gives one, or goes on with it behind the disk. True: what the store was given
    /// is to be durable before the next call.
    /// </summary>
    public bool Drive()
    {
        if (!_writes && !_turns.TryTake())
            return false;
        bool well = Guard(GoOn);
        if (well && _writes)
            return true;
        GiveTurn(well);
        return false;
    }

    private void Run()
    {
        while (_turns.WaitAndTake())
            DoTurn();
        if (!_turns.Ended)
            Guard(Finish);
    }

    private void Finish()
    {
        try
        {
            if (Trouble.Length == 0 && _store.LogBytes > 0 && _seat.Core.Chosen > 0)
                Checkpoint();
        }
        catch (CouncilStoreException disk) when (disk.DiskFailed)
        {
            _seat.Log.LogNoCheckpoint(disk.Message);
        }
        _leadership?.Dismiss(Follow().Referral);
    }

    /// <summary>
    /// Does what there is to do for those who have come, and gives the turn back. False: a defect has ended the seat.
    /// </summary>
    private bool DoTurn()
    {
        bool well = Guard(Work);
        GiveTurn(well);
        return well;
    }

    private void GiveTurn(bool well)
    {
        long due = Math.Min(_seat.Core.NextDueNs, _leadership?.DueNs ?? long.MaxValue);
        _turns.Give(Trouble.Length > 0 ? _seat.Disk.RetryAtNs : due, well);
    }

    private void Work()
    {
        if (!HasDisk())
            return;
        Begin();
        while (Conclude(Write()))
        {
            // What was written has brought about more.
        }
        End();
    }

    // The same with the disk's time between two calls.
    private void GoOn()
    {
        if (!HasDisk())
            return;
        bool more = true;
        if (_writes)
            more = Conclude(wrote: true);
        else
            Begin();
        while (more)
        {
            _writes = Write();
            if (_writes)
                return;
            more = Conclude(wrote: false);
        }
        _writes = false;
        End();
    }

    private void Begin()
    {
        foreach (PaxosEnvelope letter in _turns.Mail)
        {
            _post.NoteSender(letter);
            if (letter.Message is Unable unable)
                _post.NoteUnable(letter.From, unable.Why);
            else
                _seat.Core.Receive(letter.From, letter.Life, letter.Message, _seat.NowNs);
        }
        _seat.Core.Tick(_seat.NowNs);
        if (_seat.Core.Disowned)
        {
            throw new CouncilStoreException(
                $"this voter ({Seat:x16}) has lost promises that it made to the other council members: "
                    + $"its data directory was restored from a copy, or another process runs with a copy of "
                    + $"it. Nothing was changed. Move the directory away and start the silo with an empty "
                    + $"one; it will join as a new member."
            );
        }
        FollowElection();
        if (_leadership is not null)
            _leadership.Take(_turns.Round);
        else
            Follow().Take(_turns.Round);
    }

    /// <summary>
    /// A candidacy begins a leadership, its first decree completes it; whoever follows another has none.
    /// </summary>
    private void FollowElection()
    {
        bool runs = _seat.Core.Role is PaxosRole.Preparing or PaxosRole.Leading;
        if (_leadership is { Leads: true } && !_seat.Core.Ready)
        {
            _seat.Log.LogLeadsNoMore(_seat.Core.Chosen);
            Dismiss();
            News?.Invoke(CouncilNews.View);
        }
        if (!runs)
            Dismiss();
        else if (_leadership is null)
            Volatile.Write(ref _leadership, new Leadership(_seat, _turns.Signs, _post, _ends));
        if (!_seat.Core.Ready || _leadership is not { Leads: false } elected)
            return;
        _following = null;
        elected.Begin();
        News?.Invoke(CouncilNews.View);
    }

    private void Dismiss()
    {
        if (_leadership is not { } last)
            return;
        Volatile.Write(ref _leadership, null);
        last.Dismiss(Follow().Referral);
        _turns.Signs.MissNobody();
    }

    private Following Follow() => _following ??= new Following(_seat, _post);

    // Whatever it was: a seat whose state may be half changed must not go on, on whoever's thread it happened.
    private bool Guard(Action work)
    {
        try
        {
            work();
            return true;
        }
        catch (CouncilStoreException disk) when (disk.DiskFailed)
        {
            FallSilent(disk);
            return true;
        }
        catch (Exception defect)
        {
            _seat.Log.LogFailed(defect);
            _failed(defect);
            return false;
        }
    }

    /// <summary>Up to the disk. False: there was nothing to write.</summary>
    private bool Write()
    {
        _leadership?.Serve();
        SendOut(durable: false);
        if (_seat.Core.Writes.Count == 0)
            return false;
        Persist();
        return true;
    }

    /// <summary>Behind the disk. False: nothing is left to be done.</summary>
    private bool Conclude(bool wrote)
    {
        SendOut(durable: true);
        _seat.Core.Synced(_seat.NowNs);
        FollowElection();
        return wrote || _seat.Core.Outbox.Count > 0 || _seat.Core.Writes.Count > 0 || _seat.Core.AwaitsSync;
    }

    private void End()
    {
        if (_seat.Core.Chosen != _newsOf)
        {
            // Also what was chosen by a message that came before this step.
            _newsOf = _seat.Core.Chosen;
            News?.Invoke(_seat.Machine.ViewDecree == _viewOf ? CouncilNews.Decrees : CouncilNews.View);
            _viewOf = _seat.Machine.ViewDecree;
        }
        // As long as the state itself: what a checkpoint takes is then in proportion to what was decided since the last
        // one.
        if (_store.LogBytes > Math.Max(CheckpointBytes, _stateBytes) && _seat.Core.Chosen > 0)
            Checkpoint();
    }

    private void SendOut(bool durable)
    {
        List<Outgoing> outbox = _seat.Core.Outbox;
        foreach (Outgoing outgoing in outbox)
        {
            if (durable || !outgoing.AfterSync)
                _post.Send(outgoing.To, outgoing.Message);
        }
        if (durable)
            outbox.Clear();
        else
            outbox.RemoveAll(static outgoing => !outgoing.AfterSync);
    }

    private void Persist()
    {
        long before = _seat.NowNs;
        // A state that replaces decrees is written as a checkpoint, which holds everything else that was to be written
        // too.
        if (_seat.Core.Writes.Exists(static record => record is InstallRecord))
            Checkpoint();
        else
            _store.Append(_seat.Core.Writes);
        _seat.Core.Writes.Clear();
        long took = _seat.NowNs - before;
        _seat.Counters.SyncNs += took;
        _syncs.Add(took);
        _seat.Counters.LogBytes = _store.LogBytes;
    }

    private void Checkpoint()
    {
        byte[] state = CouncilSnapshot.Encode(_seat.Machine, _stateBytes + (_stateBytes / 4));
        _stateBytes = state.Length;
        _store.Replace(_seat.Core.Chosen, state, _seat.Core.Remainder());
        _seat.Counters.Checkpoints++;
        _seat.Counters.LogBytes = _store.LogBytes;
    }
}
