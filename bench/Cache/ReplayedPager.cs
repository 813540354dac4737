using Rum.Core;
using Rum.Core.Cache;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.Pager;
using Rum.Pager.Paging;

namespace Rum.Cache.Bench;

/// <summary>The pager's own engine under a trace, on a machine whose pages are all zeros.</summary>
internal sealed unsafe class ReplayedPager : IPagerEvents, IDisposable
{
    // What passes between two steps by the engine's clock.
    private const long StepNs = 1_000;

    private readonly ReplayedMemory _memory;
    private readonly ReplayedSilo _silo;
    private readonly PagerEngine _engine;
    private readonly long _first;
    private readonly nint _start;
    private PageUse _use;

    /// <summary>Pages are numbers from <paramref name="first"/> to <paramref name="last"/>.</summary>
    public ReplayedPager(int cachePages, long first, long last, bool prefetch)
    {
        _first = first / Layout.PagesPerExtent * Layout.PagesPerExtent;
        long bytes = (last + 1 - _first) << Layout.PageShift;
        _memory = new ReplayedMemory(cachePages);
        _silo = new ReplayedSilo(_memory.Zeros);
        _engine = new PagerEngine(
            _memory,
            _silo,
            this,
            new PagerEngineOptions { CachePages = cachePages, WindowPages = prefetch ? 64 : 0 }
        );
        _engine.BlockAt = BlockAt;
        var segment = new SegmentHandle(new SegmentId(1), 1, default, default);
        var map = new PagerCommand
        {
            Kind = PagerCommandKind.Map,
            Region = new RegionOptions(segment, bytes, bytes, ReadOnly: false, Fresh: false),
        };
        _engine.OnCommand(map);
        while (_engine.HasCommands)
            Step();
        _start = map.ResultAddress;
    }

    /// <summary>Uses that had to wait, also for a page that was fetched and left unmapped.</summary>
    public long Faults { get; private set; }

    /// <summary>Pages that came.</summary>
    public long Fetched => _silo.Fetched;

    /// <summary>Of the pages that nobody had asked for yet, how many were used while they were here.</summary>
    public double UsedPercent => _silo.Guesses == 0 ? 100 : 100.0 * _silo.UsedGuesses / _silo.Guesses;

    /// <summary>A page is used.</summary>
    public void Use(PageUse use)
    {
        _use = use;
        long page = use.Page;
        nint address = _start + (nint)((page - _first) << Layout.PageShift);
        if (!_memory.IsMapped(address))
        {
            Faults++;
            _silo.Asked = page - _first;
            do
            {
                _engine.OnFault(address, false, _memory.NowNs);
                Step();
            } while (!_memory.IsMapped(address));
            _silo.Asked = -1;
        }

        _silo.Use(page - _first);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _engine.Dispose();
        _memory.Dispose();
    }

    void IPagerEvents.Completed(PagerCommand command) { }

    void IPagerEvents.Waiting(in PageTrouble trouble) { }

    void IPagerEvents.GaveUp(in PageTrouble trouble) => throw new InvalidOperationException($"{trouble}");

    // The shortest that reaches into the same pages.
    private (nint Start, int Bytes) BlockAt(nint page) =>
        _use.Before + _use.After is > 0 and int others
            ? (page - (_use.Before * Layout.PageSize) + Layout.PageSize - 1, Layout.PageSize + others)
            : default;

    private void Step()
    {
        while (_engine.Step(_memory.NowNs += StepNs)) { }
    }
}
