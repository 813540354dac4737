using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>The descriptors of one process of the job, from its joining to its exit or exec.</summary>
internal sealed unsafe class JobProcess : IProcessMemory, IDisposable
{
    private static readonly nint Unreadable = PagerNative.Mmap(
        0,
        Layout.PageSize,
        PagerNative.ProtNone,
        PagerNative.MapPrivate | PagerNative.MapAnonymous,
        -1,
        0
    );

    private readonly int _statm;
    private readonly NodePolicy? _policy;
    private readonly BatchHashes _hashes;
    private int _checksInGate;

    /// <summary>Takes over the descriptors, in the order of <see cref="JoinFile"/>.</summary>
    internal JobProcess(
        ReadOnlySpan<int> files,
        ControlArea control,
        JoinFlags flags,
        AddressSpace space,
        JobEngine engine,
        StderrThread stderr,
        NodePolicy? policy
    )
    {
        (_policy, Nodes) = (policy, policy is null ? null : new(policy.NodeOfThread));
        Faults = Userfaultfd.Adopt(files[(int)JoinFile.Faults]);
        PagerNative.Close(files[(int)JoinFile.Control]);
        PageMap = files[(int)JoinFile.PageMap];
        Smaps = files[(int)JoinFile.Smaps];
        _statm = files[(int)JoinFile.Statm];
        (Control, Flags, Space, space.Memory, space.IsForking) = (control, flags, space, this, false);
        // The link reads /proc/PID/task/TID/statm.
        string[] path = (new FileInfo($"/proc/self/fd/{_statm}").LinkTarget ?? "").Split('/');
        Id = path is ["", "proc", var id, ..] ? id : "?";
        Status = new(Id);
        Stderr = new(files.Length > (int)JoinFile.Stderr ? files[(int)JoinFile.Stderr] : -1, Id, stderr);
        if (flags.HasFlag(JoinFlags.NoPageMap))
        {
            PagerNative.Close(PageMap);
            PageMap = ProcFile.Open($"/proc/{Id}/pagemap");
        }
        Markers = new(Faults, PageMap, space.Table, control.CanMark);
        Copies = new(control, Faults, PageMap, Markers);
        WorkerInstalls = new(engine.Workers, new InstallTarget(Faults, Markers));
        _hashes = new(engine.Workers, engine.Hash, this);
        Pins = new(Id, Status.Descriptor, control.CanMove);
        Changes = new(space.Table, Follow, Markers.IsOn ? Markers : null);
        Messages = new(Faults, control, Copies, Changes, Moves);

        void Follow(MappingChange change)
        {
            engine.Follow(space, change);
            Copies.Follow(change);
            Markers.Follow(change);
        }
    }

    internal string Id { get; }

    internal JoinFlags Flags { get; }

    internal Userfaultfd Faults { get; }

    internal ControlArea Control { get; }

    internal AddressSpace Space { get; }

    internal PageTable Table => Space.Table;

    internal ProcessStatus Status { get; }

    internal ProcessStderr Stderr { get; }

    internal int PageMap { get; }

    internal int Smaps { get; }

    /// <summary>Resident anonymous pages as the kernel counts them, paged or not.</summary>
    internal long AnonymousPages => ProcFile.AnonymousPages(_statm);

    /// <summary>Pages that it may map while it is not watched.</summary>
    internal long Allowance { get; set; }

    /// <summary>Whether its mappings are registered.</summary>
    internal bool IsWatched { get; set; }

    /// <summary>Anonymous pages that were not in the table after the last search for mappings.</summary>
    internal long UnpagedPages { get; set; }

    /// <summary>What that search found them to be.</summary>
    internal UnpagedMemory Unpaged { get; } = new();

    /// <summary>Whether it may have mappings that nobody has reported.</summary>
    internal bool NeedsSearch { get; set; }

    /// <summary>After a fork: the page from which its memory is still to be write-protected.</summary>
    internal long? UnprotectedFrom { get; set; }

    internal ColdRanges Cold { get; } = new();

    internal ProcessMessages Messages { get; }

    internal ChangeQueue Changes { get; }

    internal RecentMoves Moves { get; } = new();

    internal CopiedRuns Copies { get; }

    internal RemoteMarkers Markers { get; }

    internal ThreadNodes? Nodes { get; }

    internal PinCheck Pins { get; }

    internal WorkerInstalls WorkerInstalls { get; }

    /// <summary>Whether the mover or a worker has work whose results the page table lacks.</summary>
    internal bool HasPendingWork => Space.IsMoving || !WorkerInstalls.IsEmpty;

    /// <summary>Whether a worker may still use its descriptor or its control area.</summary>
    internal bool HasTasks => WorkerInstalls.IsPending || _hashes.IsPending;

    /// <summary>Whether the mover waits to learn whether it may copy the pages of its batch.</summary>
    internal bool AsksForPins => Space.IsMoving && Control.Batch == BatchState.Protected;

    /// <summary>Whether the table lacks a change that the kernel has reported. Nothing may be installed then.</summary>
    internal bool IsChanging => !Changes.IsEmpty || Copies.HasImages || Markers.HasUnmarked;

    public bool HasMoved => Control.Batch == BatchState.Moved && !_hashes.IsPending;

    public bool HasWorkers => WorkerInstalls.HasWorkers;

    /// <summary>Whether a batch waits because a signal has stopped the process, and with it the mover.</summary>
    internal bool IsStopped { get; private set; }

