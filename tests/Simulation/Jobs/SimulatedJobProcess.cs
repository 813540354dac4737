using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Jobs;
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Jobs;

/// <summary>
/// A process with one mapping, as the kernel and the mover show it to the engine, and the values that it must read.
/// </summary>
internal sealed unsafe class SimulatedJobProcess : IProcessMemory, IInstallTarget
{
    // Not aligned to a block, and with memory on both sides that is not the pager's.
    public const int First = 1001;

    private readonly byte[] _images = GC.AllocateArray<byte>(IProcessMemory.BatchPagesMax * Layout.PageSize, true);
    private readonly PageOutcome[] _outcomes = new PageOutcome[IProcessMemory.BatchPagesMax];
    private readonly HashSet<long> _awaited = [];
    private readonly Queue<long> _faults = [];
    private readonly Random _stops;
    private readonly JobEngine _engine;
    private readonly ulong?[] _memory;
    private readonly ulong[] _expected;
    private readonly BatchHashes _hashes;
    private Action? _change;
    private bool _isChangeRead;
    private bool _hasMoved;
    private long[]? _batch;

    public SimulatedJobProcess(JobEngine engine, Random random, int pages, SimulatedJobProcess? parent = null)
    {
        (_engine, _stops, Space) = (engine, random, engine.Add(parent?.Space));
        _memory = parent is null ? new ulong?[First + pages] : [.. parent._memory];
        _expected = parent is null ? new ulong[First + pages] : [.. parent._expected];
        (Space.Memory, Space.IsForking) = (this, false);
        parent?.Space.IsForking = false;
        (WorkerInstalls, _hashes) = (new(engine.Workers, this), new(engine.Workers, engine.Hash, this));
    }

    public AddressSpace Space { get; }

    /// <summary>Whether a change of the mappings has not been reported yet.</summary>
    public bool IsChanging => _change is not null;

    /// <summary>The value of the page for which it got SIGBUS.</summary>
    public ulong? Poisoned { get; private set; }

    public int Resident => _memory.Count(static value => value is not null);

    public bool HasPendingWork => Space.IsMoving || !WorkerInstalls.IsEmpty;

    public bool HasMoved => _hasMoved && !_hashes.IsPending;

    public bool HasWorkers => WorkerInstalls.HasWorkers;

    public WorkerInstalls WorkerInstalls { get; }

    public bool HasTasks => WorkerInstalls.IsPending || _hashes.IsPending;

    /// <summary>A planted defect: workers go on after the pager has read a change.</summary>
    public bool LeavesGateOpen { get; init; }

    /// <summary>Checks a page, and stores a value if there is one. False: the thread waits.</summary>
    public bool TryTouch(long page, ulong? store = null)
    {
        if (_awaited.Contains(page))
            return false;
        if (_memory[page] is not { } value)
        {
            _awaited.Add(page);
            _faults.Enqueue(page);
            return false;
        }
        if (value != _expected[page])
            throw new SimulationException($"page {page} reads {value} instead of {_expected[page]}");
        _memory[page] = _expected[page] = store ?? value;
        return true;
    }

    /// <summary>Unmaps a range and maps it again.</summary>
    public void Replace(int first, int count)
    {
        Array.Clear(_memory, first, count);
        Array.Clear(_expected, first, count);
        _change = () => _engine.Discard(Space, first, first + count);
    }

    public void Remap(int from, int to, int count, bool reported)
    {
        Array.Copy(_memory, from, _memory, to, count);
        Array.Copy(_expected, from, _expected, to, count);
        Replace(from, count);
        if (reported)
            _change = () => _engine.Remap(Space, from, to, count);
    }

    /// <summary>The pager reads the messages.</summary>
    public void Report(long nowNs)
    {
        WorkerInstalls.Finish(_engine.Core.Reader);
        WorkerInstalls.Resume(closed: IsChanging && !LeavesGateOpen);
        Space.IsDraining = _isChangeRead = IsChanging && HasPendingWork;
        if (Space.IsDraining)
            return;
        while (_faults.TryDequeue(out long page))
            _engine.OnFault(Space, page, false, nowNs);
        _change?.Invoke();
        _change = null;
    }

    /// <summary>The mover runs. Some pages are pinned.</summary>
    public void Move(Random random)
    {
        if (_batch is null)
            return;
        foreach ((int i, long page) in _batch.Index())
        {
            _outcomes[i] =
                IsChanging ? PageOutcome.Busy
                : _memory[page] is null ? PageOutcome.Missing
                : random.Next(1000) == 0 ? PageOutcome.Kept
                : PageOutcome.Moved;
            if (_outcomes[i] == PageOutcome.Moved)
                (*(ulong*)ImageOf(i), _memory[page]) = (_memory[page]!.Value, null);
        }
        (_batch, _hasMoved) = (null, true);
    }

    public bool TryBeginInstall(long page, byte* images, int count, int ticket) =>
        !Space.IsDraining && WorkerInstalls.TryBegin(page, images, count, ticket, node: -1);

    public int Install(long page, byte* images, int count)
    {
        int installed = IsChanging ? -PagerNative.Eagain : Copy(page, images, count);
        Wake(page, installed);
        return installed;
    }

    // The kernel may stop a worker anywhere, for example when it is short of memory.
    public int InstallQuietly(long page, byte* images, int count, int node) =>
        Copy(page, images, _stops.Next(10) == 0 ? _stops.Next(count) + 1 : count);

    // The kernel refuses only until the change has been read.
    private int Copy(long page, byte* images, int count)
    {
        if (IsChanging && !_isChangeRead)
            return -PagerNative.Eagain;
        if (page + count <= First || page >= _memory.Length)
            throw new SimulationException($"page {page} of a neighboring mapping was filled");
        if (page < First || page + count > _memory.Length)
            return -PagerNative.Enoent;
        int done = 0;
        for (; done < count && _memory[page + done] is null; done++)
            _memory[page + done] = *(ulong*)(images + done * Layout.PageSize);
        return done > 0 ? done : -PagerNative.Eexist;
    }

    public bool IsOneMapping(long page, long count) => !IsChanging && page >= First && page + count <= _memory.Length;

    public int Unprotect(long page, int count) => throw new NotSupportedException();

    public void Wake(long page) => _awaited.Remove(page);

    public void Wake(long page, int count)
    {
        for (int i = 0; i < count; i++)
            Wake(page + i);
    }

    public void Poison(long page) => Poisoned = IsChanging ? Poisoned : _expected[page];

    public void BeginBatch(ReadOnlySpan<long> pages) => _batch = pages.ToArray();

    public PageOutcome OutcomeOf(int index) => _outcomes[index];

    public byte* ImageOf(int index) => (byte*)Marshal.UnsafeAddrOfPinnedArrayElement(_images, index * Layout.PageSize);

    public void HashBatch()
    {
        if (HasMoved)
            _hashes.Begin(Space.BatchPages);
    }

    public ulong? HashOf(int index) => _hashes[index];

    public void EndBatch()
    {
        _hasMoved = false;
        _hashes.EndBatch();
    }
}
