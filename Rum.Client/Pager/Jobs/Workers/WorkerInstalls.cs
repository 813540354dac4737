using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>What a worker does to a process. Any thread.</summary>
internal unsafe interface IInstallTarget
{
    /// <summary>Like <see cref="IProcessMemory.Install"/>, but wakes nobody. The node is -1 for any.</summary>
    int InstallQuietly(long page, byte* images, int count, int node);

    void Wake(long page, int count);
}

/// <summary>
/// The runs of pages that workers install in one process. The kernel refuses an install after a change of the mappings
/// only until the pager has read that change. So the pager reads messages only while no worker is inside a gate, and
/// leaves it closed if it has read a change.
/// </summary>
internal sealed unsafe class WorkerInstalls(WorkerPool workers, IInstallTarget target)
{
    // The gate's lower bits count the workers inside.
    private const int Paused = 1 << 16,
        Awaited = 1 << 17,
        Closed = 1 << 18;

    // A fault waits for so many pages at most.
    private const int PiecePages = 32;

    private const int RunsMax = 4 * WorkerCount.Max;

    private readonly InstallTask?[] _runs = new InstallTask?[RunsMax];
    private ulong _begun;
    private int _gate;

    internal bool IsEmpty => _begun == 0;

    internal bool HasWorkers => workers.Active > 0;

    /// <summary>Whether a worker may still use the process's descriptor.</summary>
    internal bool IsPending => Array.Exists(_runs, static run => run is { IsPending: true });

    /// <summary>As <see cref="IProcessMemory.TryBeginInstall"/>. The table must be up to date.</summary>
    internal bool TryBegin(long page, byte* images, int count, int ticket, int node)
    {
        int index = (int)ulong.TrailingZeroCount(~_begun);
        if (count < WorkerPool.PagesMin || index == RunsMax || !HasWorkers)
            return false;
        if (IsEmpty)
            _gate = 0;
        InstallTask run = _runs[index] ??= new(this);
        (run.Page, run.Count, run.Ticket, run.Node, run.Installed) = (page, count, ticket, node, 0);
        run.Images = images == null ? IProcessMemory.Zeros : images;
        if (!workers.TryBegin(run))
            return false;
        _begun |= 1UL << index;
        return true;
    }

    /// <summary>Reports the runs that are done. Returns whether there were any.</summary>
    internal bool Finish(PageReader reader)
    {
        ulong before = _begun;
        foreach (int index in new PageSet(0, before))
        {
            if (_runs[index] is not { IsPending: false } run)
                continue;
            _begun &= ~(1UL << index);
            reader.EndInstall(run.Ticket, run.Installed);
        }
        return _begun != before;
    }

    /// <summary>Lets no worker enter until <see cref="Resume"/>. False: one is inside, and wakes the pager.</summary>
    internal bool TryPause() => IsEmpty || (Interlocked.Or(ref _gate, Paused) & (Paused - 1)) == 0;

    /// <param name="closed">The runs that were begun install no more pages.</param>
    internal void Resume(bool closed)
    {
        if (IsEmpty)
            return;
        if (closed)
            Interlocked.Or(ref _gate, Closed);
        if ((Interlocked.And(ref _gate, ~(Paused | Awaited)) & Awaited) == 0)
            return;
        foreach (Worker worker in workers.All)
            if (worker.Tasks > 0)
                worker.Wake();
    }

    private bool TryInstall(InstallTask run)
    {
        while (run.Installed < run.Count && Volatile.Read(ref _gate) is var gate && (gate & Closed) == 0)
        {
            bool isPaused = (gate & Paused) != 0;
            if (Interlocked.CompareExchange(ref _gate, isPaused ? gate | Awaited : gate + 1, gate) != gate)
                continue;
            if (isPaused)
                return false;
            byte* images = run.Images + (run.Installed << Layout.PageShift);
            int count = Math.Min(run.Count - run.Installed, PiecePages),
                installed = target.InstallQuietly(run.Page + run.Installed, images, count, run.Node);
            Interlocked.Decrement(ref _gate);
            run.Installed += Math.Max(installed, 0);
            if (installed < count)
                break;
        }
        // Outside the gate, because a thread that wakes may take this CPU.
        if (run.Installed > 0)
            target.Wake(run.Page, run.Installed);
        return true;
    }

    private sealed class InstallTask(WorkerInstalls owner) : WorkerTask
    {
        internal long Page;
        internal byte* Images;
        internal int Count,
            Ticket,
            Node,
            Installed;

        private protected override bool TryFinish() => owner.TryInstall(this);
    }
}
