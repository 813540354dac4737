using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>Pages that the kernel may be writing to for I/O.</summary>
public sealed class IoGuardTests
{
    private const int Many = 8 * ScriptedPager.CachePages;
    private const long SecondNs = 1_000_000_000;

    [Theory, InlineData(true), InlineData(false)]
    public void Pages_exceed_the_cache_during_the_io_and_leave_after_it_without_a_fault(bool moves)
    {
        var io = new ScriptedIo { IsWriting = true };
        using var pager = new ScriptedPager(moves, io: io);
        Load(pager, Many);
        pager.Run(SecondNs);
        Assert.Equal(Many, Mapped(pager).Count);
        Assert.Empty(pager.Memory.Protected);
        Assert.True(pager.Engine.NeedsSteps);

        io.IsWriting = false;
        pager.Run(SecondNs);
        Assert.InRange(Mapped(pager).Count, ScriptedPager.CachePages / 2, ScriptedPager.CachePages);
        Assert.InRange(pager.Engine.Statistics(0).ResidentBytes, 0, ScriptedPager.CachePages << Layout.PageShift);
        Assert.False(pager.Engine.NeedsSteps);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_page_leaves_only_if_it_was_protected_when_the_program_was_examined(bool moves)
    {
        var io = new ScriptedIo();
        using var pager = new ScriptedPager(moves, io: io);
        HashSet<nint> examined = [];
        io.Examined = () => examined.UnionWith(pager.Memory.Protected);
        pager.Load(0);
        Assert.Equal(RumError.None, pager.Call(PagerCommandKind.Pin, 0).Result);
        Load(pager, Many);
        pager.Call(PagerCommandKind.FlushAndDrop, 0, Many);
        Assert.Equal([0], Mapped(pager));
        Assert.Equal(Enumerable.Range(1, Many - 1).Select(page => pager.AddressOf(page)), examined.Order());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_cache_that_is_exceeded_can_be_emptied_at_once(bool moves)
    {
        var io = new ScriptedIo { IsWriting = true };
        using var pager = new ScriptedPager(moves, io: io);
        Load(pager, Many);
        io.IsWriting = false;
        pager.Call(PagerCommandKind.FlushAndDrop, 0, Many);
        Assert.Empty(Mapped(pager));
        Load(pager, Many);
        pager.Run(SecondNs);
        Assert.InRange(Mapped(pager).Count, 1, ScriptedPager.CachePages);
    }

    [Fact]
    public void A_thread_in_a_signal_handler_leaves_the_eviction_to_the_pager()
    {
        var io = new ScriptedIo { CanExamine = false, Examined = () => Assert.Fail("examined") };
        using var pager = new ScriptedPager(io: io);
        int page = 0;
        while (pager.TryLoad(page))
            page++;
        Assert.Equal(page, Mapped(pager).Count);
        (io.CanExamine, io.Examined) = (true, null);
        pager.Run();
        Assert.Equal(page + 1, pager.Channel.Reads.Count);
    }

    private static void Load(ScriptedPager pager, int pages)
    {
        for (int page = 0; page < pages; page++)
            pager.Load(page);
    }

    private static List<int> Mapped(ScriptedPager pager) =>
        [.. Enumerable.Range(0, Many).Where(page => pager.IsMapped(page))];

    private sealed class ScriptedIo : IProgramIo
    {
        public bool CanExamine { get; set; } = true;

        public bool IsWriting { get; set; }

        public Action? Examined { get; set; }

        public bool ConcernsMoves(long nowNs) => true;

        public bool MayWrite(bool moves, long nowNs)
        {
            Examined?.Invoke();
            return IsWriting;
        }
    }
}
