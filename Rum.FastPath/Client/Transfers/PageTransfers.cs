using System.Collections.Concurrent;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Client;

/// <summary>
/// A page client with tasks, for managed code that must not take page faults. A caller that finds it idle polls it
/// briefly itself, which saves two thread switches. Concurrent callers share one work item that does so, and that runs
/// their continuations. Its own thread waits for what takes longer. Any thread. Each caller awaits its job, which
/// bounds the queues.
/// </summary>
internal sealed unsafe class PageTransfers : IDisposable, IThreadPoolWorkItem
{
    private const int Slots = 256,
        LandingPages = 64,
        SinglesMin = 16;
    private const long CallerPollsNs = 60_000,
        WaitNsMax = 5_000_000;

    private readonly Func<ClientRoutes?> _newRoutes;
    private readonly PageClient _client;
    private readonly NativeRegion _images = new((long)(Slots + LandingPages) * Layout.PageSize);
    private readonly WakeEvent _wake = new();
    private readonly ConcurrentQueue<Job> _arrived = new();

    // Continuations run inline, so jobs get their results from here, outside the locks and never on the thread.
    private readonly ConcurrentQueue<Job> _ended = new();
    private readonly Thread _thread;

    // Its holder owns the client and the fields below. The thread keeps it while any job runs.
    private readonly Lock _owner = new();
    private readonly List<Job> _running = [];
    private readonly (Job? Job, int Index)[] _slots = new (Job?, int)[Slots];
    private readonly Stack<int> _free = new(Enumerable.Range(0, Slots));
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private volatile bool _disposed;
    private bool _woken,
        _scheduled;

    // How many jobs in a row had one page. A hint, so races are harmless.
    private int _singles = SinglesMin;

    /// <param name="newRoutes">Called before each poll; null while the routes are unchanged.</param>
    /// <param name="viewIsStale">Asks for a newer view. Must be quick.</param>
    /// <param name="session">The one session that it serves; null for those of a silo.</param>
    public PageTransfers(Func<ClientRoutes?> newRoutes, Action viewIsStale, SessionId? session = null)
    {
        _newRoutes = newRoutes;
        _client = new PageClient(
            new()
            {
                ViewIsStale = viewIsStale,
                Requests = Slots,
                DirectReads = false,
            }
        )
        {
            // To a silo's key, the number only selects a share of the credits.
            Session = session ?? new SessionId((ulong)Random.Shared.NextInt64(1, 1L << KeyOwner.Shift)),
        };
        for (int i = 0; i < LandingPages; i++)
            _client.Lend(ImageOf(Slots + i));
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-transfers" };
        _thread.UnsafeStart();
    }

    /// <summary>A job without progress for so long ends as TimedOut. The default is longer than a failover.</summary>
    public long PatienceNs { get; init; } = 8_000_000_000;

    /// <summary>One job takes no more than an equal share of the requests among so many.</summary>
    public int Shares { get; init; } = 4;

    /// <inheritdoc cref="PageClient.SetRoutes"/>
    public void SetRoutes(ClientRoutes routes) => _client.SetRoutes(routes);

    /// <summary>Transfers pages in any order. After a failure, any of the writes may still be applied.</summary>
    public Task<PageStatus> RunAsync(in SegmentHandle segment, List<PageTransfer> transfers) =>
        Start(new Job(segment, transfers, 0));

    /// <inheritdoc cref="IPageChannel.TryTakeOver"/>
    public Task<PageStatus> TakeOverAsync(in SegmentHandle segment, long pages) => Start(new Job(segment, null, pages));

    /// <summary>Running and later jobs end as SessionExpired.</summary>
    public void Dispose()
    {
        lock (_arrived)
        {
            if (_disposed)
                return;
            _disposed = true;
        }
        _wake.Set();
        _thread.Join();
        lock (_owner)
        {
            foreach (Job job in _running.Concat(_arrived))
            {
                job.Status = PageStatus.SessionExpired;
                _ended.Enqueue(job);
            }
            Schedule();
            _client.Dispose();
            _images.Dispose();
        }
        lock (_arrived)
            _wake.Dispose();
    }

