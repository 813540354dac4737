using System.Collections.Concurrent;
using System.Diagnostics;
using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;
using Rum.Pager.Floor;
using Rum.Pager.Paging;
using PagerOfProcess = Rum.Pager.Paging.Pager;

namespace Rum.LostUpdate;

/// <summary>
/// Writers, readers, flushes, prefetches, discards, pins, direct I/O and a collecting runtime on many times the
/// cache. Each writer owns words in every page and remembers what it stored last: whatever it reads back must be that.
/// </summary>
internal sealed partial class LostUpdateStress : IDisposable
{
    private const int Page = Layout.PageSize;
    private const int GroupPages = 4096;
    private const int PrivatePages = 64;
    private const int Writers = 3;
    private const int WordsOfWriter = 4;

    private readonly StressOptions _options;
    private readonly FloorStore _store = new();
    private readonly ConcurrentQueue<LendingChannel> _lending = new();
    private readonly SegmentHandle _segment = new(new SegmentId(1), 1, new ShardId(0), SegmentFlags.None);
    private readonly uint[][] _stored = new uint[Writers][];
    private PagerOfProcess _pager = null!;
    private nint _memory;
    private volatile bool _stop;
    private string? _violation;
    private long _operations;

    /// <summary>Prepares a run.</summary>
    public LostUpdateStress(StressOptions options)
    {
        _options = options;
        CachePages = options.Engines == 1 ? 256 : 1024 * options.Engines;
        Pages = GroupPages * options.Engines;
        _store.Add(_segment.Segment, Bytes);
        for (int w = 0; w < Writers; w++)
            _stored[w] = new uint[Pages * WordsOfWriter];
    }

    /// <summary>What was wrong; null: nothing.</summary>
    public string? Violation => Volatile.Read(ref _violation);

    /// <summary>Why something could not be tried; null: all was.</summary>
    public string? Skipped { get; private set; }

    /// <summary>Pages that came in lent buffers.</summary>
    public long Landed => _lending.Sum(static channel => channel.Landed);

    /// <summary>Loads and stores made.</summary>
    public long Operations => Interlocked.Read(ref _operations);

    /// <summary>The pager's figures at the end.</summary>
    public PagerStatistics? Statistics { get; private set; }

    /// <summary>
    /// Runs; UserfaultfdUnavailable with a reason in <see cref="Skipped"/> where the machine does not permit it.
    /// </summary>
    public RumError Run()
    {
        PagerOptions options = new()
        {
            CacheBytes = CachePages * Page,
            Mode = _options.Mode,
            // It pins its direct reads where pages are copied. Native/programs/stress.c relies on the checks instead.
            ChecksIo = false,
            Defect = _options.Defect,
            EnginesMax = _options.Engines,
            EnginesAtStart = _options.EnginesFirst ? _options.Engines : 1,
            Workers = new(_options.Workers, Environment.ProcessorCount),
            OpenChannel = OpenChannel,
        };
        RumError error = PagerOfProcess.Start(OpenChannel(), options, out PagerOfProcess? pager, out string why);
        if (error != RumError.None)
        {
            Skipped = why;
            return error;
        }

        _pager = pager!;
        error = _pager.Map(new RegionOptions(_segment, Bytes, Bytes, false, true), out _memory);
        if (error != RumError.None)
            return error;
        List<Thread> threads = [];
        for (int w = 0; w < Writers; w++)
        {
            int writer = w;
            threads.Add(new Thread(() => Write(writer)));
        }

        threads.Add(new Thread(Read));
        threads.Add(new Thread(ReadDirectly));
        threads.Add(new Thread(FlushAndPrefetch));
        threads.Add(new Thread(DiscardAndPin));
        threads.Add(new Thread(Collect));
        foreach (Thread thread in threads)
            thread.Start();
        long end = Stopwatch.GetTimestamp() + (long)(_options.Seconds * Stopwatch.Frequency),
            last = end + 60 * Stopwatch.Frequency;
        for (
            long next = Stopwatch.GetTimestamp() + 5 * Stopwatch.Frequency;
            Stopwatch.GetTimestamp() < (HasDoneEnough ? end : last) && Violation is null;

        )
        {
            threads[0].Join(50);
            if (_pager.Statistics.Evictions > 0)
                StartEngine();
            if (!_options.Verbose || Stopwatch.GetTimestamp() < next)
                continue;
            next += 5 * Stopwatch.Frequency;
            Console.WriteLine(
                $"{Operations} operations, {_pager.Statistics.Faults} faults, {_pager.Statistics.Evictions} "
                    + $"evictions, {_pager.Statistics.WriteBacks} write-backs, {_pager.Statistics.Rescues} rescues"
            );
        }

        _stop = true;
        foreach (Thread thread in threads)
            thread.Join();
        if (Violation is null)
            VerifyAll("after the run");
        if (Violation is null && _pager.FlushAndDrop(0, 0) != RumError.None)
            Fail("FlushAndDrop failed");
        if (Violation is null)
            VerifyAll("after FlushAndDrop");
        Statistics = _pager.Statistics;
        if (Statistics.ResidentBytes > Statistics.CacheBytes)
            Fail($"{Statistics.ResidentBytes} bytes resident of {Statistics.CacheBytes} allowed");
        return RumError.None;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _pager?.Dispose();
        _store.Dispose();
    }

