using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

// Faults taken in the faulting threads. The engine's owner is whoever entered InlineFaults; the pager thread carries
// commands out, runs timers, tells messages, and waits for what takes long.
internal sealed partial class PagerThread
{
    // Between looks of the pager thread while others drive.
    private const long NapNs = 8_000_000;

    // While others drive, and neither a call nor a timer waits, it comes in so often: each time costs who drives two
    // switches.
    private const long InsistNs = 50_000_000;

    // A handler that somebody put before ours is noticed so soon at the latest.
    private const long HandlerLookNs = 500_000_000;

    // An idle program is looked after so often.
    private const long IdleLookNs = 1_000_000_000;

    // Then the rest of the wait is the pager thread's, which can sleep for it.
    private const long DriveNs = 100_000;

    private static PagerThread? s_inline;

    private readonly InlineFaults? _faults;

    // The home lane's where a thread handles faults; in inline mode one of its own, since the other sends no messages.
    private readonly Userfaultfd _commandUffd;
    private bool _watching;
    private ulong _seenDrives;
    private long _handlerLookNs;
    private long _insistNs;

    /// <summary>
    /// A faulting thread drives the engine until its own fault is over, or takes long. It entered before, and leaves
    /// afterwards with what this returns.
    /// </summary>
    internal static unsafe int DriveInline(WaitingFault* own)
    {
        try
        {
            // Not there: the fault was handed in while the pager ended, and is given back by that.
            return s_inline is { } pager ? pager.Drive(own) : FaultTableState.LeaveNothing;
        }
        catch (Exception e)
        {
            Abort(s_inline, e);
            return 0;
        }
    }

    private unsafe int Drive(WaitingFault* own)
    {
        _reports.Defers = true;
        EndWatch();
        long idleSince = _mapper.NowNs;
        while (true)
        {
            long now = _mapper.NowNs;
            bool moved = _faults!.Take(_engine, now);
            moved |= _engine.Step(now, timers: false);
            if (InlineFaults.IsOver(own))
                break;
            if (moved)
                idleSince = now;
            else if (now - idleSince >= DriveNs)
                break;
            else if (_shared > 0 || now - idleSince > SpinAloneNs)
                Yield();
        }

        _reports.Defers = false;
        return _engine.NeedsSteps || _reports.Deferred > 0 ? FaultTableState.LeaveSteps : FaultTableState.LeaveNothing;
    }

    private unsafe void RunInline()
    {
        _faults!.Quiet();
        UserfaultfdAbi.Message* messages = stackalloc UserfaultfdAbi.Message[MessageBatch];
        PagerNative.PollDescriptor* polls = stackalloc PagerNative.PollDescriptor[WaitDescriptorsMax + 2];
        long start = GC.GetAllocatedBytesForCurrentThread();
        bool called = true;
        while (true)
        {
            int descriptors = 0;
            long wait = NapNs;
            if (TryEnterAsPager(called))
            {
                AttendInline(messages);
                Volatile.Write(ref _managedBytes, GC.GetAllocatedBytesForCurrentThread() - start);
                if (_stop)
                {
                    _faults.Leave(FaultTableState.LeavePager);
                    return;
                }

                bool again = !PrepareRest(polls + 2, ref descriptors, ref wait);
                _faults.Leave(FaultTableState.LeavePager);
                if (again || _faults.HasSubmitted)
                {
                    _faults.SetPager(FaultTableState.Awake);
                    continue;
                }
            }

            called = Rest(polls, descriptors, wait);
        }
    }

    /// <summary>
    /// Who drives now tells when it leaves; its fault takes some microseconds, or it leaves the waiting to us.
    /// </summary>
    private bool TryEnterAsPager(bool called)
    {
        if (!_faults!.TryEnter())
        {
            _faults.SetPager(FaultTableState.Naps);
            long now = _mapper.NowNs;
            if (!called && now < _insistNs && now < _engine.NextTimerNs)
                return false;
            _faults.Want(true);
            if (!_faults.TryEnter())
                return false;
            _faults.SetPager(FaultTableState.Awake);
        }

        _faults.Want(false);
        _insistNs = _mapper.NowNs + InsistNs;
        return true;
    }

