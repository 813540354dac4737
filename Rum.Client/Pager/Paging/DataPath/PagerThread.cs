using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Tracing;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// The thread of one engine. It blocks on its userfaultfds while nobody waits for a silo. Otherwise it polls the
/// channel for a while, and then blocks on both.
/// </summary>
internal sealed partial class PagerThread
{
    private const int MessageBatch = 16;
    private const int WaitDescriptorsMax = 15;
    private const long SpinNs = 50_000;
    private const int SpinsPerRead = 16;

    // An answer over shared memory between two CPUs is there before; a longer wait may be for a silo that needs this
    // very CPU.
    private const long SpinAloneNs = 4_000;

    // For so many waits after a taken yield the CPU counts as shared, and is given away at once.
    private const int SharedWaits = 64;

    private readonly FaultPolling _polling = new();
    private readonly CpuYields _yields = new();
    private bool _stop;
    private volatile bool _retires;
    private int _shared;

    private unsafe void Run()
    {
        UserfaultfdAbi.Message* messages = stackalloc UserfaultfdAbi.Message[MessageBatch];
        PagerNative.PollDescriptor* polls = stackalloc PagerNative.PollDescriptor[WaitDescriptorsMax + 2];
        long start = GC.GetAllocatedBytesForCurrentThread();
        int sinceCount = 0;
        while (!_stop && !_retires)
        {
            if (_engine.NeedsSteps)
                Attend(messages, polls);
            else if (!TryPoll(messages))
                Handle(messages, _reader.ReadWait(messages, MessageBatch));
            if ((++sinceCount & 63) == 0)
                Volatile.Write(ref _managedBytes, GC.GetAllocatedBytesForCurrentThread() - start);
        }
    }

    /// <summary>
    /// Polls while progress comes, with a look at the descriptor now and then; after a spin without any, blocks on all
    /// at once.
    /// </summary>
    private unsafe void Attend(UserfaultfdAbi.Message* messages, PagerNative.PollDescriptor* polls)
    {
        long idleSince = _mapper.NowNs;
        bool spin = _engine.IsBusy;
        for (int n = 1; !_stop && !_retires; n++)
        {
            long now = _mapper.NowNs;
            if (Step(now))
            {
                idleSince = now;
                CountWork(now, isBatch: false);
            }

            // Nothing more to wait for: the blocking read takes what has come.
            if (!_engine.NeedsSteps)
                return;
            // Also before blocking: steps can be so long that the spin ends before its first look.
            if (n % SpinsPerRead == 0 || !_engine.Urgent || !spin || now - idleSince >= SpinNs)
            {
                int got = _reader.ReadNow(messages, MessageBatch);
                if (got > 0)
                {
                    Handle(messages, got);
                    // The last message was the order to end: nothing else may come that would wake this thread.
                    if (_stop)
                        return;
                    idleSince = now;
                    spin = true;
                }
            }

            if (spin && _engine.IsBusy && now - idleSince < SpinNs)
            {
                if (now != idleSince && (_shared > 0 || now - idleSince > SpinAloneNs))
                    Yield();
                continue;
            }

            if (_engine.IsBusy || !TryPoll(messages))
                Block(polls);
            return;
        }
    }

    /// <summary>Handles the next faults if they come within a moment, where that has paid lately.</summary>
    private unsafe bool TryPoll(UserfaultfdAbi.Message* messages)
    {
        if (_placement is { Shares: true } || !_polling.IsDue())
            return false;
        // What is there at once says nothing: the program may have had its turn on this very CPU.
        int got = _reader.ReadNow(messages, MessageBatch);
        if (got <= 0)
        {
            long start = _mapper.NowNs,
                now;
            do (got, now) = (_reader.ReadNow(messages, MessageBatch), _mapper.NowNs);
            while (got <= 0 && now - start < FaultPolling.WindowNs);
            if (got > 0)
                _polling.Caught();
            else
                _polling.Missed();
        }

        Handle(messages, got);
        return got > 0;
    }

    /// <summary>Lets a silo on the same CPU run, and learns whether there is one.</summary>
    private void Yield()
    {
        _yields.Yield();
        if (_yields.WasTaken)
            _shared = SharedWaits;
        else if (_shared > 0)
            _shared--;
    }

