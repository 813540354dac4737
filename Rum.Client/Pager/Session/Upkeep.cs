using Rum.Pager.Heap;

namespace Rum.Pager.Session;

/// <summary>
/// The thread that gives memory back, so that no thread of the program waits for the silos to take it: drops free pages
/// of the heap where there are many and, once the program has been quiet for a tick after it used the heap, all of
/// them; tells the council of the shrinks and closes that it missed. Not the control thread, because giving extents
/// back waits for that one.
/// </summary>
internal sealed class Upkeep : IDisposable
{
    private const int TickMs = 1_000;
    private const int TickMsMax = 8_000;

    private readonly RemoteHeap _heap;
    private readonly Action _reportMissed;
    private readonly ManualResetEvent _stop = new(false);
    private readonly AutoResetEvent _untidy = new(false);
    private readonly Thread _thread;
    private (long, long) _seen;
    private bool _tidy = true;

    public Upkeep(RemoteHeap heap, Action reportMissed)
    {
        (_heap, _reportMissed) = (heap, reportMissed);
        heap.TidyLater = () => _untidy.Set();
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-upkeep" };
        _thread.Start();
    }

    public void Dispose()
    {
        _stop.Set();
        _thread.Join();
    }

    private void Run()
    {
        // Not Wait of a slim event: that spins before it sleeps. While there is nothing to tidy the ticks grow rarer.
        int tick = TickMs;
        long next = Environment.TickCount64 + tick;
        WaitHandle[] calls = [_stop, _untidy];
        while (WaitHandle.WaitAny(calls, (int)Math.Max(next - Environment.TickCount64, 0)) is var call and not 0)
        {
            if (call == 1)
                _heap.Maintain(all: false);
            // A program that frees all the time doesn't put it off.
            if (Environment.TickCount64 < next)
                continue;
            tick = DoChores() ? TickMs : Math.Min(tick * 2, TickMsMax);
            next = Environment.TickCount64 + tick;
        }
    }

    /// <summary>What is due with each tick. False: the heap was tidy.</summary>
    private bool DoChores()
    {
        _reportMissed();
        HeapStatistics now = _heap.Statistics;
        bool quiet = _seen == (now.Allocations, now.Frees);
        _seen = (now.Allocations, now.Frees);
        if (quiet && _tidy)
            return false;
        _heap.Maintain(all: quiet);
        _tidy = quiet;
        return true;
    }
}
