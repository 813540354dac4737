using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Tracing;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

// The pager thread: blocked in read(userfaultfd) while nobody waits for a silo, else polling the channel, for a while,
// then in ppoll.
public sealed partial class Pager
{
    private const int MessageBatch = 16;
    private const int WaitDescriptorsMax = 15;
    private const long SpinNs = 50_000;
    private const int SpinsPerRead = 16;

    // An answer over shared memory between two CPUs is there before; a longer wait may be for a silo that needs this
    // very CPU.
    private const long SpinAloneNs = 4_000;

    // A sched_yield that took longer let somebody else run.
    private const long YieldTakenNs = 1_000;

    // For so many waits after a taken yield the CPU counts as shared, and is given away at once.
    private const int SharedWaits = 64;

    private readonly FaultPolling _polling = new();
    private bool _stop;
    private volatile bool _retires;
    private int _shared;

    private unsafe void Run()
    {
        try
        {
            UserfaultfdAbi.Message* messages = stackalloc UserfaultfdAbi.Message[MessageBatch];
            PagerNative.PollDescriptor* polls = stackalloc PagerNative.PollDescriptor[WaitDescriptorsMax + 1];
            long start = GC.GetAllocatedBytesForCurrentThread();
            int sinceCount = 0;
            while (!_stop && !_retires)
            {
                if (_engine.NeedsSteps)
                    Attend(messages, polls);
                else if (!TryPoll(messages))
                    Handle(messages, _uffd.ReadWait(messages, MessageBatch));
                if ((++sinceCount & 63) == 0)
                    Volatile.Write(ref _managedBytes, GC.GetAllocatedBytesForCurrentThread() - start);
            }
        }
        catch (Exception e)
        {
            // A pager that goes on after a broken invariant corrupts memory, and one that stops silently hangs the
            // program.
            Stop(this, e);
        }
    }

    /// <summary>
    /// The pager thread can't leave the idle class: after its next fault the calling one is the pager.
    /// </summary>
    private void TakeOverThread()
    {
        _retires = true;
        _thread.Join();
        _retires = false;
        Thread.CurrentThread.Name = _thread.Name;
        _selfFaults?.PagerChanged();
        Run();
    }

    private static void Stop(Pager? pager, Exception failure)
    {
        if (FastPath.Linux.ResourceLimits.Explain(failure) is not { } limit)
            Environment.FailFast($"rum: internal error in the pager; aborting the process: {failure}", failure);
        else
            pager?.Say($"rum: exiting because remote pages can no longer be fetched: {limit} ({failure.Message})");
        FastPath.Linux.ResourceLimits.ExitNow(1);
    }

