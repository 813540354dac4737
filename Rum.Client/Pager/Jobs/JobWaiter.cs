using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Where and how a job's pager waits. Waking a sleeping CPU costs as much as the rest of a fault, so the pager polls
/// briefly before it blocks, unless other threads have work for its CPU.
/// </summary>
/// <param name="placement">Null: the pager never moves to the CPU of a thread that faults.</param>
internal sealed class JobWaiter(JobEngine engine, JobMembers members, WorkerThreads? workers, CpuPlacement? placement)
    : IDisposable
{
    // It polls so long for a silo or a mover, and yields its CPU only after the first part of that.
    private const long SpinNs = 150_000,
        AloneNs = 40_000;

    // A yield that took so long met a thread that computes.
    private const long YieldLongNs = 400_000,
        HoldOffNs = 4_000_000;
    private const int YieldsAfterTaken = 4,
        PollsPerLook = 4,
        GuessesInRowMax = 8;

    private readonly FaultPolling _polling = new();
    private readonly CpuYields _cpu = new();
    private long _holdOffUntilNs;
    private int _yields;

    // The process that faulted last, and how many faults had been resolved then.
    private (JobProcess? Process, long Resolved) _last;
    private int _guesses;

    internal bool IsIdle => engine.IsIdle && members.IsIdle;

    internal void Faulted(JobProcess process, int thread, long nowNs)
    {
        if (_guesses > 0 && placement is { Shares: true })
            placement.SawTogether(nowNs);
        _last = (process, engine.Core.Counts.Faults);
        placement?.Faulted([process.Faults.Descriptor], thread, engine.Core.Counts.BroughtAhead, nowNs);
    }

    /// <summary>Finds out, without waiting, which processes have something.</summary>
    internal void Look()
    {
        if (!TryGuess())
            members.Poll(0);
    }

    /// <summary>Polls for a moment. Returns whether there is more to do.</summary>
    internal bool Spin()
    {
        long startNs = MonotonicClock.NowNs;
        if (startNs < _holdOffUntilNs)
            return false;
        if (engine.Core is { Faults.Waiting: 0, Reader.Count: 0, Evictor.Moving: 0 })
            return PollFaults();
        // A program that computes needs this CPU, and so do the mover and a silo during the scans of many threads.
        if (engine.Core.Waiting == 0 || engine.Core.Waiting > 1 && engine.Room.IsBulk)
            return false;
        for (long nowNs = startNs, turn = 1; nowNs < startNs + SpinNs; nowNs = MonotonicClock.NowNs, turn++)
        {
            bool received = engine.Core.Receive(nowNs);
            members.Submit();
            if (received)
                return !IsIdle || PollFaults();
            bool looks = turn % PollsPerLook == 0 || engine.Core.Reader.Count != 1;
            if (members.HasFinished || workers?.TakeNews() == true || looks && members.Poll(0))
                return true;
            if ((_yields > 0 || nowNs - startNs >= AloneNs || engine.Evictor.Moving > 0) && Yield() > SpinNs)
                return true;
        }
        return false;
    }

    /// <summary>Sleeps until a process or a silo has something, or until a time.</summary>
    internal void Block(long untilNs)
    {
        if (TryGuess() || !members.PrepareWait() || workers?.PrepareWait() == false)
            return;
        long nowNs = MonotonicClock.NowNs;
        IPageChannel? channel = engine.Core.Channel is { Outstanding: > 0 } busy ? busy : null;
        Span<int> descriptors = stackalloc int[17];
        descriptors[0] = members.Descriptor;
        int count = channel?.WaitDescriptors(descriptors[1..]) ?? 0;
        long deadlineNs = channel?.NextDeadlineNs ?? long.MaxValue;
        // Workers may have all requests.
        if (count == 0 && deadlineNs == long.MaxValue && !engine.Core.NeedsRetry)
        {
            members.Poll((int)(Math.Max(untilNs - nowNs, 0) / 1_000_000) + 1);
            return;
        }
        untilNs = Math.Min(untilNs, deadlineNs);
        bool hasMessages = true;
        if (count >= 0)
        {
            if (channel?.PrepareWait() ?? true)
                Polling.WaitReadable(descriptors[..(1 + count)], Math.Max(untilNs - nowNs, 0), out hasMessages);
            channel?.FinishWait();
        }
        if (hasMessages)
            members.Poll(0);
    }

    public void Dispose() => placement?.Dispose();

    // A thread on the same CPU takes it when its fault is resolved, and usually gives it back by its next fault.
    // Reading that at once saves a system call.
    private bool TryGuess()
    {
        if (
            _last.Process is not { } process
            || _last.Resolved == engine.Core.Counts.Faults
            || _guesses == GuessesInRowMax
        )
        {
            _guesses = 0;
            return false;
        }
        (process.Messages.IsReadable, _last, _guesses) = (true, default, _guesses + 1);
        return true;
    }

    // Returns how long it took.
    private long Yield()
    {
        long tookNs = _cpu.Yield();
        _yields = _cpu.WasTaken ? YieldsAfterTaken : Math.Max(_yields - 1, 0);
        // A mover's batch may take that long too, but not a whole time slice.
        if (tookNs > (engine.Evictor.Moving == 0 ? YieldLongNs : HoldOffNs / 2))
            _holdOffUntilNs = MonotonicClock.NowNs + Math.Max(HoldOffNs, Math.Min(8 * tookNs, 16 * HoldOffNs));
        return tookNs;
    }

    private bool PollFaults()
    {
        if (placement is { Shares: true } || !_polling.IsDue())
            return false;
        // What is there at once says nothing: the program may have had its turn on this very CPU.
        if (members.Poll(0))
            return true;
        for (long endNs = MonotonicClock.NowNs + FaultPolling.WindowNs; MonotonicClock.NowNs < endNs; )
        {
            if (!members.Poll(0))
                continue;
            _polling.Caught();
            return true;
        }
        _polling.Missed();
        return false;
    }
}
