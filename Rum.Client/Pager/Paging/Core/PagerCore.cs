using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The pager of the library and of <c>rum run</c>: faults, prefetching, eviction and write-back. It has no thread,
/// makes no system call and allocates nothing, so the simulator runs it too. What differs between its uses is behind
/// <see cref="IProcessMemory"/> with its <see cref="CacheRoom"/> and <see cref="BatchEvictor"/>, and
/// <see cref="Backing"/>.
/// </summary>
internal sealed unsafe class PagerCore : IDisposable
{
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private readonly BlockQueues _queues = new();
    private readonly CacheRoom _room;
    private readonly Backing _backing;
    private readonly FetchLimits _limits;
    private readonly ScanTable _scans;
    private readonly ProbeImages _probes;

    internal PagerCore(CacheRoom room, Backing backing, CoreOptions options)
    {
        (_room, _backing) = (room, backing);
        Policy = new(_queues, room);
        _limits = new(room);
        _scans = new(Policy, room, _limits);
        _probes = new(options.Probes, options.Hash, room);
        Counts = new(options.ClockNs, Policy.Distances);
        Writer = new(backing, room, options);
        Reader = new(Policy, backing, room, _limits, Writer, _probes, Counts, options.GoneTimeoutNs);
        Evictor = options.NewEvictor(new(Policy, room, backing, Writer, _probes, Counts, options));
        Faults = new(room, Policy, _scans, _limits, Reader, Evictor, Counts, options);
    }

    /// <summary>A request of the owner has ended: a trim, a clone or a take-over.</summary>
    internal event Action<PageCompletion>? OtherEnded;

    /// <summary>Writes are about to be sent, which takes long. Other processes can work meanwhile.</summary>
    internal event Action? Sending;

    /// <summary>Null only while there have been no slots.</summary>
    internal IPageChannel? Channel
    {
        get => Reader.Channel;
        set => Reader.Channel = value;
    }

    internal EvictionPolicy Policy { get; }

    internal PagerCounts Counts { get; }

    internal PageWriter Writer { get; }

    internal PageReader Reader { get; }

    internal BatchEvictor Evictor { get; }

    internal FaultHandler Faults { get; }

    /// <summary>Frames that the channel has borrowed.</summary>
    internal int Loans { get; private set; }

    /// <summary>Pages that have become local, and those of them that faulted soon after their eviction.</summary>
    internal (long All, long Soon) Arrivals => (_queues.Now, Policy.Regret.SoonFaults);

    /// <inheritdoc cref="EvictionRegret.IsTight"/>
    internal bool IsTight => Policy.Regret.IsTight;

    /// <summary>Faults and pins that have no page yet. Any thread.</summary>
    internal int Waiting => Faults.Waiting + Reader.Waiting;

    /// <summary>Whether <see cref="Step"/> must be called again even if nothing is reported.</summary>
    internal bool NeedsRetry => Faults.Waiting > 0 || Reader.HasDue || Writer.HasUnsent;

    /// <summary>Whether there is nothing to do until the next fault, apart from taking acknowledgments.</summary>
    internal bool IsIdle =>
        !NeedsRetry && Reader.Count == 0 && Evictor is { Moving: 0, IsDue: false } && !_scans.HasDue;

    /// <summary>An address space whose pages are all <paramref name="blank"/>, or the child of another.</summary>
    internal AddressSpace Add(ILeafIndex leaves, PageEntry blank = default, AddressSpace? parent = null) =>
        new(_backing, _queues, leaves, blank, parent);

    /// <summary>Requests for its pages go on, and keep their frames until they end.</summary>
    internal void Remove(AddressSpace space)
    {
        StopScans(space);
        Evictor.Forget(space);
        space.Dispose();
        Reader.Forget(space);
    }

    /// <inheritdoc cref="ScanTable.Forget"/>
    internal void StopScans(AddressSpace space, long first = long.MinValue, long end = long.MaxValue) =>
        _scans.Forget(space, first, end);

    /// <summary>
    /// Advances everything but the finished batches of other processes, and returns whether anything did.
    /// <paramref name="wantsRoom"/>: the owner has work that may be waiting for room.
    /// </summary>
    internal bool Step(long nowNs, bool wantsRoom = false)
    {
        Writer.FindStalled(nowNs);
        bool advanced = Faults.Resolve(nowNs);
        if (Channel is not { } channel)
            return advanced | Faults.WorkAhead();
        _limits.PathPages = channel.PathPages;
        advanced |= Reader.Advance(nowNs);
        channel.Submit();
        if (Faults.WorkAhead())
        {
            advanced = true;
            channel.Submit();
            // New blocks need no answer, and go to a worker at once.
            Reader.Advance(nowNs);
        }

        if (Evictor is { IsDue: true, IsStuck: false })
        {
            // A page that has arrived does not wait for an eviction.
            if (Reader.Waiting > 0)
                advanced |= Receive(nowNs);
            advanced |= Evictor.TryBegin(wantsRoom || Faults.Waiting > 0, nowNs);
        }

        if (Writer.HasUnsent)
        {
            Sending?.Invoke();
            Writer.Send(channel, Evictor.Moving, nowNs);
            channel.Submit();
        }

        return advanced | Receive(nowNs);
    }

    /// <summary>The part of a step that takes answers and installs their pages.</summary>
    internal bool Receive(long nowNs)
    {
        if (Channel is not { } channel)
            return false;
        Lend(channel);
        int count = channel.Poll(nowNs, _completions);
        foreach (ref PageCompletion completion in _completions.AsSpan(0, count))
        {
            if (completion.Operation is not (PageOperation.Read or PageOperation.Write))
                OtherEnded?.Invoke(completion);
            else if ((completion.Cookie & PageWriter.Cookie) == 0)
                Reader.Complete(ref completion, nowNs);
            else
                Writer.Complete(completion, nowNs);
            if (completion.Lent)
                channel.Lend(completion.Image);
        }

        return Reader.Advance(nowNs) || count > 0;
    }

    /// <summary>Gives the channel the landing buffers that it wants, as far as faults can spare them.</summary>
    internal void Lend(IPageChannel channel)
    {
        for (; Loans < Math.Min(channel.LandingBuffers, _room.LoansMax) && _room.Free > _room.Reserve / 2; Loans++)
            channel.Lend(_room.AddressOf(_room.TakeFrames(1, out _)));
    }

    /// <summary>After all address spaces were removed. The channel must not be polled afterwards.</summary>
    public void Dispose()
    {
        _queues.Dispose();
        _probes.Dispose();
    }
}
