using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// The processes of a job as they join, grow, fork and exit. The job runs unwatched, at the kernel's speed, until its
/// mappings would no longer fit; from then on all its processes are watched.
/// </summary>
internal sealed unsafe class JobMembers
{
    private const int EventBatch = 32,
        StrangersMax = 64;
    private const ulong OtherEvent = ulong.MaxValue,
        FaultsBit = 1UL << 32;

    // A process is searched for new mappings when this many more of its pages are unaccounted for.
    private const long SearchAfterPages = 1024;

    private readonly Dictionary<int, Link> _links = [];
    private readonly NodePolicy? _nodes = NodePolicy.Open();
    private readonly List<JobProcess> _processes;
    private readonly int _listener;
    private readonly JobEngine _engine;
    private readonly JobBudget _budget;
    private readonly RoomWait _roomWait;
    private readonly RoomClaims _claims;
    private readonly MappingAdopter _adopter;
    private readonly JobReports _reports;
    private readonly SummaryReports _summary;
    private bool _watched;
    private bool _looks;

    internal JobMembers(
        int listener,
        List<JobProcess> processes,
        JobEngine engine,
        JobBudget budget,
        RoomWait roomWait,
        MappingAdopter adopter,
        JobReports reports,
        SummaryReports summary
    )
    {
        (_listener, _processes, _engine, _budget, _summary) = (listener, processes, engine, budget, summary);
        (_roomWait, _claims, _adopter, _reports) = (roomWait, new(engine, budget, roomWait), adopter, reports);
        if (Descriptor < 0)
            throw new CallException(RumError.BadConfiguration, "the limit on open files is too low (ulimit -n)");
        PagerNative.Fcntl(listener, PagerNative.SetFileFlags, PagerNative.OpenNonBlocking);
        Listen(listener, OtherEvent);
    }

    /// <summary>Becomes readable when <see cref="Poll"/> has work.</summary>
    internal int Descriptor { get; } = Polling.epoll_create1(Polling.EPOLL_CLOEXEC);

    /// <summary>Whether any process of the job is connected, or is being forked.</summary>
    internal bool Any => _processes.Count > 0 || _links.Values.Any(static link => !link.IsStranger);

    /// <summary>The process whose exit ends the job, and which waits for the session to close.</summary>
    internal JobSocket? Ending { get; private set; }

    /// <summary>Whether pages may have to be evicted.</summary>
    internal bool IsWatched => _watched;

    /// <summary>Whether no request and no message is known to wait.</summary>
    internal bool IsIdle => !_looks && !_processes.Exists(static process => process.Messages.IsReadable);

    /// <summary>Whether a mover has finished a batch, or waits for an answer.</summary>
    internal bool HasFinished =>
        _engine.Evictor.HasFinished || _processes.Exists(static process => process.AsksForPins);

    /// <inheritdoc cref="ControlArea.Submit"/>
    internal void Submit()
    {
        _processes.ForEach(static process => process.Control.Submit());
        _engine.Workers.Submit();
    }

    /// <summary>Before the pager sleeps: has the movers report. False: one has finished something already.</summary>
    internal bool PrepareWait()
    {
        foreach (JobProcess process in _processes)
            if (process.Space.IsMoving)
                process.Control.AskForReport();
        return !HasFinished;
    }

    /// <summary>Makes <see cref="Descriptor"/> readable at each write to an eventfd.</summary>
    internal void WakeOn(int file) => Listen(file, (ulong)file);

    /// <summary>Takes connections and messages, and notes whose userfaultfd is readable.</summary>
    internal bool Poll(int waitMs)
    {
        epoll_event* events = stackalloc epoll_event[EventBatch];
        int count = Polling.epoll_wait(Descriptor, events, EventBatch, waitMs);
        for (int i = 0; i < count; i++)
        {
            ulong data = events[i].data;
            if (data == OtherEvent)
                Accept();
            else if (!_links.TryGetValue((int)data, out Link? link))
                continue;
            else if ((data & FaultsBit) == 0)
                Receive(link, MonotonicClock.NowNs);
            else
                link.Process?.Messages.IsReadable = true;
        }
        return count > 0;
    }

    /// <summary>Does what processes wait for, as far as no batch of theirs is under way.</summary>
    internal void Serve(long nowNs)
    {
        _claims.Answer(nowNs);
        if (!_looks)
            return;
        _looks = false;
        bool wasWatched = _watched;
        foreach (Link link in _links.Values)
        {
            if (link.Parent is { Space.IsGone: false } parent && link.Inheritance is null)
                _looks |= !TryPrepareFork(link, parent, nowNs);
            else if (link.Process is { } process)
                _looks |= !TryServe(process, nowNs);
        }
        // The processes before the one that asked are not watched yet.
        if (_watched != wasWatched)
            Serve(nowNs);
    }

