using Rum.Core;
using Rum.FastPath.Server;

namespace Rum.Unit.FastPath;

/// <summary>Slots that clones share: each segment and each snapshot sees its own pages, and no slot leaks.</summary>
public sealed unsafe class PoolCloneTests : IDisposable
{
    private const ulong Token = 5;
    private const int Pages = 40;

    private readonly PagePool _pool = new(new PagePoolOptions { CapacityBytes = 16 << 20, ReserveFrames = 64 });
    private ulong _sequence,
        _segments;

    public void Dispose() => _pool.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_clones_writes_trims_frees_and_snapshots_agree_with_a_model(int seed)
    {
        var random = new Random(seed);
        long free = _pool.Statistics.FramesFree;
        Dictionary<SegmentId, byte[]> live = [];
        Dictionary<SegmentId, byte[]>? cut = null;
        List<(SegmentId Clone, SegmentId Source, PageVersion Version)> requests = [];
        for (int step = 0; step < 4000; step++)
        {
            if (live.Count == 0)
                live[NewSegment()] = new byte[Pages];
            (SegmentId id, byte[] pages) = live.ElementAt(random.Next(live.Count));
            int page = random.Next(Pages);
            _pool.Slots.Holds = random.Next(2) == 0;
            switch (random.Next(20))
            {
                case 0 or 1 when live.Count < 6:
                    requests.Add((NewSegment(), id, Next()));
                    Assert.Equal(PageStatus.Ok, Clone(requests[^1].Clone, id, requests[^1].Version));
                    live[requests[^1].Clone] = [.. pages];
                    break;
                case 2 when requests.Count > 0:
                    // A delayed duplicate, whatever its answer, changes nothing.
                    var late = requests[random.Next(Math.Max(0, requests.Count - 4), requests.Count)];
                    Clone(late.Clone, late.Source, late.Version);
                    break;
                case 3:
                    _pool.DropSegment(id);
                    live.Remove(id);
                    break;
                case 4:
                    int count = page == 0 ? Layout.PagesPerExtent : random.Next(1, 9);
                    Assert.Equal(PageStatus.Ok, _pool.Trim(id, page, count, Next(), out _));
                    Array.Clear(pages, page, Math.Min(count, Pages - page));
                    break;
                case 5 when cut is null:
                    _pool.MarkCut((ulong)step + 1);
                    cut = live.ToDictionary(static it => it.Key, static it => it.Value.ToArray());
                    break;
                case 5:
                    CheckCut(cut);
                    cut = null;
                    break;
                default:
                    Assert.Equal(PageStatus.Ok, Write(id, page, pages[page] = (byte)random.Next(1, 256)));
                    break;
            }
            _pool.Slots.Holds = false;
            if (random.Next(3) == 0)
                _pool.DoChores();
            foreach ((SegmentId each, byte[] expected) in live)
                Assert.Equal(expected, Read(each));
        }
        _pool.EndCut();
        foreach (SegmentId id in live.Keys)
            _pool.DropSegment(id);
        while (_pool.DoChores()) { }
        Assert.Equal((free, 0, 0), (_pool.Statistics.FramesFree, _pool.Slots.Shared, _pool.Statistics.PagesStored));
    }

    [Fact]
    public void A_sparse_clone_takes_no_slots_but_capacity_so_that_its_pages_can_be_overwritten()
    {
        SegmentId source = NewSegment(sparse: true),
            clone = NewSegment(sparse: true);
        for (int page = 0; page < Pages; page++)
            Write(source, page, 1);
        long free = _pool.Statistics.FramesFree;
        PageVersion version = Next();
        _pool.SparsePagesMax = (2 * Pages) - 1;
        Assert.Equal(PageStatus.OutOfMemory, Clone(clone, source, version));
        _pool.SparsePagesMax = 2 * Pages;
        Assert.Equal(PageStatus.Ok, Clone(clone, source, version));
        Assert.Equal((free, Pages), (_pool.Statistics.FramesFree, _pool.Slots.Shared));
        for (int page = 0; page < Pages; page++)
            Assert.Equal((PageStatus.Ok, PageStatus.Ok), (Write(source, page, 2), Write(clone, page, 3)));
        Assert.Equal((free - Pages, 0), (_pool.Statistics.FramesFree, _pool.Slots.Shared));
    }

    [Fact]
    public void A_source_that_is_lost_or_freed_is_never_cloned_as_zeros()
    {
        SegmentId source = NewSegment();
        _pool.Lose(source, 0, Next(), 0, out _);
        Assert.Equal(PageStatus.Lost, Clone(NewSegment(), source, Next()));
        _pool.DropSegment(source);
        Assert.Equal(PageStatus.Gone, Clone(NewSegment(), source, Next()));
    }

    private PageVersion Next() => new(Token, ++_sequence);

    private SegmentId NewSegment(bool sparse = false)
    {
        var id = new SegmentId(++_segments);
        Assert.Equal(PageStatus.Ok, _pool.Fence(id, Token, sparse, out _));
        return id;
    }

    private PageStatus Clone(SegmentId clone, SegmentId source, PageVersion version) =>
        _pool.Clone(clone, source, 0, Layout.PagesPerExtent, version, 0);

    private PageStatus Write(SegmentId id, int page, byte fill)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        *image = fill;
        return _pool.Write(id, page, Next(), image, out _);
    }

    private byte[] Read(SegmentId id)
    {
        byte[] pages = new byte[Pages];
        for (int page = 0; page < Pages; page++)
        {
            _pool.Read(id, page, out byte* image, out _);
            pages[page] = image == null ? (byte)0 : *image;
        }
        return pages;
    }

    private void CheckCut(Dictionary<SegmentId, byte[]> expected)
    {
        Dictionary<SegmentId, byte[]> found = expected.ToDictionary(static it => it.Key, static _ => new byte[Pages]);
        var extent = new CutExtent();
        byte[] image = new byte[Layout.PageSize];
        for (int cursor = 1; _pool.NextOfCut(ref cursor, extent); )
        {
            for (int i = 0; i < extent.Count; i++)
            {
                extent.CopyTo(i, image);
                found[new SegmentId(extent.Segment)][extent.Pages[i]] = image[0];
            }
            if (extent.Segment != 0)
                _pool.SavedExtent(extent);
        }
        _pool.EndCut();
        Assert.All(expected, it => Assert.Equal(it.Value, found[it.Key]));
    }
}
