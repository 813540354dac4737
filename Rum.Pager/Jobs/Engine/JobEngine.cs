using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Cache;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Pages the address spaces of a job to slots. It has no thread and makes no system call, so the simulator runs it too.
/// Its owner reports faults and changes of mappings, supplies <see cref="Room"/> and <see cref="Slots"/>, and steps it.
/// </summary>
internal sealed unsafe class JobEngine : IDisposable
{
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private readonly List<AddressSpace> _spaces = [];
    private readonly List<nint> _landing = [];
    private readonly BlockQueues _queues = new();
    private readonly ScanTable _scans;

    internal JobEngine(PageHash hash, Func<long> clockNs, PageTraceWriter? trace = null)
    {
        var policy = new EvictionPolicy(_queues, Room);
        _scans = new(policy, Room);
        Counts = new(clockNs);
        Writer = new(Slots);
        Reader = new(Slots, Writer, Room, Counts);
        Sweeper = new(_spaces, Slots, Writer);
        Evictor = new(policy, Room, Slots, Writer, hash, Counts.Pages);
        Faults = new(Room, policy, _scans, Reader, Counts, trace);
    }

    /// <summary>Null only while there have been no slots.</summary>
    internal IPageChannel? Channel { get; set; }

    internal CacheRoom Room { get; } = new();

    internal SlotTable Slots { get; } = new();

    internal JobCounts Counts { get; }

    internal SlotWriter Writer { get; }

    internal SlotReader Reader { get; }

    internal SlotSweeper Sweeper { get; }

    internal BatchEvictor Evictor { get; }

    internal JobFaults Faults { get; }

    /// <summary>Whether <see cref="Step"/> must be called again soon even if nothing is reported.</summary>
    internal bool NeedsRetry => Faults.Waiting > 0 || Reader.HasDue || Writer.HasUnsent;

    /// <summary>Whether there is nothing to do until the next fault, apart from taking acknowledgments.</summary>
    internal bool IsIdle =>
        !NeedsRetry
        && Reader.Count == 0
        && Evictor is { Moving: 0, IsDue: false }
        && !_scans.HasDue
        && !Sweeper.IsSweeping;

    /// <summary>An empty address space, or the child of one that has no batch. Both are then forking.</summary>
    internal AddressSpace Add(AddressSpace? parent = null)
    {
        Invariant.Check(parent is not { IsMoving: true });
        if (parent is not null)
        {
            (parent.IsForking, parent.IsSlow) = (true, false);
            _scans.Forget(parent, 0, long.MaxValue);
        }
        _spaces.Add(new(Slots, _queues, parent));
        return _spaces[^1];
    }

    internal void Remove(AddressSpace space)
    {
        _scans.Forget(space, 0, long.MaxValue);
        Evictor.Forget(space);
        _spaces.Remove(space);
        space.Dispose();
    }

    /// <summary>Follows munmap and MADV_DONTNEED.</summary>
    internal void Discard(AddressSpace space, long first, long end)
    {
        (long local, long used) = (space.Table.Local, space.Table.Used);
        _scans.Forget(space, first, end);
        space.Table.Clear(first, end);
        Room.Give(local - space.Table.Local);
        Counts.Pages.Discards += used - space.Table.Used;
    }

    /// <summary>Follows mremap.</summary>
    internal void Remap(AddressSpace space, long from, long to, long count)
    {
        _scans.Forget(space, from, from + count);
        _scans.Forget(space, to, to + count);
        space.Table.Move(from, to, count);
    }

    /// <summary>
    /// Advances everything but finished batches (<see cref="BatchEvictor.Finish"/>), and returns whether anything did.
    /// Between the two calls the owner can read the messages of a process before it has its next batch.
    /// </summary>
    internal bool Step(long nowNs)
    {
        Faults.ExpectsRoom = Slots.Free > 0 && (Evictor.Expected > 0 || Evictor.IsDue && !Writer.IsIdle);
        bool advanced = Faults.Resolve(nowNs);
        if (Channel is not { } channel)
            return advanced | Faults.WorkAhead(nowNs);
        advanced |= Reader.Advance(channel, nowNs);
        channel.Submit();
        if (Faults.WorkAhead(nowNs))
        {
            advanced = true;
            Reader.Advance(channel, nowNs);
            channel.Submit();
        }
        if (Evictor.IsDue && !Evictor.IsStuck)
            advanced |= Evictor.TryBegin();
        advanced |= Sweeper.Step(nowNs);
        Writer.Send(channel, Evictor.Moving, nowNs);
        channel.Submit();
        return advanced | Receive(nowNs);
    }

    /// <summary>The part of a step that takes answers and installs their pages.</summary>
    internal bool Receive(long nowNs)
    {
        if (Channel is not { } channel)
            return false;
        while (_landing.Count < channel.LandingBuffers)
        {
            _landing.Add((nint)NativeMemory.AlignedAlloc(Layout.PageSize, Layout.PageSize));
            channel.Lend((byte*)_landing[^1]);
        }
        int count = channel.Poll(nowNs, _completions);
        foreach (ref PageCompletion completion in _completions.AsSpan(0, count))
        {
            if ((completion.Cookie & SlotWriter.Cookie) == 0)
                Reader.Complete(completion, nowNs);
            else
                Writer.Complete(completion, nowNs);
            if (completion.Lent)
                channel.Lend(completion.Image);
        }
        return Reader.Advance(channel, nowNs) || count > 0;
    }

    /// <summary>Called now and then: eviction no longer waits for a batch or a fork that is under way.</summary>
    internal void Check()
    {
        Reader.DropHeld();
        foreach (AddressSpace space in _spaces)
            space.IsSlow = space.IsMoving || space.IsForking;
    }

    /// <summary>The channel must not be polled afterwards.</summary>
    public void Dispose()
    {
        _spaces.ForEach(static space => space.Dispose());
        _landing.ForEach(static buffer => NativeMemory.AlignedFree((void*)buffer));
        _queues.Dispose();
        Reader.Dispose();
        Writer.Dispose();
        Slots.Dispose();
    }
}