    /// <summary>Looks for memory pressure from outside the job, and for mappings that nobody has reported.</summary>
    internal void Check()
    {
        if (!_watched && _budget.Unpromised() < 0)
            _watched = _looks = true;
        foreach (JobProcess process in _processes)
        {
            process.Check();
            if (!process.IsWatched || process.Space.IsForking)
                continue;
            long unpaged = process.AnonymousPages - process.Table.Local;
            if (unpaged > process.UnpagedPages + Math.Max(SearchAfterPages, process.UnpagedPages / 8))
                _looks = process.NeedsSearch = true;
            else
                process.UnpagedPages = Math.Min(process.UnpagedPages, Math.Max(unpaged, 0));
        }
    }

    private bool TryServe(JobProcess process, long nowNs)
    {
        ControlArea control = process.Control;
        RequestKind request = control.Request;
        if (request == RequestKind.Grow && !_watched)
        {
            _budget.Measure(nowNs);
            _looks = _watched = !_budget.TryAllow(process, Math.Max(control.GrowthBytes, 0) >> Layout.PageShift);
            control.GrowthBytes = process.Allowance << Layout.PageShift;
        }
        else if (request == RequestKind.Forked && process.Space.IsForking)
            (process.Space.IsForking, process.UnprotectedFrom) = (false, 0);
        else if (request == RequestKind.Remapped)
            process.SettleMoves();
        else if (request == RequestKind.Cold)
            process.Cold.Add(control.Range);
        else if (request is RequestKind.Peak or RequestKind.Statistics)
        {
            _budget.MeasureAll(nowNs);
            _budget.Peaks.AddProcess(process.Status.PeakAnonymousPages);
            if (request == RequestKind.Statistics)
                _summary.End(process);
        }
        if (process.UnprotectedFrom is not null && process.TryDrain())
            _adopter.ProtectShared(process);
        if (process.UnprotectedFrom is not null)
            return false;
        if (_watched && !process.IsWatched && !process.Space.IsForking)
        {
            _adopter.Search(process);
            _budget.Measure(nowNs);
        }
        if (process.NeedsSearch && !process.Space.IsForking && process.TryDrain())
            _adopter.Search(process);
        while (process.IsWatched && process.Cold.TryTake(out (long First, long End) cold))
            _engine.Core.Policy.Unwanted(process.Table, cold.First, cold.End);
        if (request is not (RequestKind.None or RequestKind.Watch or RequestKind.Stop))
            control.Answer();
        return !_looks && !process.NeedsSearch;
    }

    private bool TryPrepareFork(Link link, JobProcess parent, long nowNs)
    {
        if (parent.IsWatched && !(link.Wait ??= new(_budget, parent, nowNs)).IsOver(_roomWait, nowNs))
            return false;
        if (!parent.TryDrain() || !parent.Markers.TryDropDiscarded())
            return false;
        link.Inheritance = new(_engine.Add(parent.Space), parent.IsWatched);
        link.Socket.Reply();
        return true;
    }

    private void Accept()
    {
        while (JobSocket.Accept(_listener) is { } socket)
        {
            // Another user's connection counts only as the child of a process that has changed its user.
            if (!socket.IsSameUser && _links.Values.Count(static link => link.IsStranger) >= StrangersMax)
                Drop(_links.Values.First(static link => link.IsStranger));
            _links[socket.Descriptor] = new Link(socket);
            Listen(socket.Descriptor, (ulong)socket.Descriptor);
        }
    }

    private void Receive(Link link, long nowNs)
    {
        Span<int> files = stackalloc int[(int)JoinFile.Count];
        bool closed;
        while (link.Socket.TryReceive(out JobMessage message, files, out int count, out closed))
        {
            _looks = true;
            string? refusal = message switch
            {
                { Version: not JobMessage.CurrentVersion } => "the versions of librum.so and librum-preload.so differ",
                { Kind: MessageKind.Join } when link is { Process: null, IsStranger: false } => Join(
                    link,
                    (JoinFlags)message.Argument,
                    files,
                    ref count,
                    nowNs
                ),
                { Kind: MessageKind.Fork } when link is { Process: null, Parent: null } => Fork(link, message.Argument),
                { Kind: MessageKind.Room } when !link.IsStranger => Claim(link, message.Argument, nowNs),
                { Kind: MessageKind.Unpaged } => link.IsStranger ? null : _reports.Unpaged.Announce(message.Argument),
                { Kind: MessageKind.End } when !link.IsStranger => End(link, message.Argument),
                { Kind: MessageKind.Look or MessageKind.Room } => null,
                _ => "the pager belongs to another user",
            };
            foreach (int file in files[..count])
                PagerNative.Close(file);
            if (
                refusal is not null
                || (message.Kind, link.IsStranger)
                    is
                        (MessageKind.Join or MessageKind.Unpaged, _)
                        or
                        (MessageKind.Room, true)
            )
                link.Socket.Reply(refusal);
        }
        if (closed)
            Drop(link);
    }

