using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Linux;

namespace Rum.Pager.Paging;

/// <summary>Steps a <see cref="Paging.Worker"/>, and sleeps while that has nothing to do.</summary>
internal sealed class WorkerThread : IDisposable
{
    private const int StackBytes = 256 << 10;

    // The pager is woken for a part of a transfer only when the rest is so late.
    private const long PartNs = 500_000;

    private readonly Doorbell _bell = new();
    private readonly Doorbell _pager;
    private readonly Thread _thread;
    private volatile bool _stops;

    internal WorkerThread(IPageChannel channel, Doorbell pager)
    {
        (Worker, _pager) = (new(channel, () => _bell.Ring(0, 0)), pager);
        _thread = new(Run, StackBytes) { IsBackground = true, Name = "rum-worker" };
        _thread.Start();
    }

    internal Worker Worker { get; }

    public void Dispose()
    {
        _stops = true;
        Worker.Wake();
        _thread.Join();
        _bell.Dispose();
    }

    private void Run()
    {
        long reportNs = long.MaxValue;
        for (_bell.Take(0); !_stops; _bell.Take(0))
        {
            long nowNs = MonotonicClock.NowNs;
            bool advanced = Worker.Step(nowNs, out bool hasEnded);
            reportNs = advanced ? Math.Min(reportNs, nowNs + PartNs) : reportNs;
            // A task is held up only while the pager waits for it to leave the gate.
            if (hasEnded || nowNs >= reportNs || !advanced && Worker.Tasks > 0)
            {
                _pager.Ring(0, 0);
                reportNs = long.MaxValue;
            }
            if (!advanced)
                Wait(reportNs);
        }
    }

    private void Wait(long reportNs)
    {
        Span<int> descriptors = stackalloc int[17];
        descriptors[0] = _bell.Descriptor;
        int count = Worker.Transfers.PrepareWait(descriptors[1..], out long untilNs);
        if (count >= 0 && _bell.PrepareWait())
        {
            untilNs = Math.Min(untilNs, reportNs);
            long timeoutNs = untilNs == long.MaxValue ? -1 : Math.Max(untilNs - MonotonicClock.NowNs, 0);
            Polling.WaitReadable(descriptors[..(1 + count)], timeoutNs);
        }
        else if (count < 0)
            _ = Scheduling.sched_yield();
        _bell.FinishWait();
        Worker.Transfers.FinishWait();
    }
}