    private unsafe void Block(PagerNative.PollDescriptor* polls)
    {
        // It may be waiting for capacity that other engines have.
        if (!_lanes.OwnsAll && _engine.Urgent)
            _context.Alarm!.NoteActivity();
        Span<int> descriptors = stackalloc int[WaitDescriptorsMax];
        int count = _channel.WaitDescriptors(descriptors);
        long wait = _engine.NextDeadlineNs;
        wait = wait == long.MaxValue ? -1 : Math.Max(wait - _mapper.NowNs, 0);
        if (count < 0)
        {
            count = 0;
            wait = 0;
        }

        WorkerThreads? workers = _pool.Count > 0 ? _workers : null;
        if (_channel.PrepareWait() && workers?.PrepareWait() != false && _reader.PreparePoll(out int faults))
        {
            // The kernel ignores a negative descriptor.
            polls[0] = new() { Descriptor = faults, Events = PagerNative.PollIn };
            polls[1] = new() { Descriptor = workers?.Descriptor ?? -1, Events = PagerNative.PollIn };
            for (int i = 0; i < count; i++)
                polls[i + 2] = new() { Descriptor = descriptors[i], Events = PagerNative.PollIn };
            PagerNative.TimeSpec timeout = new() { Seconds = wait / 1_000_000_000, Nanoseconds = wait % 1_000_000_000 };
            PagerNative.Ppoll(polls, (ulong)(count + 2), wait < 0 ? null : &timeout, null);
        }

        workers?.FinishWait();
        _channel.FinishWait();
    }

    private bool Step(long nowNs)
    {
        _workers?.Check(_engine.Counts, _engine.Share.Share, nowNs);
        _workers?.TakeNews();
        return _engine.Step(nowNs);
    }

    private unsafe void Handle(UserfaultfdAbi.Message* messages, int count)
    {
        if (count <= 0)
            return;
        _options.Trace?.Note(Stage.Taken);
        long now = _mapper.NowNs;
        for (int i = 0; i < count; i++)
        {
            if (TryHandleControl(messages[i]))
                continue;
            nint address = (nint)messages[i].Address;
            Load?.Faulted((int)messages[i].Thread, address);
            _placement?.Faulted(_reader.Uffds, (int)messages[i].Thread, _engine.Counts.BroughtAhead, now);
            if (!TryForward(messages[i]))
                _engine.OnFault(address, (messages[i].Flags & UserfaultfdAbi.PagefaultFlagWp) != 0, now);
        }

        Step(now);
        CountWork(now, isBatch: true);
    }

    // Memory from before the second engine reports all its faults to the first. If an inbox is full, or its engine no
    // longer has the lane, the fault handler wakes the thread, which faults again.
    private bool TryForward(in UserfaultfdAbi.Message fault) =>
        _lanes is { Home: 0, OwnsAll: false }
        && _context.Inboxes[_context.Descriptors.LaneOf((nint)fault.Address)]?.TryAdd(fault) == true;

    private void CountWork(long sinceNs, bool isBatch)
    {
        if (!_lanes.OwnsAll)
            _context.Alarm!.NoteActivity();
        if (
            Load is { IsMeasuring: true }
            && Load.Worked(sinceNs, _mapper.NowNs, isBatch, _engine.Counts.Fetched + _engine.Counts.ZeroFills)
        )
            _context.Alarm!.Wake();
    }

    // Handles commands and mlockall. False: the message is a fault of the program.
    private bool TryHandleControl(in UserfaultfdAbi.Message message)
    {
        if (message.Event != UserfaultfdAbi.EventPagefault)
            return true;
        nint page = (nint)message.Address & ~(nint)(Layout.PageSize - 1);
        if (_commands.Take(page, out bool isCommand) is { } command)
            Execute(command);
        return isCommand || _tripwire.Takes(page, _reports);
    }

    private void Execute(PagerCommand command)
    {
        if (command.Work is not null || command.Kind == PagerCommandKind.Stop)
        {
            _stop |= command.Kind == PagerCommandKind.Stop;
            command.ResultAddress = (nint)(command.Work?.Invoke(_engine, command.Length) ?? 0);
            _commands.Complete(command);
            return;
        }

        if (command.Kind == PagerCommandKind.Prefetch)
            _placement?.Announced();
        _engine.OnCommand(command);
    }
}
