using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.Pager.Paging;

/// <summary>
/// The thread that makes the cache follow the free memory. It withholds so much of the engines' capacity that they can
/// take no more from the machine than is free.
/// </summary>
internal sealed class CacheSizer : IDisposable
{
    private const long PauseNsMax = 100_000_000,
        WritePauseNs = 1_000_000;

    // Each change costs an engine a command.
    private const int ChangePagesMin = 128;

    private readonly FreeMemory _free = new();
    private readonly WakeEvent _stop = new();
    private readonly EngineGroup _group;
    private readonly EngineContext _context;
    private readonly Thread _thread;
    private volatile int _withheld;

    internal CacheSizer(EngineGroup group, EngineContext context)
    {
        (_group, _context) = (group, context);
        Adjust();
        _thread = group.StartThread("rum-cache", Run);
    }

    /// <summary>The cache's size now.</summary>
    internal long Pages => _context.CachePages - _withheld;

    public void Dispose()
    {
        _stop.Set();
        _thread.Join();
        _stop.Dispose();
        _free.Dispose();
    }

    private void Run()
    {
        while (Polling.WaitReadable([_stop.Descriptor], Adjust()) <= 0) { }
    }

    // Returns the pause before the next time.
    private long Adjust()
    {
        using EngineGroup.Call call = _group.Enter();
        // Read first: what the engines take meanwhile then makes the cache too small, and not too large.
        long untaken = 0;
        PagerThread fullest = _group.First;
        foreach (PagerThread engine in call.Engines)
        {
            untaken += engine.Engine.Share.Unbacked;
            fullest = engine.Engine.Share.Usage.Unused < fullest.Engine.Share.Usage.Unused ? engine : fullest;
        }

        long free = _free.Measure() >> Layout.PageShift,
            floor = FreeMemory.FloorPages * call.Engines.Length + _context.Pins.Total * 8L / 7;
        int change = (int)Math.Min(Math.Max(free - untaken, floor - Pages), _withheld),
            before = _withheld;
        if (change >= ChangePagesMin)
        {
            fullest.TakeCapacity(change);
            _withheld -= change;
        }

        for (int i = 0; change <= -ChangePagesMin && i < call.Engines.Length; i++)
            _withheld += call.Engines[i].GiveCapacity((-change - (_withheld - before)) / (call.Engines.Length - i));
        return _withheld > before ? 0
            : change <= -ChangePagesMin ? WritePauseNs
            : Math.Min(_free.SafePauseNs(free), PauseNsMax);
    }
}