    void IThreadPoolWorkItem.Execute()
    {
        Interlocked.Exchange(ref _scheduled, false);
        if (!_arrived.IsEmpty)
            PollBriefly();
        while (_ended.TryDequeue(out Job? job))
            job.TrySetResult(job.Status);
    }

    private Task<PageStatus> Start(Job job)
    {
        lock (_arrived)
        {
            if (_disposed)
                return Task.FromResult(PageStatus.SessionExpired);
            _arrived.Enqueue(job);
        }
        // Several pages suggest concurrent callers, whose jobs are sent together.
        _singles = job.Transfers?.Count == 1 ? Math.Min(_singles + 1, SinglesMin) : 0;
        if (_singles == SinglesMin)
        {
            PollBriefly();
            if (_ended.TryDequeue(out Job? ended) && ended == job)
                job.TrySetResult(job.Status);
            else if (ended is not null)
                _ended.Enqueue(ended);
            if (_ended.IsEmpty)
                return job.Task;
        }
        Schedule();
        return job.Task;
    }

    private void Schedule()
    {
        if (!Interlocked.Exchange(ref _scheduled, true))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void PollBriefly()
    {
        if (TryFinish() || Interlocked.Exchange(ref _woken, true))
            return;
        lock (_arrived)
        {
            if (!_disposed)
                _wake.Set();
        }
    }

    // False: some job is left for the thread.
    private bool TryFinish()
    {
        if (!_owner.TryEnter())
            return false;
        try
        {
            for (long end = MonotonicClock.NowNs + CallerPollsNs; !_disposed; _ = Scheduling.sched_yield())
            {
                Step();
                if (_running.Count == 0 || MonotonicClock.NowNs >= end)
                    break;
            }
            return _running.Count == 0;
        }
        finally
        {
            _owner.Exit();
        }
    }

    private void Run()
    {
        while (!_disposed)
        {
            Polling.WaitReadable([_wake.Descriptor], -1);
            ClearWake();
            lock (_owner)
            {
                while (!_disposed && (_running.Count > 0 || !_arrived.IsEmpty))
                {
                    bool progressed = Step();
                    if (!_ended.IsEmpty)
                        Schedule();
                    if (!progressed && _running.Count > 0)
                        Wait();
                }
            }
        }
    }

    private void Wait()
    {
        Span<int> descriptors = stackalloc int[8];
        descriptors[0] = _wake.Descriptor;
        int count = 1 + _client.WaitDescriptors(descriptors[1..]);
        long waitNs = Math.Clamp(_client.NextDeadlineNs - MonotonicClock.NowNs, 50_000, WaitNsMax);
        bool woken = false;
        if (_client.PrepareWait())
            Polling.WaitReadable(descriptors[..Math.Max(1, count)], waitNs, out woken);
        _client.FinishWait();
        if (woken)
            ClearWake();
    }

    // The thread looks at the queue after this, so it sees the jobs of callers that found the flag set.
    private void ClearWake()
    {
        _wake.Clear();
        Interlocked.Exchange(ref _woken, false);
    }

    // True if a request has completed.
    private bool Step()
    {
        if (_newRoutes() is { } routes)
            _client.SetRoutes(routes);
        long now = MonotonicClock.NowNs;
        while (_arrived.TryDequeue(out Job? job))
        {
            job.ProgressNs = now;
            _running.Add(job);
        }
        // The smallest jobs are usually the newest, and must not wait behind a long one.
        for (int i = _running.Count - 1; i >= 0; i--)
            Issue(_running[i], now);
        int count = _client.Poll(now, _completions);
        foreach (ref readonly PageCompletion completion in _completions.AsSpan(0, count))
            Complete(completion, now);
        int kept = 0;
        for (int i = 0; i < _running.Count; i++)
        {
            if (_running[i].HasEnded)
                _ended.Enqueue(_running[i]);
            else
                _running[kept++] = _running[i];
        }
        _running.RemoveRange(kept, _running.Count - kept);
        return count > 0;
    }

    private void Issue(Job job, long now)
    {
        if (job.Status == PageStatus.Ok && now - job.ProgressNs > PatienceNs)
        {
            job.Status = PageStatus.TimedOut;
            for (int slot = 0; slot < Slots; slot++)
            {
                if (_slots[slot].Job != job)
                    continue;
                _client.Cancel((ulong)slot);
                // A cancelled takeover reports no completion.
                if (job.Transfers is null)
                    Release(slot);
            }
        }
        while (
            job is { Status: PageStatus.Ok, IsIssued: false }
            && job.Outstanding < Slots / Shares
            && _free.TryPeek(out int slot)
        )
        {
            if (!TryIssue(job, slot))
                return;
            _slots[_free.Pop()] = (job, job.Issued++);
            job.Outstanding++;
        }
    }

    private bool TryIssue(Job job, int slot)
    {
        if (job.Transfers?[job.Issued] is not { } transfer)
            return _client.TryTakeOver(job.Segment, job.Pages, (ulong)slot);
        SegmentHandle segment = transfer.Segment ?? job.Segment;
        if (transfer.Loses)
            return _client.TryLose(segment, transfer.Page / Layout.PagesPerExtent, (ulong)slot);
        if (transfer.Trims > 0)
            return _client.TryTrim(segment, transfer.Page, transfer.Trims, (ulong)slot);
        if (!transfer.Writes)
            return _client.TryRead(segment, transfer.Page, 1, (ulong)slot, ImageOf(slot));
        var image = new Span<byte>(ImageOf(slot), Layout.PageSize);
        transfer.Data.Span.CopyTo(image);
        image[transfer.Data.Length..].Clear();
        return _client.TryWrite(segment, transfer.Page, ImageOf(slot), (ulong)slot);
    }

    private void Complete(in PageCompletion completion, long now)
    {
        if (_slots[completion.Cookie] is ({ } job, int index))
        {
            job.ProgressNs = now;
            if (completion.Status is not (PageStatus.Ok or PageStatus.Zero))
                job.Status = job.Status == PageStatus.Ok ? completion.Status : job.Status;
            else if (job.Transfers?[index] is { Writes: false, Data: var into })
                CopyOut(completion, into.Span);
            Release((int)completion.Cookie);
        }
        if (completion.Lent)
            _client.Lend(completion.Image);
    }

    private static void CopyOut(in PageCompletion completion, Span<byte> into)
    {
        if (completion.Status == PageStatus.Zero)
            into.Clear();
        else
            new ReadOnlySpan<byte>(completion.Image, into.Length).CopyTo(into);
    }

    private void Release(int slot)
    {
        _slots[slot].Job!.Outstanding--;
        _slots[slot] = default;
        _free.Push(slot);
    }

    private byte* ImageOf(int slot) => _images.Start + ((long)slot * Layout.PageSize);

    // Without transfers it is a takeover of so many pages.
    private sealed class Job(SegmentHandle segment, List<PageTransfer>? transfers, long pages)
        : TaskCompletionSource<PageStatus>
    {
        public SegmentHandle Segment => segment;
        public List<PageTransfer>? Transfers => transfers;
        public long Pages => pages;
        public int Issued { get; set; }
        public int Outstanding { get; set; }
        public long ProgressNs { get; set; }
        public PageStatus Status { get; set; }
        public bool IsIssued => Issued == (transfers?.Count ?? 1);

        public bool HasEnded => Outstanding == 0 && (IsIssued || Status != PageStatus.Ok);
    }
}
