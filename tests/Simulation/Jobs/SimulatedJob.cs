using Rum.Pager.Jobs;
using Rum.Pager.Paging;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Jobs;

/// <summary>The engine of <c>rum run</c> between simulated processes and silos.</summary>
internal sealed class SimulatedJob : IDisposable
{
    public const int StepsMax = 20_000;

    private const int SegmentPages = 2048;

    private readonly Random _random;
    private readonly JobDefect _defect;
    private long _nowNs;

    public SimulatedJob(Random random, int cachePages, JobDefect defect = default)
    {
        (_random, CachePages, _defect) = (random, cachePages, defect);
        Silos = new(random) { IgnoresRewrites = defect == JobDefect.IgnoredRewrite };
        var hash = new PageHash(1, mask: defect == JobDefect.ShortHash ? 0xFF : ulong.MaxValue);
        Engine = new(hash, () => _nowNs);
        Engine.Connect(Silos, mayHaveWorkers: true);
    }

    public JobEngine Engine { get; }

    public SimulatedSlots Silos { get; }

    public List<SimulatedJobProcess> Processes { get; } = [];

    public int CachePages { get; set; }

    public int UsedSlots => Engine.Slots.Segments.ToArray().Sum(static segment => segment.Used);

    public SimulatedJobProcess Start(int pages, SimulatedJobProcess? parent = null)
    {
        Processes.Add(new(Engine, _random, pages, parent) { LeavesGateOpen = _defect == JobDefect.OpenGate });
        return Processes[^1];
    }

    public void AddWorker()
    {
        Engine.Workers.Add(new Worker(new SimulatedSlots(_random, Silos), static () => { }));
        Engine.Workers.Wanted++;
    }

    public void Exit(SimulatedJobProcess process)
    {
        Processes.ForEach(other => other.WorkerInstalls.Resume(closed: other == process));
        while (process.HasTasks)
            StepWorkers();
        Engine.Remove(process.Space);
        Processes.Remove(process);
    }

    public void Step()
    {
        _nowNs += 50_000;
        if (Engine.Slots.Free < SegmentPages / 4 && _random.Next(10) == 0)
            Engine.Slots.Add(Silos.Allocate(SegmentPages), SegmentPages);
        Processes.ForEach(static process => process.HashBatch());
        StepWorkers();
        Engine.Evictor.Finish(_nowNs);
        long local = 0;
        foreach (SimulatedJobProcess process in Processes)
        {
            if (_random.Next(4) > 0)
                process.Report(_nowNs);
            if (_random.Next(2) > 0)
                process.Move(_random);
            local += process.Space.Table.Local;
        }
        StepWorkers();
        Engine.Room.Set(local, CachePages - local);
        Engine.Step(_nowNs);
    }

    public void RunUntil(Func<bool> done, string what)
    {
        for (int steps = 0; !done(); steps++, Step())
            if (steps > StepsMax)
                throw new SimulationException($"timed out waiting for {what}");
    }

    /// <summary>Runs until nothing is under way.</summary>
    public void Settle()
    {
        Engine.Check();
        Step();
        RunUntil(
            () =>
                Engine is { Core: { Reader.Count: 0, Writer.IsIdle: true, Evictor.Moving: 0 }, IsFreeingSlots: false }
                && (!Engine.Evictor.IsDue || Engine.Room.Local == 0)
                && !Processes.Exists(static process => process.IsChanging),
            "the engine to become idle"
        );
    }

    /// <summary>One thread touches pages of the mapping in turn. Returns how many were fetched meanwhile.</summary>
    public long Touch(SimulatedJobProcess process, IEnumerable<int> pages, bool stores = false)
    {
        long before = Engine.Core.Counts.Fetched;
        foreach (int page in pages)
            RunUntil(() => process.TryTouch(SimulatedJobProcess.First + page, stores ? NewValue() : null), "a fault");
        return Engine.Core.Counts.Fetched - before;
    }

    public ulong NewValue() => (ulong)_random.NextInt64();

    public void Dispose() => Engine.Dispose();

    // In any order, and some not at all.
    private void StepWorkers()
    {
        ReadOnlySpan<Worker> workers = Engine.Workers.All;
        for (int left = workers.IsEmpty ? 0 : _random.Next(workers.Length + 1); left > 0; left--)
            workers[_random.Next(workers.Length)].Step(_nowNs, out _);
    }
}

/// <summary>The defects that prove the checker.</summary>
public enum JobDefect
{
    None,
    ShortHash,
    IgnoredRewrite,
    UnreportedRemap,
    OpenGate,
}