    private int CachePages { get; }

    /// <summary>The writers' pages. The private ones follow.</summary>
    private int Pages { get; }

    private long Bytes => (_options.Engines + 2) * Layout.ExtentSize;

    private bool HasDoneEnough
    {
        get
        {
            PagerStatistics now = _pager.Statistics;
            return Math.Min(now.Evictions, now.WriteBacks) > _options.PagesMin
                && (now.Engines, now.Workers) == (_options.Engines, _options.Workers)
                && (_options.Lends == 0 || Landed > _options.PagesMin);
        }
    }

    private IPageChannel OpenChannel()
    {
        var floor = new FloorChannel(_store, 256, _options.DelayUs * 1000, _options.Seed);
        if (_options.Lends == 0)
            return floor;
        var lending = new LendingChannel(floor, _options.Lends, _options.Seed);
        _lending.Enqueue(lending);
        return lending;
    }

    // Halves the engine with the most lanes, while all threads go on.
    private void StartEngine()
    {
        PagerThread widest = _pager.Engines.Engines.MaxBy(static engine => BitOperations.PopCount(engine.Lanes.Mask))!;
        if (EngineLoad.Halve(widest.Lanes, new long[LaneSet.Max]) is var lanes and not 0)
            _pager.Engines.TrySplit(widest, lanes);
    }

    /// <summary>
    /// A page's number in the segment. Each group of pages lies around the end of an extent, as do the second private
    /// ones, so that ranges and scans cross from one engine to the next.
    /// </summary>
    private long PlaceOf(int page) =>
        page < Pages
            ? (page / GroupPages + 1L) * Layout.PagesPerExtent - GroupPages / 2 + page % GroupPages
            : (_options.Engines + 1L) * Layout.PagesPerExtent - 3 * PrivatePages / 2 + page - Pages;

    private nint AddressOf(int page) => _memory + (nint)PlaceOf(page) * Page;

    private void Fail(string what) => Interlocked.CompareExchange(ref _violation, what, null);

    private nint WordAddress(int writer, int page, int word) =>
        AddressOf(page) + (word * 1024 + writer * 264 + page % 16 * 8);

    private static ulong Word(int writer, int page, uint version) =>
        version == 0 ? 0 : (ulong)version << 32 | (uint)page << 8 | (uint)writer | 0x80;

    // Page by page, so that each is fetched once.
    private void VerifyAll(string when)
    {
        for (int p = 0; p < Pages && Violation is null; p++)
        for (int w = 0; w < Writers; w++)
        for (int i = 0; i < WordsOfWriter; i++)
            Check(w, p, i, when);
    }

    private void Check(int writer, int page, int word, string when)
    {
        ulong expected = Word(writer, page, _stored[writer][page * WordsOfWriter + word]);
        ulong found = Native.Load(WordAddress(writer, page, word));
        if (found != expected)
            Fail($"{when}: page {page}, word {word} of writer {writer}: stored {expected:x16}, found {found:x16}");
    }
}
