using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <content>
/// The mailbox: what other threads ask of the data thread, from any thread; and what that waits for when there is
/// nothing to do.
/// </content>
public sealed unsafe partial class PageServer
{
    private const long WaitNsMin = 1_000_000;

    /// <summary>
    /// Puts a view in force, unless one as new is. When the task ends, no request is judged by an older one any more.
    /// </summary>
    public Task SetViewAsync(ClusterView view)
    {
        var laidOut = new ServerView(view, Incarnation, _options.PeerOf, _options.BypassTo);
        return RunAsync(_ =>
        {
            if (_gate.View != null && _gate.View.Decree >= laidOut.Decree)
                return true;
            // What is held is held for the replicas of the old view.
            _responder.ReleaseHeld();
            _gate.Set(laidOut);
            return true;
        });
    }

    /// <summary>Forgets a freed segment. When the task ends its slots are free again.</summary>
    public Task DropSegmentAsync(SegmentId segment) => DropAsync(pool => pool.DropSegment(segment));

    /// <summary>Drops a range of a segment's pages. When the task ends its slots are free again.</summary>
    public Task DropPagesAsync(SegmentId segment, long firstPage, long count) =>
        DropAsync(pool =>
        {
            pool.DropPages(segment, firstPage, count);
            _learner.Dropped(segment, firstPage, count);
        });

    /// <summary>
    /// Drops a shard that this silo is no replica of any more. Only under a view as new as the drop, else it would
    /// answer zeros. When the task ends its slots are free again.
    /// </summary>
    public Task DropShardAsync(ShardId shard) => DropAsync(pool => pool.DropShard(shard));

    /// <summary>Sets how many pages sparse segments may hold (see <see cref="PagePool.SparsePagesMax"/>).</summary>
    public Task SetSparsePagesMaxAsync(long pages) => RunAsync(pool => pool.SparsePagesMax = pages);

    /// <summary>Sparse pages stored, and whether writes need a larger reservation. Any thread.</summary>
    internal (long Pages, bool WantsMore) SparseUse => (_pool.SparsePagesTaken, _pool.Reservation.WantsMore);

    /// <summary>Sets how many sparse pages the council has reserved.</summary>
    internal Task SetSparseReservationAsync(long pages) =>
        RunAsync(pool =>
        {
            pool.Reservation.Set(pages, pool.SparsePagesTaken);
            return true;
        });

    /// <summary>Sets <see cref="Pool.SparseLimit.RunsLow"/>, before the first reservation.</summary>
    internal void WhenSparseRunsLow(Action action) => _pool.Reservation.RunsLow = action;

    /// <summary>The control plane runs: the next sign of life says so. Any thread.</summary>
    public void CountProgress() => _signs.CountProgress();

    /// <summary>From now on this silo gives signs of life to these peers, and to its own sink. Any thread.</summary>
    public Task StartSignsAsync(SiloId silo, PeerAddress[] peers) =>
        RunAsync(_ =>
        {
            _signs.Start(silo, peers, _clock.NowNs);
            return true;
        });

    /// <summary>No more signs: there is nobody who could miss this silo. Any thread.</summary>
    public Task StopSignsAsync() =>
        RunAsync(_ =>
        {
            _signs.Stop();
            return true;
        });

    /// <summary>The epoch of a shard in the view in force.</summary>
    internal uint EpochOf(ShardId shard) => _gate.View?.Epoch(shard.Value) ?? 0;

    /// <summary>The cut that is kept here, 0 for none. Any thread asks by the mailbox.</summary>
    public Task<ulong> CutAsync() => RunAsync(static pool => pool.Cut);

    /// <summary>Nothing needs to be kept of a cut any more.</summary>
    public Task EndCutAsync(ulong cut) =>
        RunAsync(pool =>
        {
            if (pool.Cut == cut && _cuts.Cut != cut)
                pool.EndCut();
            return true;
        });

