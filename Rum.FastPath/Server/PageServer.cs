using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// The replica: answers page requests from a <see cref="PagePool"/> over any number of drivers. It has an engine for
/// each thread of a <see cref="PageServerThread"/>; without that, one owner drives all by <see cref="Poll"/>. Other
/// threads use <see cref="SetViewAsync"/>, <see cref="RunAsync"/>, the drops and the answers.
/// </summary>
internal sealed partial class PageServer : IDisposable
{
    /// <summary>Acknowledgements are held for a cut for so long at most, nanoseconds; then there is none.</summary>
    public const long HoldNsMax = 50_000_000;

    /// <summary>The same where the caller asks for more, because some silos are far away.</summary>
    internal const long DistantHoldNsMax = 500_000_000;

    private readonly PagePool _pool;
    private readonly PageServerOptions _options;
    private readonly PageEngine[] _engines;

    /// <summary>A server that isn't ready until it has its first view. Takes over the pool and the drivers.</summary>
    public PageServer(
        Incarnation incarnation,
        PagePool pool,
        IReadOnlyList<IDriver> drivers,
        IControlSink? controlSink = null,
        PageServerOptions? options = null
    )
    {
        Invariant.Check(incarnation.Value != 0);
        (Incarnation, _pool, _options) = (incarnation, pool, options ?? new PageServerOptions());
        pool.Window?.Serve(incarnation);
        if (pool.Pools.Count > 1 && _options.Links is null)
            _options = _options with { Links = new EngineLinks(pool.Pools.Count) };
        // The first engine alone has the control plane, relays, and talks to other silos.
        PageEngine first = CacheLines.Apart(() =>
            new PageEngine(incarnation, pool, drivers, controlSink, _options, first: null)
        );
        PageServerOptions ofOthers = _options with { Forwarder = null, RelayedPagesPerMs = 0 };
        _engines =
        [
            first,
            .. from other in pool.Pools.Skip(1)
            select CacheLines.Apart(() =>
                new PageEngine(incarnation, other, _options.DriversOf(other.Place.Index), null, ofOthers, first)
            ),
        ];
    }

    /// <summary>Its engines, in the order of their numbers.</summary>
    internal IReadOnlyList<PageEngine> Engines => _engines;

    private PageEngine First => _engines[0];

    /// <summary>Shards that were learned under the view in force, for the council to put in sync. Any thread.</summary>
    public IReadOnlyList<(ShardId Shard, uint Epoch)> Learned =>
        [.. _engines.SelectMany(static one => one.Learner.Learned)];

    /// <summary>Whether there is something to learn still: it must be polled for its time-outs. Any thread.</summary>
    public bool IsLearning => Array.Exists(_engines, static one => one.Learner.Active);

    /// <summary>Pages that were copied from other silos since the start. Any thread.</summary>
    public long PagesLearned => _engines.Sum(static one => one.Learner.PagesLearned);

    /// <summary>Pages among those that this silo had in files at the lead's versions. Any thread.</summary>
    public long PagesRecalled => _engines.Sum(static one => one.Learner.PagesRecalled);

    /// <summary>Whether silos that learn from this one wait for a turn. Owner's thread.</summary>
    public bool HasCopiesWaiting => Array.Exists(_engines, static one => one.HasCopiesWaiting);

    /// <summary>This incarnation of the silo.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>What it does with frames that aren't sealed, as it says to who asks. Any thread.</summary>
    public Keys.SealRule Security
    {
        get => First.Security;
        set => Array.ForEach(_engines, one => one.Security = value);
    }

    /// <summary>The decree of the view in force, 0 before the first. Any thread.</summary>
    public ulong ViewDecree => _engines.Min(static one => one.View?.Decree ?? 0);

    /// <summary>
    /// Frames about pages that were handled, copies included: what the owner of the thread takes for traffic. Owner's
    /// thread.
    /// </summary>
    internal long PageFrames => _engines.Sum(static one => one.PageFrames);

    /// <summary>Programs that report that they cannot reach this silo over DPDK. Any thread.</summary>
    internal int CountFallbacks(long nowNs) => First.Probes.CountFallbacks(nowNs);

    /// <summary>Counters. Any thread.</summary>
    public ref readonly PageServerCounters Counters =>
        ref _engines.Length == 1 ? ref First.Counters : ref SumCounters().Value;

    /// <summary>
    /// How long polls took that answered page requests: from looking for a burst of frames until their answers were
    /// with the driver. Any thread.
    /// </summary>
    public TimeHistogram ServiceTimes =>
        _engines.Length == 1 ? First.ServiceTimes : TimeHistogram.Sum(_engines.Select(static one => one.ServiceTimes));

    /// <summary>Whose pages those were, and of which segments. Any thread.</summary>
    public PageSamples Samples =>
        _engines.Length == 1 ? First.Samples : new(_engines.Select(static one => one.Samples));

    /// <summary>What the pool holds. Any thread; the fields may be a moment apart.</summary>
    public PagePoolStatistics PoolStatistics => _pool.Statistics;

    /// <summary>The resident memory of its slots for pages, used or not. Any thread.</summary>
    internal long PageMemoryBytes => _pool.Memory.Pages.ResidentBytes;

    internal bool SharesPageMemory => _pool.Window is not null;

    /// <inheritdoc cref="Pool.SlotArena.Trim"/>
    internal void TrimMemory(bool isShort)
    {
        _pool.Memory.Trim(isShort);
        if (isShort)
            _engines[0].WakeUp();
    }

    /// <summary>Its queues. The owner's thread.</summary>
    public IReadOnlyList<QueueLength> Queues => [.. _engines.SelectMany(static one => one.Queues)];

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (PageEngine engine in _engines)
            engine.Dispose();
        _options.Links?.Dispose();
        _pool.Dispose();
    }

    // Every field is a count.
    private StrongBox<PageServerCounters> SumCounters()
    {
        var all = new StrongBox<PageServerCounters>();
        Span<long> sums = MemoryMarshal.Cast<PageServerCounters, long>(new Span<PageServerCounters>(ref all.Value));
        foreach (PageEngine engine in _engines)
        {
            var counts = MemoryMarshal.Cast<PageServerCounters, long>(
                new ReadOnlySpan<PageServerCounters>(in engine.Counters)
            );
            for (int i = 0; i < sums.Length; i++)
                sums[i] += counts[i];
        }
        return all;
    }
}
