using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Paxos;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;

namespace Rum.Silo.Council;

/// <content>The path of a command: queued, proposed in a turn, made durable, applied and answered.</content>
internal sealed partial class CouncilLeader
{
    // A member whose disk takes longer for a write is not merely busy.
    private const long HungDiskNs = 1_000_000_000;

    // The last decrees that others were told of, and of them the last that changed the view.
    private ulong _newsOf,
        _viewOf;

    // Of the last checkpoint.
    private int _stateBytes;
    private long _writingSinceNs = long.MaxValue;
    private volatile bool _isStandby;

    /// <summary>Whether it neither votes nor gets the log, and so cannot name the leader. Any thread.</summary>
    internal bool IsStandby => _isStandby;

    /// <summary>For the silo's heartbeats. Any thread.</summary>
    internal SeatRole Role =>
        Trouble.Length > 0 || _mailbox.HasFailed || Volatile.Read(ref _writingSinceNs) < _seat.NowNs - HungDiskNs
            ? SeatRole.None
        : LeadsHere ? SeatRole.Leads
        : SeatRole.Follows;

    /// <summary>
    /// Asks; <paramref name="answer"/> is called by whoever does the council's work then, and must be short. False: too
    /// many wait.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="answer">Takes the answer.</param>
    /// <param name="generation">What the asker's frames carry, 0 where it belongs to no cluster yet: of another one
    /// than this nothing is done for it.</param>
    public bool TryAsk(CouncilRequest request, Action<CouncilAnswer> answer, uint generation = 0) =>
        _mailbox.TryPost(new Asked(request, answer, generation), mayAcquire: false, out _);

    /// <summary>
    /// Asks, and where nobody else asks and nobody has the turn does the council's work itself, the disk's part
    /// included: the answer then comes without a change of threads (docs/internals/consensus.md).
    /// </summary>
    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        var answered = new TaskCompletionSource<CouncilAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_mailbox.TryPost(new Asked(request, answered.SetResult, 0), mayAcquire: true, out bool works))
            throw new CouncilUnreachableException("the council of this silo is overloaded or stopping");
        if (works && !DoTurn())
            throw new CouncilUnreachableException(
                "the council's seat at this silo has just ended by a defect, which the silo's log names"
            );
        return await answered.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    private void Run()
    {
        while (_mailbox.WaitAndAcquire())
            DoTurn();
        if (!_mailbox.HasFailed)
            Guard(Finish);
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

    private void Begin()
    {
        _post.Look();
        foreach (PaxosEnvelope letter in _mailbox.Messages)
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
            _leadership.Take(_mailbox.Requests);
        else
            Follow().Take(_mailbox.Requests);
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
        Volatile.Write(ref _writingSinceNs, before);
        // A state that replaces decrees is written as a checkpoint, which holds everything else that was to be written
        // too.
        if (_seat.Core.Writes.Exists(static record => record is InstallRecord))
            Checkpoint();
        else
            _store.Append(_seat.Core.Writes);
        _seat.Core.Writes.Clear();
        Volatile.Write(ref _writingSinceNs, long.MaxValue);
        long took = _seat.NowNs - before;
        _seat.Counters.SyncNs += took;
        _syncs.Add(took);
        _seat.Counters.LogBytes = _store.LogBytes;
    }

    /// <summary>Behind the disk. False: nothing is left to be done.</summary>
    private bool Conclude(bool wrote)
    {
        SendOut(durable: true);
        _seat.Core.Synced(_seat.NowNs);
        FollowElection();
        return wrote || _seat.Core.Outbox.Count > 0 || _seat.Core.Writes.Count > 0 || _seat.Core.AwaitsSync;
    }

    // The log calls this for each entry that is chosen.
    private void Apply(ulong decree, byte[] value)
    {
        CouncilMachine machine = _seat.Machine;
        _seat.Drive?.Applied?.Invoke(decree, value);
        List<Proposal> proposals = BatchCodec.Decode(value)
            ?? throw new CouncilStoreException(
                $"log entry {decree} is intact, but this version cannot read its commands; start the "
                    + $"version that wrote it"
            );
        List<Asked> asked = _leadership?.TakeDecided(value) ?? [];
        for (int i = 0; i < proposals.Count; i++)
        {
            (long changes, (int, int) there) = (machine.ViewChanges, machine.Counts);
            Command command = proposals[i].Command;
            if (_leadership is { Leads: true })
                _seat.Journal.Named.Prepare(machine, command);
            Result result = machine.Apply(decree, proposals[i]);
            if (_leadership is { Leads: true } leads)
                leads.Learn(decree, command, result, machine.ViewChanges != changes, machine.Counts != there);
            if (i < asked.Count)
                asked[i]
                    .Answer(
                        new CommandAnswer(
                            RumError.None,
                            "",
                            machine.Decree,
                            machine.ViewDecree,
                            _leadership!.Explain(command, result)
                        )
                    );
        }
        if (machine.ViewDecree == decree && _leadership is { Leads: true })
            _leadership.LearnView();
        if (_leadership is { Leads: true } && proposals.Count > 0)
        {
            foreach (TenantEntry tenant in machine.ChangedTenants)
                _seat.Log.LogTenant(tenant.Name, tenant.Number.Value, tenant.Generation);
        }
        _seat.Adopt(machine);
        _seat.Counters.Decrees++;
        _seat.Counters.Commands += proposals.Count;
        _seat.Counters.Decree = decree;
        _seat.Counters.Sessions = _leadership?.Sessions ?? 0;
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

    private void GiveTurn(bool well)
    {
        _isStandby = _seat.Core is { Leader: 0, IsMember: false };
        long due = Math.Min(_seat.Core.NextDueNs, _leadership?.DueNs ?? long.MaxValue);
        // A leader's beats release what waits for a key, and those for a dead voter would keep it looking.
        if (_leadership is not { Leads: true })
            due = Math.Min(due, _post.DueNs);
        _mailbox.Release(Trouble.Length > 0 ? _seat.Disk.RetryAtNs : due, failed: !well);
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
            Volatile.Write(ref _leadership, new Leadership(_seat, _mailbox.Signs, _post, _ends));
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
        _mailbox.Signs.MissNobody();
    }

    private Following Follow() => _following ??= new Following(_seat, _post);

    private void Checkpoint()
    {
        byte[] state = CouncilSnapshot.Encode(_seat.Machine, _stateBytes + (_stateBytes / 4));
        _stateBytes = state.Length;
        Volatile.Write(ref _writingSinceNs, _seat.NowNs);
        _store.Replace(_seat.Core.Chosen, state, _seat.Core.Remainder());
        Volatile.Write(ref _writingSinceNs, long.MaxValue);
        _seat.Counters.Checkpoints++;
        _seat.Counters.LogBytes = _store.LogBytes;
    }
}
