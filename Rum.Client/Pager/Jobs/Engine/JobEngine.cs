using Rum.Core;
using Rum.Core.Cache;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// A <see cref="PagerCore"/> for the processes of a job. Its owner reports faults, forks and changes of mappings,
/// supplies <see cref="Room"/> and <see cref="Slots"/>, and steps it.
/// </summary>
internal sealed class JobEngine : IDisposable
{
    // Scans that bring so many pages within two checks are bulk transfers, unless the cache is tight: the megabytes of
    // their buffers then save more time as cache.
    private const int BulkPages = 6144;

    private readonly List<AddressSpace> _spaces = [];
    private readonly RetiredLeaves _retired;

    // Pages brought ahead of scans at the last check, and at the one before it.
    private (long Last, long Before) _scanned;

    internal JobEngine(PageHash hash, Func<long> clockNs, PageTraceWriter? trace = null)
    {
        JobEvictor? evictor = null;
        var options = new CoreOptions
        {
            Hash = hash,
            ClockNs = clockNs,
            Writes = JobRoom.Writes,
            WritesPerSilo = JobRoom.Writes,
            Successors = 1 << 15,
            Probes = 256,
            NewEvictor = parts => evictor = new(parts),
            WindowPages = trace is null ? PageBlock.Pages : 0,
            Trace = trace,
        };
        Room = new(Workers);
        (Core, Hash) = (new(Room, Slots, options), hash);
        Evictor = evictor!;
        _retired = new(Slots);
        Sweeper = new(_spaces, Slots, Core.Writer);
    }

    internal PagerCore Core { get; }

    internal JobEvictor Evictor { get; }

    internal JobRoom Room { get; }

    internal SlotTable Slots { get; } = new();

    internal SlotSweeper Sweeper { get; }

    internal WorkerPool Workers { get; } = new();

    internal PageHash Hash { get; }

    /// <inheritdoc cref="PagerCore.IsIdle"/>
    internal bool IsIdle => Core.IsIdle && !IsFreeingSlots;

    internal bool IsFreeingSlots => Sweeper.IsSweeping || !_retired.IsEmpty;

    /// <summary>Once, when the first slots come.</summary>
    internal void Connect(IPageChannel channel, bool mayHaveWorkers) =>
        Core.Channel = mayHaveWorkers ? new WorkerChannel(channel, Workers) : channel;

    /// <summary>An empty address space, or the child of one that has no batch. Both are then forking.</summary>
    internal AddressSpace Add(AddressSpace? parent = null)
    {
        Invariant.Check(parent is not { IsMoving: true });
        if (parent is not null)
        {
            (parent.IsForking, parent.IsSlow) = (true, false);
            Core.StopScans(parent);
        }

        _spaces.Add(Core.Add(new SparseLeaves(_retired), parent: parent));
        return _spaces[^1];
    }

    internal void Remove(AddressSpace space)
    {
        _spaces.Remove(space);
        Core.Remove(space);
    }

    internal void OnFault(AddressSpace space, long page, bool isProtected, long nowNs)
    {
        if (!Core.Faults.TryAdd(new(space, page, nowNs, isProtected)))
            space.Memory.Wake(page);
    }

    internal void Follow(AddressSpace space, MappingChange change)
    {
        if (change.Kind == ChangeKind.Remap)
            Remap(space, change.First, change.To, change.Count);
        else
            Discard(space, change.First, change.End);
    }

    /// <summary>Follows munmap and MADV_DONTNEED.</summary>
    internal void Discard(AddressSpace space, long first, long end)
    {
        (long local, long used) = (space.Table.Local, space.Table.Used);
        Core.StopScans(space, first, end);
        space.Table.Clear(first, end);
        Room.Left(local - space.Table.Local);
        Core.Counts.Discards += used - space.Table.Used;
    }

    /// <summary>Follows mremap.</summary>
    internal void Remap(AddressSpace space, long from, long to, long count)
    {
        Core.StopScans(space, from, from + count);
        Core.StopScans(space, to, to + count);
        space.Table.Move(from, to, count);
    }

    /// <inheritdoc cref="PagerCore.Step"/>
    internal bool Step(long nowNs)
    {
        Room.IsBulk = Core.Counts.BroughtAhead - _scanned.Before >= BulkPages && !Core.IsTight;
        return Core.Step(nowNs) | Sweeper.Step(nowNs) | _retired.Step();
    }

    /// <summary>Called now and then: eviction no longer waits for a batch or a fork that is under way.</summary>
    internal void Check()
    {
        Core.Reader.DropHeld();
        _scanned = (Core.Counts.BroughtAhead, _scanned.Last);
        foreach (AddressSpace space in _spaces)
            space.IsSlow = space.IsOccupied;
    }

    /// <summary>The channel must not be polled afterwards.</summary>
    public void Dispose()
    {
        _spaces.ForEach(static space => space.Dispose());
        while (_retired.Step()) { }
        Core.Dispose();
        Room.Dispose();
        Slots.Dispose();
    }
}