    /// <summary>Owner: polls while progress comes, as <see cref="Attend"/> does.</summary>
    private unsafe void AttendInline(UserfaultfdAbi.Message* messages)
    {
        EndWatch();
        long idleSince = _mapper.NowNs;
        for (int n = 0; !_stop; n++)
        {
            long now = _mapper.NowNs;
            bool moved = _faults!.Take(_engine, now);
            if (n % SpinsPerRead == 0)
            {
                int got = _commandUffd.ReadNow(messages, MessageBatch);
                for (int i = 0; i < got; i++)
                    TryHandleControl(messages[i]);
                moved |= got > 0;
            }

            moved |= _engine.Step(now);
            if (_reports.Deferred > 0)
                _reports.LogDeferred();
            if (now >= _handlerLookNs)
            {
                _handlerLookNs = now + HandlerLookNs;
                _faults.Watch();
            }

            if (moved)
                idleSince = now;
            else if (!_engine.Urgent || now - idleSince >= SpinNs)
                return;
            else if (_shared > 0 || now - idleSince > SpinAloneNs)
                Yield();
        }
    }

    /// <summary>
    /// Owner: decides how to wait. While faulting threads drive, only naps; they see to what comes. False: something
    /// came already.
    /// </summary>
    private unsafe bool PrepareRest(PagerNative.PollDescriptor* polls, ref int descriptors, ref long wait)
    {
        ulong drives = _faults!.Drives;
        bool recent = drives != _seenDrives;
        _seenDrives = drives;
        if (recent && !_engine.HasCommands && !_faults.NeedsPager)
        {
            _faults.SetPager(FaultTableState.Naps);
            return true;
        }

        if (!_engine.NeedsSteps)
        {
            wait = IdleLookNs;
            _faults.SetPager(FaultTableState.Sleeps);
            return true;
        }

        Span<int> list = stackalloc int[WaitDescriptorsMax];
        int count = _channel.WaitDescriptors(list);
        long deadline = _engine.NextDeadlineNs;
        wait = deadline == long.MaxValue ? IdleLookNs : Math.Clamp(deadline - _mapper.NowNs, 0, IdleLookNs);
        if (count < 0)
            return false;
        _watching = true;
        if (!_channel.PrepareWait())
        {
            EndWatch();
            return false;
        }

        for (int i = 0; i < count; i++)
            polls[i] = new() { Descriptor = list[i], Events = PagerNative.PollIn };
        descriptors = count;
        _faults.SetPager(FaultTableState.Watches);
        return true;
    }

    /// <summary>False: nobody called.</summary>
    private unsafe bool Rest(PagerNative.PollDescriptor* polls, int descriptors, long wait)
    {
        polls[0] = new() { Descriptor = _faults!.Event, Events = PagerNative.PollIn };
        polls[1] = new() { Descriptor = _commandUffd.Descriptor, Events = PagerNative.PollIn };
        PagerNative.TimeSpec timeout = new() { Seconds = wait / 1_000_000_000, Nanoseconds = wait % 1_000_000_000 };
        int called = PagerNative.Ppoll(polls, (ulong)(descriptors + 2), &timeout, null);
        _faults.SetPager(FaultTableState.Awake);
        ulong calls;
        if (called > 0 && polls[0].Returned != 0)
            PagerNative.Read(_faults.Event, &calls, sizeof(ulong));
        return called != 0;
    }

    /// <summary>Owner: the channel is driven, so its peers needn't wake anybody.</summary>
    private void EndWatch()
    {
        if (!_watching)
            return;
        _watching = false;
        _channel.FinishWait();
    }

    private void EndInline()
    {
        if (_faults is null)
            return;
        while (!_faults.TryEnter())
            Thread.Yield();
        EndWatch();
        _engine.Dispose();
        s_inline = null;
        _faults.Leave(FaultTableState.LeavePager);
        _faults.Close();
    }
}
