using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <content>Its work between bursts, and what its thread waits for when there is none.</content>
internal sealed partial class PageEngine
{
    private const long WaitNsMin = 1_000_000;

    private long _forwardedFrames;

    long IPollable.PageFrames => PageFrames + ForOthers;

    long IPollable.ClientFrames => ClientFrames + ForOthers;

    long IPollable.PagesRead => _state.Counters.PagesRead;

    // Frames that only passed through, for local programs or for other engines.
    private long ForOthers => _forwardedFrames + (_handoff?.RepliesSent ?? 0);

    /// <summary>Has the data thread look at its drivers, should it sleep. Any thread.</summary>
    public void WakeUp() => _mailbox.Wake.Set();

    /// <summary>
    /// How long the data thread may block, nanoseconds: until copies have their turn, a sign is due, or the age of a
    /// half-received write, of a long answer that nobody fetches or of slots lent for nothing, and briefly where a
    /// learner or held answers have time-outs.
    /// <see cref="long.MaxValue"/>: nothing is due at all, only a frame or the mailbox gives it something to do.
    /// Owner's thread.
    /// </summary>
    public long WaitNs(long nowNs)
    {
        long turn = _learner.TurnNs;
        foreach (ServerPort port in _ports)
            if (port.Copies.Count > 0)
                turn = Math.Min(turn, _copies.CopiesDueNs);
        if (turn < nowNs + WaitNsMin)
            return Math.Max(0, turn - nowNs);
        if (_learner.Active || _cuts.Cut != 0 || _options.Forwarder is { NeedsTimer: true })
            return WaitNsMin;
        long due = Math.Min(_signs.DueNs, Math.Min(_assemblies.DueNs, _control.DueNs));
        foreach (ServerPort port in _ports)
            due = Math.Min(due, port.LentUntilNs);
        if (_pool.HasIdleMemory)
            due = Math.Min(due, _drops.KeepsMemoryUntilNs);
        return due == long.MaxValue ? due : Math.Max(WaitNsMin, due - nowNs);
    }

    /// <summary>
    /// Descriptors of all drivers and the mailbox; at most one more than there are drivers. -1: a driver must be
    /// polled, don't block.
    /// </summary>
    public int WaitDescriptors(Span<int> descriptors)
    {
        int count = 0;
        descriptors[count++] = _mailbox.Wake.Descriptor;
        foreach (ServerPort port in _ports)
        {
            if (port.Driver.WaitDescriptor < 0)
                return -1;
            descriptors[count++] = port.Driver.WaitDescriptor;
        }
        return count;
    }

    /// <summary>
    /// Announces blocking. False: there is something to do, don't block. Either way <see cref="FinishWait"/> follows.
    /// </summary>
    public bool PrepareWait()
    {
        bool idle = _mailbox.Count == 0 && !_control.HasAnswers && _handoff is not { HasReplies: true };
        foreach (ServerPort port in _ports)
            idle &= port.Driver.PrepareWait() && port.IsEmpty && port.RxNext == port.RxCount && !port.HasPendingRead;
        return idle;
    }

    /// <summary>
    /// Ends the announcement. <paramref name="woken"/>: the first of <see cref="WaitDescriptors"/>, the mailbox's, was
    /// readable.
    /// </summary>
    public void FinishWait(bool woken)
    {
        if (woken)
            _mailbox.Wake.Clear();
        foreach (ServerPort port in _ports)
            port.Driver.FinishWait();
    }

    // Re-replication, freeing memory, timeouts and heartbeats: a bounded piece of each. Returns how much was done.
    private int RunBackground(long nowNs, bool servedClients)
    {
        int done = 0;
        if (servedClients)
        {
            _copies.ClientAsked();
            _learner.ClientAsked(nowNs);
        }
        if (_options.Forwarder is { Forwarded: var forwarded })
        {
            done += (int)(forwarded - _forwardedFrames);
            _forwardedFrames = forwarded;
        }
        // One thing done, whatever it was: the thread gives way after it where others want its CPU.
        if (_copies.AnswerCopies())
            done++;
        bool allSent = true;
        foreach (ServerPort port in _ports)
            allSent &= port.IsEmpty;
        if (allSent)
        {
            _pool.Slots.Holds = false;
            if (_pool.DoChores(givesBack: nowNs >= _drops.KeepsMemoryUntilNs))
                done++;
            _drops.Complete();
        }
        if (_learner.Active)
            done += _learner.Poll(nowNs);
        _assemblies.AgeOut(nowNs, ref _state.Counters.AssembliesDropped);
        _control.AgeOut(nowNs);
        if (nowNs >= _signs.DueNs)
            _signs.Give(_gate.View?.Generation ?? 0, nowNs, ref _state.Counters);
        if (_cuts.IsOver(nowNs))
            _responder.ReleaseHeld();
        return done;
    }
}
