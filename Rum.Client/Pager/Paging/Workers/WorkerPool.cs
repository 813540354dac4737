using System.Runtime.InteropServices;

namespace Rum.Pager.Paging;

/// <summary>Hands work to a pager's workers. Its thread owns it, and does whatever they do not take.</summary>
internal sealed class WorkerPool
{
    /// <summary>Fewer pages do not pay for waking a worker.</summary>
    internal const int PagesMin = 16;

    /// <summary>One wake-up serves up to so many tasks, or blocks of transfers.</summary>
    internal const int TogetherMax = 4;

    private readonly List<Worker> _all = new(WorkerCount.Max);

    // A bit for each worker that has new work.
    private ulong _toWake;
    private int _taskTurn,
        _transferTurn,
        _pagesInTurn;

    internal ReadOnlySpan<Worker> All => CollectionsMarshal.AsSpan(_all);

    /// <summary>Any thread.</summary>
    internal int Count => _all.Count;

    /// <summary>How many may get new work.</summary>
    internal int Wanted { get; set; }

    internal int Active => Math.Min(Wanted, _all.Count);

    /// <summary>Where the next transfer would go.</summary>
    internal WorkerTransfers? NextTransfers => Active == 0 ? null : _all[_transferTurn % Active].Transfers;

    /// <summary>Whether a worker is about to be woken for transfers, so that it takes a short one at no cost.</summary>
    internal bool HasUnsubmittedTransfers { get; private set; }

    internal void Add(Worker worker) => _all.Add(worker);

    internal bool TryBegin(WorkerTask task)
    {
        if (Active == 0)
            return false;
        foreach (int index in new PageSet(0, _toWake))
            if (index < Active && _all[index].Tasks < TogetherMax)
                return _all[index].TryAdd(task);
        _taskTurn = (_taskTurn + 1) % Active;
        _toWake |= 1UL << _taskTurn;
        return _all[_taskTurn].TryAdd(task);
    }

    /// <summary>A worker gets at least a block's worth of pages in a row, so that it sends them together.</summary>
    internal bool TryBegin(in Transfer transfer)
    {
        if (Active == 0)
            return false;
        if ((_pagesInTurn += transfer.Count) > (HasUnsubmittedTransfers ? TogetherMax : 1) * PageBlock.Pages)
            (_transferTurn, _pagesInTurn) = ((_transferTurn + 1) % Active, transfer.Count);
        if (!NextTransfers!.TryAdd(transfer))
            return false;
        _toWake |= 1UL << (_transferTurn % Active);
        return HasUnsubmittedTransfers = true;
    }

    /// <summary>Wakes each worker once for all its work since the last call.</summary>
    internal void Submit()
    {
        foreach (int index in new PageSet(0, _toWake))
            _all[index].Wake();
        (_toWake, HasUnsubmittedTransfers) = (0, false);
    }
}
