using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>An engine with one stored region, whose requests the test answers.</summary>
internal sealed unsafe class ScriptedPager : IPagerEvents, IDisposable
{
    public const int CachePages = 64,
        WritesPerSilo = CachePages / 4;
    public const long FaultTimeoutNs = 30_000_000_000;

    private readonly nint _start;

    public ScriptedPager(bool moves = true, bool readOnly = false, bool prefetches = false, IProgramIo? io = null)
    {
        int cachePages = prefetches ? 128 * CachePages : CachePages;
        Memory = new(cachePages) { Moves = moves };
        Engine = new(
            Memory,
            Channel,
            this,
            new()
            {
                CachePages = cachePages,
                FaultTimeoutNs = FaultTimeoutNs,
                WindowPages = prefetches ? PageBlock.Pages : 0,
                Io = io,
            }
        );
        var segment = new SegmentHandle(new SegmentId(1), 1, default, default);
        var map = new PagerCommand
        {
            Region = new(segment, Layout.ExtentSize, Layout.ExtentSize, readOnly, Fresh: false),
        };
        Engine.OnCommand(map);
        _start = map.ResultAddress;
    }

    public PlainMemory Memory { get; }

    public NotedChannel Channel { get; } = new();

    public PagerEngine Engine { get; }

    public List<PageTrouble> Waiting { get; } = [];

    public List<PageTrouble> GivenUp { get; } = [];

    public nint AddressOf(long page) => _start + (nint)(page << Layout.PageShift);

    public bool IsMapped(long page) => Memory.IsMapped(AddressOf(page));

    /// <summary>The first byte of a page that is mapped.</summary>
    public ref byte FirstOf(long page)
    {
        Assert.True(IsMapped(page), $"page {page} is not mapped");
        return ref *(byte*)AddressOf(page);
    }

    /// <summary>Lets time pass, and steps until nothing advances.</summary>
    public void Run(long ns = 0)
    {
        Memory.NowNs += ns;
        while (Engine.Step(Memory.NowNs) || Engine.NextDeadlineNs == 0) { }
    }

    public void Touch(long page)
    {
        Engine.OnFault(AddressOf(page), false, Memory.NowNs);
        Run();
    }

    /// <summary>Touches a page, and answers its read. False: there was no room to ask for it.</summary>
    public bool TryLoad(long page)
    {
        int reads = Channel.Reads.Count;
        Touch(page);
        if (Channel.Reads.Count == reads)
            Run(PageWriter.StallNs);
        if (Channel.Reads.Count > reads)
            Answer(reads, page);
        return IsMapped(page);
    }

    public void Load(long page) => Assert.True(TryLoad(page), $"no room for page {page}");

    /// <summary>A page's image begins with its number.</summary>
    public void Answer(int read, long page, PageStatus status = PageStatus.Ok)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        *image = (byte)page;
        Channel.Answers.Enqueue(
            new()
            {
                Operation = PageOperation.Read,
                Cookie = Channel.Reads[read].Cookie,
                Page = page,
                Status = status,
                Image = status == PageStatus.Ok ? image : null,
            }
        );
        Run();
    }

    public void Acknowledge(int write, PageStatus status = PageStatus.Ok)
    {
        Channel.Answers.Enqueue(
            new()
            {
                Operation = PageOperation.Write,
                Cookie = Channel.WriteCookies[write],
                Status = status,
            }
        );
        Run();
    }

    public PagerCommand Call(PagerCommandKind kind, long page, int pages = 1)
    {
        var command = new PagerCommand
        {
            Kind = kind,
            Address = AddressOf(page),
            Length = pages << Layout.PageShift,
        };
        Engine.OnCommand(command);
        Run();
        return command;
    }

    public void Dispose()
    {
        Engine.CheckInvariants();
        Engine.Dispose();
        Memory.Dispose();
    }

    void IPagerEvents.Completed(PagerCommand command) { }

    void IPagerEvents.Waiting(in PageTrouble trouble) => Waiting.Add(trouble);

    void IPagerEvents.GaveUp(in PageTrouble trouble) => GivenUp.Add(trouble);
}
