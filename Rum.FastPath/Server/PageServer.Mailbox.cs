using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <content>What other threads ask of the engines. Any thread.</content>
internal sealed partial class PageServer
{
    /// <summary>Sparse pages stored, and whether writes need a larger reservation.</summary>
    internal (long Pages, bool WantsMore) SparseUse =>
        (_pool.SparsePagesTaken, _pool.Pools.Any(static pool => pool.Reservation.WantsMore));

    /// <summary>
    /// Puts a view in force, unless one as new is. When the task ends, no request is judged by an older one any more.
    /// </summary>
    public Task SetViewAsync(ClusterView view)
    {
        var laidOut = new ServerView(view, Incarnation, _options.PeerOf, _options.BypassTo);
        return OnAll(engine => engine.SetView(laidOut));
    }

    /// <summary>Refuses writes to exactly these segments when the task ends. The set must not change.</summary>
    internal Task PauseWritesAsync(HashSet<ulong> segments) => OnAll(engine => engine.PauseWrites(segments));

    /// <summary>Forgets a freed segment. When the task ends its slots are free again.</summary>
    public Task DropSegmentAsync(SegmentId segment) => DropAsync(_engines, (_, pool) => pool.DropSegment(segment));

    /// <summary>Drops a range of a segment's pages. When the task ends its slots are free again.</summary>
    public Task DropPagesAsync(SegmentId segment, long firstPage, long count) => DropAsync(_engines, (engine, pool) =>
        {
            pool.DropPages(segment, firstPage, count);
            engine.Learner.Dropped(segment, firstPage, count);
        });

    /// <summary>
    /// Drops a shard that this silo is no replica of any more. Only under a view as new as the drop, else it would
    /// answer zeros. When the task ends its slots are free again.
    /// </summary>
    public Task DropShardAsync(ShardId shard) => DropShardAsync(shard, keeps: false);

    /// <summary>The same, where the pages may be kept for the shard's return.</summary>
    internal Task DropShardAsync(ShardId shard, bool keeps) =>
        DropAsync([EngineOf(shard)], (_, pool) => pool.DropShard(shard, keeps));

    /// <inheritdoc cref="PagePool.ForgetKept"/>
    internal bool ForgetKept() => _pool.ForgetKept();

    /// <summary>Sets how many pages sparse segments may hold (see <see cref="PagePool.SparsePagesMax"/>).</summary>
    public Task SetSparsePagesMaxAsync(long pages) => RunOnAllAsync(pool => pool.SparsePagesMax = pages);

    /// <summary>Sets how many sparse pages the council has reserved.</summary>
    internal Task SetSparseReservationAsync(long pages) =>
        RunOnAllAsync(pool =>
        {
            pool.Reserve(pages);
            return true;
        });

    /// <summary>Sets <see cref="Pool.SparseLimit.RunsLow"/>, before the first reservation.</summary>
    internal void WhenSparseRunsLow(Action action)
    {
        foreach (PagePool pool in _pool.Pools)
            pool.Reservation.RunsLow = action;
    }

    /// <summary>Has sparse writes wait when the silo is full, and reports them. Call before the first view.</summary>
    internal void WhenSparseOverflows(Action action)
    {
        foreach (PagePool pool in _pool.Pools)
            (pool.Overflow.Occurred, pool.Overflow.MayWait) = (action, true);
    }

    /// <summary>Sets <see cref="Pool.SparseOverflow.MayWait"/>.</summary>
    internal Task SetOverflowWaitsAsync(bool waits) => RunOnAllAsync(pool => pool.Overflow.MayWait = waits);

    /// <inheritdoc cref="Pool.SparseOverflow.Take"/>
    internal async Task<ShardId?> TakeOverflowAsync() =>
        Array.Find(await RunOnAllAsync(static pool => pool.Overflow.Take()), static shard => shard is not null);

