using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The engines of a pager. The first starts with all lanes and the whole cache, and each later one takes some from a
/// running engine. Engines never change while a call is between <see cref="Enter"/> and its end.
/// </summary>
internal sealed class EngineGroup : IDisposable
{
    private const int Splitting = 1 << 30;
    private const int StackBytes = 256 << 10;

    // New calls wait so long at most for those that are under way.
    private const int CallsEndMs = 100;

    private readonly EngineContext _context;
    private readonly Lock _starting = new();

    // Held while calls must wait.
    private readonly Lock _split = new();
    private readonly EngineBalancer? _balancer;
    private PagerThread[] _engines;

    // A new engine, and the one that has not handed its lanes over yet.
    private (PagerThread From, PagerThread To)? _prepared;

    // The calls inside, plus Splitting.
    private int _calls;

    /// <summary>Starts the first engine, or all where the options ask for that.</summary>
    internal EngineGroup(EngineContext context, IPageChannel channel)
    {
        _context = context;
        First = new PagerThread(context, LaneSet.All(context.Descriptors.Count), channel);
        _engines = [First];
        try
        {
            First.Start();
            First.Resume();
            for (int lane = 1; lane < context.Options.EnginesAtStart; lane++)
                Invariant.Check(TrySplit(First, 1u << lane));
            if (context.Alarm is { } alarm)
                _balancer = new(this, alarm, new CacheShares(context.SharePagesMin), context.Log);
            Sizer = context.Options.FollowsFreeMemory ? new(this, context) : null;
        }
        catch
        {
            Stop();
            Dispose();
            throw;
        }
    }

    /// <summary>The engine that maps regions, and through which application threads reach resident pages.</summary>
    internal PagerThread First { get; }

    /// <summary>Null if the cache has a fixed size.</summary>
    internal CacheSizer? Sizer { get; }

    internal PagerThread[] Engines => Volatile.Read(ref _engines);

    /// <summary>Begins a call that needs the engines to keep their lanes.</summary>
    internal Call Enter()
    {
        while ((Interlocked.Increment(ref _calls) & Splitting) != 0)
        {
            Interlocked.Decrement(ref _calls);
            _split.Enter();
            _split.Exit();
        }

        return new Call(this);
    }

    /// <summary>
    /// Starts an engine for some lanes of another. False: calls or requests were under way for too long, and nothing
    /// has changed. The next attempt then starts the same engine.
    /// </summary>
    internal bool TrySplit(PagerThread busy, uint lanes)
    {
        lock (_starting)
        {
            if ((lanes & ~busy.Lanes.Mask) != 0)
                return false;
            (PagerThread from, PagerThread to) = _prepared ??= (busy, Prepare(lanes));
            return TryHandOver(from, to);
        }
    }

    /// <summary>Has every engine close the regions that one of them found fenced.</summary>
    internal void CloseFenced()
    {
        using Call call = Enter();
        foreach (PagerThread engine in call.Engines)
            engine.CloseFenced();
    }

    /// <summary>Starts a thread that serves all engines. Its failure aborts the process.</summary>
    internal Thread StartThread(string name, Action run)
    {
        var thread = new Thread(() => First.RunOrAbort(run), StackBytes) { IsBackground = true, Name = name };
        thread.Start();
        return thread;
    }

    /// <summary>Ends all threads. Regions stay mapped.</summary>
    internal void Stop()
    {
        Sizer?.Dispose();
        _balancer?.Dispose();
        _prepared?.To.Stop();
        foreach (PagerThread engine in _engines)
            engine.Stop();
    }

    /// <summary>After <see cref="Stop"/>: unmaps every region.</summary>
    public void Dispose()
    {
        _prepared?.To.Dispose();
        foreach (PagerThread engine in _engines)
            engine.Dispose();
    }

    // Everything that can fail is done before any lane moves.
    private PagerThread Prepare(uint lanes)
    {
        var engine = new PagerThread(
            _context,
            new LaneSet(_context.Descriptors.Count, lanes),
            _context.Options.OpenChannel!()
        );
        try
        {
            engine.Start();
            return engine;
        }
        catch
        {
            engine.Stop();
            engine.Dispose();
            throw;
        }
    }

    private bool TryHandOver(PagerThread from, PagerThread to)
    {
        lock (_split)
        {
            Interlocked.Add(ref _calls, Splitting);
            try
            {
                if (!SpinWait.SpinUntil(() => Volatile.Read(ref _calls) == Splitting, CallsEndMs))
                    return false;
                PagerThread[] engines = [.. _engines, to];
                if (!from.TryHandOver(to))
                    return false;
                _prepared = null;
                to.Resume();
                Volatile.Write(ref _engines, engines);
                TopUp(from);
                TopUp(to);
                return true;
            }
            finally
            {
                Interlocked.Add(ref _calls, -Splitting);
            }
        }
    }

    // Gives an engine its least share at once. What is not available yet follows from the balancer.
    private void TopUp(PagerThread engine)
    {
        foreach (PagerThread other in _engines)
        {
            int missing = _context.SharePagesMin - engine.Engine.Share.Usage.Share;
            if (other != engine && missing > 0)
                engine.TakeCapacity(other.GiveCapacity(missing));
        }
    }

    /// <summary>The engines for the time of one call.</summary>
    internal readonly ref struct Call(EngineGroup group)
    {
        internal PagerThread[] Engines => group._engines;

        public void Dispose() => Interlocked.Decrement(ref group._calls);
    }
}