    /// <summary>Runs something short on the data thread, between two bursts.</summary>
    /// <exception cref="InvalidOperationException">The mailbox is full: the data thread doesn't run.</exception>
    public Task<T> RunAsync<T>(Func<PagePool, T> operation)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _mailbox.Post(() =>
        {
            try
            {
                done.SetResult(operation(_pool));
            }
            catch (ArgumentException wrong)
            {
                done.SetException(wrong);
            }
        });
        return done.Task;
    }

    /// <summary>
    /// Sends the answer to a control request. False: too many wait; it is dropped like a lost frame, and the request
    /// comes again.
    /// </summary>
    /// <param name="request">The request, as the sink got it.</param>
    /// <param name="error">Goes into the header's status.</param>
    /// <param name="payload">The message, at most <see cref="Frames.FrameCodec.ControlMessageBytesMax"/> bytes;
    /// copied.</param>
    public bool Answer(ControlRequest request, RumError error, ReadOnlySpan<byte> payload) =>
        _control.Answer(request, error, payload);

    /// <summary>
    /// The same with an answer of any length, of which the asker fetches what doesn't fit one message.
    /// </summary>
    public bool Answer(ControlRequest request, LongAnswer answer) => _control.Answer(request, answer);

    /// <summary>Has the data thread look at its drivers, should it sleep. Any thread.</summary>
    public void WakeUp() => _mailbox.Wake.Set();

    /// <summary>Its queues. The owner's thread.</summary>
    public IReadOnlyList<QueueLength> Queues =>
        [
            new("operations", _mailbox.Count, _options.QueueMax),
            .. _control.Queues,
            new("drops", _drops.Count, _options.QueueMax),
            _cuts.Queue,
        ];

    /// <summary>
    /// How long the data thread may block, nanoseconds: until copies have their turn, a sign is due, or the age of a
    /// half-received write, of a long answer that nobody fetches or of slots lent for nothing, and briefly where a
    /// learner or held answers have time-outs.
    /// <see cref="long.MaxValue"/>: nothing is due at all, only a frame or the mailbox gives it something to do.
    /// Owner's thread.
    /// </summary>
    public long WaitNs(long nowNs)
    {
        long turn = _learner.TurnNs;
        foreach (ServerPort port in _ports)
            if (port.Copies.Count > 0)
                turn = Math.Min(turn, _reads.CopiesDueNs);
        if (turn < nowNs + WaitNsMin)
            return Math.Max(0, turn - nowNs);
        if (_learner.Active || _cuts.Cut != 0 || _options.Forwarder is { NeedsTimer: true })
            return WaitNsMin;
        long due = Math.Min(_signs.DueNs, Math.Min(_writes.DueNs, _control.DueNs));
        foreach (ServerPort port in _ports)
            due = Math.Min(due, port.LentUntilNs);
        if (_pool.HasIdleMemory)
            due = Math.Min(due, _drops.KeepsMemoryUntilNs);
        return due == long.MaxValue ? due : Math.Max(WaitNsMin, due - nowNs);
    }

    /// <summary>
    /// Descriptors of all drivers and the mailbox; at most one more than there are drivers. -1: a driver must be
    /// polled, don't block.
    /// </summary>
    public int WaitDescriptors(Span<int> descriptors)
    {
        int count = 0;
        descriptors[count++] = _mailbox.Wake.Descriptor;
        foreach (ServerPort port in _ports)
        {
            if (port.Driver.WaitDescriptor < 0)
                return -1;
            descriptors[count++] = port.Driver.WaitDescriptor;
        }
        return count;
    }

    /// <summary>
    /// Announces blocking. False: there is something to do, don't block. Either way <see cref="FinishWait"/> follows.
    /// </summary>
    public bool PrepareWait()
    {
        bool idle = _mailbox.Count == 0 && !_control.HasAnswers;
        foreach (ServerPort port in _ports)
            idle &= port.Driver.PrepareWait() && port.TxEmpty && port.RxNext == port.RxCount && !port.HasPendingRead;
        return idle;
    }

    /// <summary>
    /// Ends the announcement. <paramref name="woken"/>: the first of <see cref="WaitDescriptors"/>, the mailbox's, was
    /// readable.
    /// </summary>
    public void FinishWait(bool woken)
    {
        if (woken)
            _mailbox.Wake.Clear();
        foreach (ServerPort port in _ports)
            port.Driver.FinishWait();
    }

    private Task DropAsync(Action<PagePool> drop)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _mailbox.Post(() =>
        {
            try
            {
                drop(_pool);
            }
            catch (ArgumentException wrong)
            {
                done.SetException(wrong);
                return;
            }
            _drops.Add(done, _clock.NowNs);
        });
        return done.Task;
    }
}