    private string? Claim(Link link, ulong bytes, long nowNs)
    {
        _claims.Add(link.Socket, bytes, nowNs);
        _watched = _watched || _budget.Unpromised() < 0;
        return null;
    }

    private string? End(Link link, ulong secret)
    {
        bool isLast = _links.Values.All(it => it == link || it.IsStranger || it.Process?.Control.Secret == secret);
        if (!isLast && !link.Socket.IsInit)
            return "other processes of the job are running";
        Ending = link.Socket;
        return null;
    }

    private string? Fork(Link link, ulong secret)
    {
        foreach (JobProcess process in _processes)
            if (process.Control.Secret == secret)
                link.Parent = process;
        return link.Parent is null ? "the parent is not a process of this job" : null;
    }

    // The count becomes 0 where the descriptors were taken over.
    private string? Join(Link link, JoinFlags flags, Span<int> files, ref int count, long nowNs)
    {
        if (count < (int)JoinFile.Stderr || ControlArea.Map(files[(int)JoinFile.Control]) is not { } control)
            return "the pager has too many open files (ulimit -n), or no address space left (ulimit -v)";
        (JobProcess? parent, Inheritance? inherited) = (link.Parent, link.Inheritance);
        AddressSpace space = inherited?.Space ?? _engine.Add();
        var process = new JobProcess(files[..count], control, flags, space, _engine, _reports.Stderr, _nodes)
        {
            Allowance = parent?.Allowance ?? 0,
        };
        (count, link.Process, link.Parent, link.Inheritance) = (0, process, null, null);
        _processes.Add(process);
        _reports.Add(process);
        _summary.Add(process);
        _budget.Inherited(process.Table.Local);
        Listen(process.Faults.Descriptor, (uint)link.Socket.Descriptor | FaultsBit);
        if (inherited is { IsWatched: true })
            return _adopter.TryInherit(process) ? null : "its mappings cannot be registered (vm.max_map_count)";
        _budget.Follow(process);
        _budget.Measure(nowNs);
        _watched |= flags.HasFlag(JoinFlags.MarkedOnly) || _budget.Unpromised() < 0;
        if (_watched)
            _adopter.Search(process);
        return null;
    }

    private void Drop(Link link)
    {
        _links.Remove(link.Socket.Descriptor);
        Ending = Ending == link.Socket ? null : Ending;
        _claims.Remove(link.Socket);
        link.Wait?.Dispose();
        if (link.Inheritance is { } unclaimed)
            _engine.Remove(unclaimed.Space);
        if (link.Process is { } process)
        {
            AwaitTasks(process);
            _summary.Remove(process);
            _reports.Remove(process);
            _processes.Remove(process);
            _engine.Remove(process.Space);
            _ = Polling.epoll_ctl(Descriptor, Polling.EPOLL_CTL_DEL, process.Faults.Descriptor, null);
            process.Dispose();
        }
        link.Socket.Dispose();
    }

    // They may be queued behind a task that waits at another process's gate.
    private void AwaitTasks(JobProcess process)
    {
        foreach (JobProcess other in _processes)
            other.WorkerInstalls.Resume(closed: other == process);
        _engine.Workers.Submit();
        while (process.HasTasks)
            Thread.Sleep(1);
    }

    private void Listen(int file, ulong data)
    {
        epoll_event wanted = new() { events = Polling.EPOLLIN | Polling.EPOLLET, data = data };
        Invariant.Check(Polling.epoll_ctl(Descriptor, Polling.EPOLL_CTL_ADD, file, &wanted) == 0);
    }

    /// <summary>A parent's table at the moment of a fork.</summary>
    private sealed record Inheritance(AddressSpace Space, bool IsWatched);

    /// <summary>A connection: that of a process, or one that a parent has made for its child.</summary>
    private sealed class Link(JobSocket socket)
    {
        internal JobSocket Socket => socket;

        internal JobProcess? Process { get; set; }

        internal JobProcess? Parent { get; set; }

        internal ForkWait? Wait { get; set; }

        internal Inheritance? Inheritance { get; set; }

        internal bool IsStranger => !socket.IsSameUser && Process is null && Inheritance is null;
    }
}
