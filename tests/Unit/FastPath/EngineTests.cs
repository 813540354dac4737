using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Server;

namespace Rum.Unit.FastPath;

/// <summary>A silo with several engines is one silo to its clients and to the council.</summary>
public sealed unsafe class EngineTests
{
    private const int Pages = 4096;

    [Theory]
    [InlineData(2), InlineData(16)]
    public void A_fence_through_one_shard_refuses_the_former_writer_on_every_engine(int engines)
    {
        using var cluster = new Cluster(engines: engines);
        SegmentHandle former = Cluster.Handle(1, 5);
        long[] pages = [.. Enumerable.Range(0, 32).Select(static extent => (long)extent * Layout.PagesPerExtent)];
        Assert.All(pages, page => Assert.Equal(PageStatus.Ok, cluster.Write(former, page, 7)));
        Assert.True(cluster.Server.Engines.Count(static one => one.Counters.PagesWritten > 0) > 1);
        SegmentHandle successor = Cluster.Handle(1, 6);
        Assert.Equal(PageStatus.Ok, cluster.Write(successor, 1, 8));
        Assert.All(cluster.Pools[0].Pools, pool => Assert.Equal(PageStatus.Fenced, Write(pool, 2, 99)));
        Assert.All(pages, page => Assert.Equal((PageStatus.Ok, (byte)7), cluster.Read(successor, page)));
    }

    [Fact]
    public void Memory_that_one_engine_frees_in_single_pages_serves_another()
    {
        using PagePool first = Pool(engines: 2, sparse: false);
        for (int page = 0; page < Pages; page++)
            Assert.Equal(PageStatus.Ok, Write(first, page, 1));
        for (int page = 0; page < Pages; page += 2)
            Assert.Equal(PageStatus.Ok, first.Trim(new SegmentId(1), page, 1, new PageVersion(5, 2), out _));
        for (int page = 0; page < Pages / 2; page++)
            Assert.Equal(PageStatus.Ok, Write(first.Pools[1], Layout.PagesPerExtent + page, 3));
        PagePoolStatistics held = first.Statistics;
        Assert.Equal((Pages, held.FramesTotal - Pages), (held.PagesStored, held.FramesFree));
    }

    [Theory]
    [InlineData(2), InlineData(16)]
    public void The_limit_on_sparse_pages_is_that_of_the_silo(int engines)
    {
        const int Limit = 1000;
        using PagePool first = Pool(engines, sparse: true);
        var random = new Random(engines);
        foreach (PagePool pool in first.Pools)
            pool.SparsePagesMax = Limit;
        int[] next = new int[engines];
        for (int write = 0; write < Pages; write++)
        {
            int engine = random.Next(engines);
            Write(first.Pools[engine], (engine * Layout.PagesPerExtent) + next[engine]++, 1);
        }
        Assert.InRange(first.SparsePagesTaken, Limit, Limit + (16 * engines));
    }

    [Fact]
    public void A_write_takes_the_memory_that_another_engine_keeps_for_a_snapshot()
    {
        using PagePool first = Pool(engines: 2, sparse: false);
        PagePool second = first.Pools[1];
        for (int page = 0; page < Pages * 3 / 4; page++)
            Write(first, page, 1);
        first.MarkCut(9);
        for (int page = 0; first.Slots.Available > 64; page++)
            Write(first, page, 2);
        int written = 0;
        while (Write(second, Layout.PagesPerExtent + written, 3) == PageStatus.Ok)
            written++;
        Assert.True(second.AwaitsOthers);
        while (first.DoChores()) { }
        Assert.True(first.CutFailed);
        for (; written < Pages / 4; written++)
            Assert.Equal(PageStatus.Ok, Write(second, Layout.PagesPerExtent + written, 3));
    }

    [Fact]
    public void No_two_engines_have_their_doorbells_in_one_page_and_an_address_keeps_its_size()
    {
        using var links = new EngineLinks(EnginePlace.CountMax);
        var pages = Enumerable
            .Range(0, EnginePlace.CountMax)
            .Select(engine => (long)links[engine].Doorbell.Words >> Layout.PageShift);
        Assert.Equal(EnginePlace.CountMax, pages.Distinct().Count());
        var origin = new Origin(63, 127, Layout.PageSize);
        PeerAddress routed = new PeerAddress(1, 2, 3) with { Engine = 63, Origin = origin };
        Assert.Equal((24, 63, origin), (Unsafe.SizeOf<PeerAddress>(), routed.Engine, routed.Origin));
    }

    private static PagePool Pool(int engines, bool sparse)
    {
        var first = new PagePool(
            new PagePoolOptions
            {
                CapacityBytes = Pages * Layout.PageSize,
                ReserveFrames = 64,
                Engines = engines,
            }
        );
        foreach (PagePool pool in first.Pools)
            pool.Fence(new SegmentId(1), 5, sparse, out _);
        return first;
    }

    private static PageStatus Write(PagePool pool, long page, ulong sequence)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        return pool.Write(new SegmentId(1), page, new PageVersion(5, sequence), image, out _);
    }
}
