using Rum.Pager.Jobs;
using Rum.Pager.Paging;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Jobs;

/// <summary>
/// Threads scan and probe their memory while processes fork, remap, unmap and exit, the cache changes its size, and
/// segments drain or are lost. Each read is checked, each fault must end, and SIGBUS needs a page that was lost.
/// </summary>
internal sealed class JobScenario : IDisposable
{
    private const int Pages = 6000,
        First = SimulatedJobProcess.First;

    private readonly Random _random;
    private readonly JobDefect _defect;
    private readonly SimulatedJob _job;
    private readonly bool _losesSegments;

    public JobScenario(int seed, JobDefect defect = default, int workers = 0)
    {
        (_random, _defect, _losesSegments) = (new(seed), defect, seed % 3 == 0);
        _job = new(_random, 3000, defect);
        for (int i = 0; i < workers; i++)
            _job.AddWorker();
    }

    public PagerCounts Counts => _job.Engine.Core.Counts;

    public void Run(int steps)
    {
        var threads = new Walker?[4];
        for (int step = 0; step < steps; step++)
        {
            if (_job.Processes.Count == 0)
                _job.Start(Pages);
            for (int i = 0; i < threads.Length; i++)
                if (!Advance(threads[i] ??= NewWalker()))
                    threads[i] = null;
            if (_random.Next(30) == 0)
                Disturb(AnyProcess());
            _job.Step();
            EndPoisoned();
        }
        foreach (Walker? thread in threads)
            _job.RunUntil(() => thread is not { Process.Poisoned: null } || !Advance(thread), "a thread");
        EndPoisoned();
        _job.Settle();
        if (_job.Processes.Sum(static process => process.Resident) is var resident && resident > _job.CachePages)
            throw new SimulationException($"{resident} pages are resident in a cache of {_job.CachePages}");
        Array.ForEach([.. _job.Processes], _job.Exit);
        _job.Settle();
        if (_job.UsedSlots != 0)
            throw new SimulationException($"{_job.UsedSlots} slots are in use after the last exit");
    }

    public void Dispose() => _job.Dispose();

    private SimulatedJobProcess AnyProcess() => _job.Processes[_random.Next(_job.Processes.Count)];

    private Walker NewWalker()
    {
        int stride = _random.GetItems([1, 1, Pages - 1, 2, 2477], 1)[0];
        return new(AnyProcess(), stride, _random.Next(2) == 0)
        {
            Page = _random.Next(Pages),
            Left = _random.Next(stride is 1 or Pages - 1 ? 1500 : 60),
        };
    }

    // False: the thread has ended.
    private bool Advance(Walker thread)
    {
        for (int left = _random.Next(60); left > 0 && thread.Left > 0 && !thread.Process.Space.IsGone; left--)
        {
            ulong? value = thread.Stores ? (_random.Next(50) == 0 ? 0 : _job.NewValue()) : null;
            if (!thread.Process.TryTouch(First + thread.Page, value))
                break;
            (thread.Page, thread.Left) = ((thread.Page + thread.Stride) % Pages, thread.Left - 1);
        }
        return thread.Left > 0 && !thread.Process.Space.IsGone;
    }

    private void EndPoisoned()
    {
        foreach (SimulatedJobProcess process in _job.Processes.FindAll(static it => it.Poisoned is not null))
        {
            if (!_job.Silos.LostValues.Contains(process.Poisoned!.Value))
                throw new SimulationException("SIGBUS for a page that no silo has lost");
            _job.Exit(process);
        }
    }

    private void Disturb(SimulatedJobProcess process)
    {
        SlotTable slots = _job.Engine.Slots;
        SlotSegment? segment = slots.Segments.IsEmpty ? null : slots.Segments[_random.Next(slots.Segments.Length)];
        int count = _random.Next(1, 700),
            low = First + _random.Next(Pages / 2 - count),
            high = First + Pages / 2 + _random.Next(Pages / 2 - count);
        (int from, int to) = _random.Next(2) == 0 ? (low, high) : (high, low);
        switch (_random.Next(10))
        {
            case 0 or 1 when process is { IsChanging: false, HasPendingWork: false } && _job.Processes.Count < 4:
                _job.Start(Pages, process);
                break;
            case 2 when _job.Processes.Count > 1:
                _job.Exit(process);
                break;
            case 3 when !process.IsChanging:
                process.Replace(from, count);
                break;
            case 4 when !process.IsChanging:
                process.Remap(from, to, count, reported: _defect != JobDefect.UnreportedRemap);
                break;
            case 5:
                _job.CachePages = _random.GetItems([200, 1000, 2500, 3000, 4500], 1)[0];
                slots.IsScarce = _random.Next(4) == 0;
                if (_job.Engine.Workers.All.Length is > 0 and var workers)
                    _job.Engine.Workers.Wanted = _random.Next(2 * workers + 1);
                break;
            case 6 when segment is not null:
                slots.SetUse(segment, _random.Next(3) == 0 ? SlotUse.Open : SlotUse.Draining);
                _job.Engine.Sweeper.Start();
                break;
            case 7 when segment is not null && _losesSegments && _random.Next(3) == 0:
                _job.Silos.Lose(segment.Handle.Segment);
                break;
            default:
                _job.Engine.Check();
                if (segment is not { Used: 0, Use: not SlotUse.Open })
                    break;
                slots.Remove(segment);
                _job.Silos.Free(segment.Handle.Segment);
                break;
        }
    }

    private sealed record Walker(SimulatedJobProcess Process, int Stride, bool Stores)
    {
        public int Page { get; set; }

        public int Left { get; set; }
    }
}
