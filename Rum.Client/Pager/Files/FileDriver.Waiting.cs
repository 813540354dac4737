using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.Pager.Files;

// How threads wait for their own operations: they look for the answer themselves for a moment, then one of them listens
// for all.
internal sealed unsafe partial class FileDriver
{
    // What it takes at least to sleep and be woken. An answer from a silo that has a CPU of its own is often there
    // before.
    private const long PauseNs = 25_000;

    // Leaving an operation to the poller wakes that and then the caller, and a silo that sleeps must wake first.
    private const long AwaitedPauseNs = 100_000;

    // After this it may be that the silo needs this very CPU: it is offered each time. On a busy machine pages are
    // written 15 times as fast for that.
    private const long AloneNs = 4_000;

    // Where it wasn't so often the silo is far, or needs this very CPU: for so many operations nobody looks longer than
    // he must.
    private const int MissesMax = 3,
        HoldOff = 100;

    // See ComesAlone.
    private const int TogetherFor = 256,
        ProbeEvery = 32;

    private readonly WakeEvent _listenerWake = new();
    private FileOperation? _listener; // of the thread that is blocked, and woken by answers; guarded by the gate
    private int _misses;
    private int _together;
    private uint _alone;

    /// <summary>
    /// Whether who begins an operation does well to wait for it: he who begins the next one when he has heard of this
    /// one's end does, he who has many under way at a time doesn't. Which he is shows when nobody waits, so now and
    /// then nobody does. Under the gate.
    /// </summary>
    private bool ComesAlone()
    {
        if (_engine.Outstanding > 0)
            _together = TogetherFor;
        if (_together > 0)
        {
            _together--;
            return false;
        }
        return ++_alone % ProbeEvery != 0;
    }

    /// <summary>Looks for the first answers after an operation was begun, if that was worth it lately.</summary>
    private void Watch(FileOperation operation, long pauseNs)
    {
        int misses = Volatile.Read(ref _misses);
        bool looks = misses < MissesMax;
        Carry(operation, looks ? pauseNs : 0);
        // A guess: threads may overwrite what others learned.
        Volatile.Write(ref _misses, (looks && operation.Over) || misses > HoldOff ? 0 : misses + 1);
    }

    /// <summary>
    /// Carries all on until an operation is over, or for so long nothing came: answers to many requests come one after
    /// the other.
    /// </summary>
    private void Carry(FileOperation operation, long pauseNs)
    {
        long now = MonotonicClock.NowNs,
            cameNs = now;
        for (bool isFirst = true; !operation.Over; isFirst = false, now = MonotonicClock.NowNs)
        {
            // A look follows each yield, however long that took: the silo may have answered on this very CPU.
            if (Step(now))
                cameNs = now;
            // Twice at least: a page out of a silo's memory comes at the second look.
            else if (!isFirst && now >= cameNs + pauseNs)
                return;
            else if (now > cameNs + AloneNs)
                _ = Scheduling.sched_yield();
        }
    }

    /// <summary>
    /// Blocks until there may be something to do. False: another thread does so already, and the operation is left to
    /// the poller.
    /// </summary>
    private bool Listen(FileOperation operation)
    {
        Span<int> descriptors = stackalloc int[DescriptorsMax + 1];
        int count;
        long wait;
        lock (_gate)
        {
            if (operation.Over)
                return true;
            if (_listener is not null || _pollerState == PollerState.Listens)
            {
                LeaveToPoller(operation);
                return false;
            }
            count = _channel.WaitDescriptors(descriptors[1..]);
            if (count < 0 || !_channel.PrepareWait())
                return true;
            long now = MonotonicClock.NowNs;
            _listensUntilNs = Math.Min(_channel.NextDeadlineNs, _lookNs);
            wait = Math.Max(0, _listensUntilNs - now);
            _listener = operation;
        }
        descriptors[0] = _listenerWake.Descriptor;
        Polling.WaitReadable(descriptors[..(count + 1)], wait);
        lock (_gate)
        {
            _channel.FinishWait();
            _listener = null;
            _listenerWake.Clear();
        }
        return true;
    }
}