    /// <summary>
    /// Polls while progress comes, with a look at the descriptor now and then; after a spin without any, blocks on all
    /// at once.
    /// </summary>
    private unsafe void Attend(UserfaultfdAbi.Message* messages, PagerNative.PollDescriptor* polls)
    {
        long idleSince = _mapper.NowNs;
        bool spin = _engine.Urgent;
        for (int n = 1; !_stop && !_retires; n++)
        {
            long now = _mapper.NowNs;
            if (_engine.Step(now))
                idleSince = now;
            // Nothing more to wait for: the blocking read takes what has come.
            if (!_engine.NeedsSteps)
                return;
            bool look = n % SpinsPerRead == 0 || !_engine.Urgent;
            if (look)
            {
                int got = _uffd.ReadNow(messages, MessageBatch);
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

            if (spin && _engine.Urgent && now - idleSince < SpinNs)
            {
                if (now != idleSince && (_shared > 0 || now - idleSince > SpinAloneNs))
                    Yield();
                continue;
            }

            if (_engine.Urgent || !TryPoll(messages))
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
        int got = _uffd.ReadNow(messages, MessageBatch);
        if (got <= 0)
        {
            long start = _mapper.NowNs,
                now;
            do (got, now) = (_uffd.ReadNow(messages, MessageBatch), _mapper.NowNs);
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
        long before = _mapper.NowNs;
        _ = Scheduling.sched_yield();
        if (_mapper.NowNs - before > YieldTakenNs)
            _shared = SharedWaits;
        else if (_shared > 0)
            _shared--;
    }

    private unsafe void Block(PagerNative.PollDescriptor* polls)
    {
        Span<int> descriptors = stackalloc int[WaitDescriptorsMax];
        int count = _channel.WaitDescriptors(descriptors);
        long wait = _engine.NextDeadlineNs;
        wait = wait == long.MaxValue ? -1 : Math.Max(wait - _mapper.NowNs, 0);
        if (count < 0)
        {
            count = 0;
            wait = 0;
        }

        if (!_channel.PrepareWait())
        {
            _channel.FinishWait();
            return;
        }

        _uffd.SetNonBlocking(true);
        polls[0] = new() { Descriptor = _uffd.Descriptor, Events = PagerNative.PollIn };
        for (int i = 0; i < count; i++)
            polls[i + 1] = new() { Descriptor = descriptors[i], Events = PagerNative.PollIn };
        PagerNative.TimeSpec timeout = new() { Seconds = wait / 1_000_000_000, Nanoseconds = wait % 1_000_000_000 };
        PagerNative.Ppoll(polls, (ulong)(count + 1), wait < 0 ? null : &timeout, null);
        _channel.FinishWait();
    }

    private unsafe void Handle(UserfaultfdAbi.Message* messages, int count)
    {
        if (count <= 0)
            return;
        _options.Trace?.Note(Stage.Taken);
        long now = _mapper.NowNs;
        for (int i = 0; i < count; i++)
        {
            if (messages[i].Event != UserfaultfdAbi.EventPagefault)
                continue;
            nint address = (nint)messages[i].Address,
                page = address & ~(nint)(Layout.PageSize - 1);
            PagerCommand? command = _commands.Take(page, out bool isCommand);
            if (command is not null)
                Execute(command);
            else if (!isCommand && !IsLocking(page))
            {
                _placement?.Faulted(_uffd, (int)messages[i].Thread, _engine.Prefetched, now);
                _engine.OnFault(address, (messages[i].Flags & UserfaultfdAbi.PagefaultFlagWp) != 0, now);
            }
        }

        _engine.Step(now);
    }

    private bool IsLocking(nint address)
    {
        if (!_tripwire.Takes(address, out int refused))
            return false;
        if (refused != 0)
            Say(
                $"rum: a thread in mlockall is blocked, because the pager thread may not lock memory "
                    + $"({Marshal.GetPInvokeErrorMessage(refused)}); give all threads CAP_IPC_LOCK, or use "
                    + $"MCL_ONFAULT"
            );
        return true;
    }

    private void Execute(PagerCommand command)
    {
        if (command.Kind == PagerCommandKind.Stop)
        {
            _stop = true;
            command.Result = RumError.None;
            _commands.Complete(command);
            return;
        }

        if (command.Kind == PagerCommandKind.Prefetch)
            _placement?.Announced();
        _engine.OnCommand(command);
    }

    private const string NoRoom = "the cache is full of dirty pages whose shards are Lost; see rum status";

    private void Say(string text)
    {
        if (_options.Log is not null)
            _options.Log(text);
        else
            Console.Error.WriteLine(text);
    }

    private string Name(in PageTrouble trouble) =>
        $"page {trouble.Page} of {trouble.Segment.Segment}"
        + (_options.Describe is null ? "" : $" ({_options.Describe(trouble.Segment, trouble.Page)})");

    private void SayWaiting(in PageTrouble trouble)
    {
        if (_options.ShouldReport?.Invoke(trouble) == false)
            return;
        Say(
            $"rum: {Name(trouble)} {(trouble.Writing ? "cannot be written back" : "is unavailable")} "
                + $"since {trouble.WaitedNs / 1e9:F1} s ago ({trouble.Status})"
        );
    }

    private void SayGaveUp(in PageTrouble trouble) =>
        Say(
            trouble.Writing
                ? $"rum: {Name(trouble)} can no longer be written back ({trouble.Status}): the segment "
                    + $"has another writer and is now unmapped in this process"
                : $"rum: {Name(trouble)} was not available within {trouble.WaitedNs / 1e9:F1} s "
                    + $"({(trouble.NoRoom ? NoRoom : $"{trouble.Status}")}): accessing it raises SIGBUS"
        );

    /// <summary>What the engine tells: commands that ended, pages that are waited for.</summary>
    private sealed class Events(Pager pager) : IPagerEvents
    {
        public void Completed(PagerCommand command) => pager._commands.Complete(command);

        public void Waiting(in PageTrouble trouble)
        {
            if (pager._driven)
                pager.DeferReport(trouble, false);
            else
                pager.SayWaiting(trouble);
        }

        public void GaveUp(in PageTrouble trouble)
        {
            if (pager._driven)
                pager.DeferReport(trouble, true);
            else
                pager.SayGaveUp(trouble);
        }
    }
}