    /// <summary>The bytes of sparse pages in each of the first shards.</summary>
    internal async Task<long[]> MeasureShardsAsync(int shards)
    {
        long[] bytes = new long[shards];
        foreach (PageEngine engine in _engines)
            for (ulong cursor = 0; cursor != PagePool.ListEnd; )
                cursor = await engine.RunAsync(pool => pool.MeasureShards(cursor, bytes));
        return bytes;
    }

    /// <summary>The control plane runs: the next sign of life says so.</summary>
    public void CountProgress() => First.Signs.CountProgress();

    /// <summary>From now on this silo gives signs of life to these peers, and to its own sink.</summary>
    public Task StartSignsAsync(SiloId silo, PeerAddress[] peers) =>
        RunAsync(_ =>
        {
            First.StartSigns(silo, peers);
            return true;
        });

    /// <summary>No more signs: there is nobody who could miss this silo.</summary>
    public Task StopSignsAsync() =>
        RunAsync(_ =>
        {
            First.Signs.Stop();
            return true;
        });

    /// <summary>The cut that is kept here, 0 for none.</summary>
    public Task<ulong> CutAsync() => _engines.Length == 1 ? RunAsync(static pool => pool.Cut) : CutOfAnyAsync();

    /// <summary>Nothing needs to be kept of a cut any more.</summary>
    public Task EndCutAsync(ulong cut) => OnAll(engine => engine.EndCut(cut));

    /// <summary>Runs something short on the first engine's thread, between two bursts.</summary>
    /// <exception cref="InvalidOperationException">The mailbox is full: the data thread doesn't run.</exception>
    public Task<T> RunAsync<T>(Func<PagePool, T> operation) => First.RunAsync(operation);

    /// <summary>The same on every engine at once.</summary>
    internal Task<T[]> RunOnAllAsync<T>(Func<PagePool, T> operation)
    {
        var all = new JointResult<T>(_engines.Length);
        foreach (PageEngine engine in _engines)
            engine.Post(pool => all.Set(pool.Place.Index, operation(pool)), all.Fail);
        return all.Task;
    }

    /// <summary>The engine that owns a shard.</summary>
    internal PageEngine EngineOf(ShardId shard) => _engines[EnginePlace.OwnerOf(shard.Value, _engines.Length)];

    /// <summary>
    /// Sends the answer to a control request. False: too many wait; it is dropped like a lost frame, and the request
    /// comes again.
    /// </summary>
    /// <param name="request">The request, as the sink got it.</param>
    /// <param name="error">Goes into the header's status.</param>
    /// <param name="payload">The message, at most <see cref="Frames.FrameCodec.ControlMessageBytesMax"/> bytes;
    /// copied.</param>
    public bool Answer(ControlRequest request, RumError error, ReadOnlySpan<byte> payload) =>
        First.Control.Answer(request, error, payload);

    /// <summary>
    /// The same with an answer of any length, of which the asker fetches what doesn't fit one message.
    /// </summary>
    public bool Answer(ControlRequest request, LongAnswer answer) => First.Control.Answer(request, answer);

    // One that some engines have marked, and that was then given up, must be found to be ended.
    private async Task<ulong> CutOfAnyAsync() =>
        Array.Find(await RunOnAllAsync(static pool => pool.Cut), static cut => cut != 0);

    private Task<bool[]> OnAll(Action<PageEngine> operation) =>
        RunOnAllAsync(pool =>
        {
            operation(_engines[pool.Place.Index]);
            return true;
        });

    private static Task<bool[]> DropAsync(PageEngine[] engines, Action<PageEngine, PagePool> drop)
    {
        var all = new JointResult<bool>(engines.Length);
        foreach ((int place, PageEngine engine) in engines.Index())
            engine.Post(
                pool =>
                {
                    drop(engine, pool);
                    engine.WhenFreed(() => all.Set(place, true));
                },
                all.Fail
            );
        return all.Task;
    }
}