    /// <summary>Whether the kernel is writing a core dump of it, for which it waits for no remote page.</summary>
    internal bool DumpsIncompleteCore => Table.Used > Table.Local && Status.DumpsCore;

    /// <summary>Whether the mover has spent about ten seconds in the kernel for one batch.</summary>
    internal bool IsMoverStuck => _checksInGate > 100;

    /// <summary>Called ten times a second.</summary>
    internal void Check()
    {
        CheckStopped();
        SettleMoves();
        _checksInGate = Space.IsMoving && Control.IsMoverInGate && !IsStopped ? _checksInGate + 1 : 0;
    }

    internal void HashBatch()
    {
        if (Space.IsMoving && HasMoved)
            _hashes.Begin(Space.BatchPages);
    }

    internal void AnswerPins(long nowNs) =>
        Control.AnswerPins(Pins.MayBePinned(Control.Io, Control.ChecksMoves, nowNs));

    internal void SettleMoves()
    {
        if (Moves.Any && !Faults.HasUnreadChange())
            Moves.Settle();
    }

    /// <summary>Has the table follow the changes that were read, as far as it can. The mover must be idle.</summary>
    internal void FollowChanges()
    {
        Changes.Apply();
        if (!Changes.IsEmpty && !Faults.HasUnreadChange())
            Changes.ApplyAll();
        if (Changes.IsEmpty)
        {
            Markers.MarkUnmarked();
            Copies.Restore(Table);
        }
        if (IsChanging)
            Space.IsDraining = true;
        else
            Control.LeaveGate(closed: false);
    }

    internal void Signal(int signal)
    {
        if (int.TryParse(Id, out int id))
            _ = PagerNative.Kill(id, signal);
    }

    /// <summary>Whether no work is pending. If some is, the process gets no more until that has ended.</summary>
    internal bool TryDrain() => !(Space.IsDraining = HasPendingWork || IsChanging);

    public bool TryBeginInstall(long page, byte* images, int count, int ticket)
    {
        if (count < WorkerPool.PagesMin || !HasWorkers || Space.IsForking || Space.IsDraining || IsChanging)
            return false;
        return (images != null || GuardPages.CountUnguarded(PageMap, page, count) == count)
            && WorkerInstalls.TryBegin(page, images, count, ticket, Nodes?.NodeFor(page) ?? -1);
    }

    public int Install(long page, byte* images, int count)
    {
        int marked = IsChanging ? -PagerNative.Eagain : Markers.CountMarked(page, count);
        return marked < 0 ? marked : Copy(page, images, marked);
    }

    public int FillZeros(long page, int count) =>
        IsChanging ? -PagerNative.Eagain
        : GuardPages.CountUnguarded(PageMap, page, count) is > 0 and var run ? Copy(page, IProcessMemory.Zeros, run)
        : -PagerNative.Eexist;

    // The kernel checks the destination before it reads the source.
    public bool IsOneMapping(long page, long count) =>
        !IsChanging
        && Faults.CopyPages(AddressOf(page), (void*)Unreadable, count << Layout.PageShift)
            is -PagerNative.Efault
                or -PagerNative.Eexist;

    public int Unprotect(long page, int count) => IsChanging ? -PagerNative.Eagain : Markers.Unprotect(page, count);

    public void Wake(long page) => Faults.WakeRange(AddressOf(page), Layout.PageSize);

    public void BeginBatch(ReadOnlySpan<long> pages)
    {
        Control.MarkEvicted();
        Control.BeginBatch(pages, Pins.BeginBatch(Control.Io, MonotonicClock.NowNs));
        _checksInGate = 0;
    }

    public PageOutcome OutcomeOf(int index) => Control.OutcomeOf(index);

    public byte* ImageOf(int index) => Control.ImageOf(index);

    public ulong? HashOf(int index) => _hashes[index];

    public void EndBatch()
    {
        _hashes.EndBatch();
        for (int i = 0; i < Space.BatchPages; i++)
            if (Control.IsUnmarked(i))
                Markers.AddUnmarked(Control.PageOf(i));
        Copies.EndBatch();
        Control.EndBatch();
        if (IsStopped)
            Table.SetEvictable(true);
        IsStopped = false;
    }

    /// <summary>Before Linux 6.6 the process is sent the signal.</summary>
    public void Poison(long page)
    {
        const int sigbus = 7;
        if (IsChanging)
            return;
        long result = Markers.Poison(page);
        if (result == -PagerNative.Einval)
            Signal(sigbus);
    }

    public void Dispose()
    {
        Faults.Dispose();
        Control.Dispose();
        Stderr.Dispose();
        Pins.Dispose();
        PagerNative.Close(PageMap);
        PagerNative.Close(Smaps);
        PagerNative.Close(_statm);
        Status.Dispose();
    }

    private int Copy(long page, byte* images, int count)
    {
        _policy?.Prefer(Nodes!.NodeFor(page));
        long bytes = Faults.CopyPages(AddressOf(page), images, (long)count << Layout.PageShift);
        return (int)(bytes < 0 ? bytes : bytes >> Layout.PageShift);
    }

    private void CheckStopped()
    {
        if (IsStopped || !Space.IsSlow || !Space.IsMoving || HasMoved)
            return;
        IsStopped = Status.IsStopped;
        if (IsStopped)
            Table.SetEvictable(false);
    }

    private static nint AddressOf(long page) => (nint)(page << Layout.PageShift);
}
