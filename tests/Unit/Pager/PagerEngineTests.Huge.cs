using System.Runtime.InteropServices;

namespace Rum.Unit.Tests.Pager;

// Long scans, on a machine with huge pages.
public sealed partial class PagerEngineTests
{
    private const int Huge = 256,
        HugeCache = 32 * Huge;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_scan_uses_a_few_huge_pages_over_and_over(bool downwards)
    {
        const int Pages = 6 * HugeCache;
        nint at = StartFilled(HugeCache, Pages, Huge);
        int[] order = [.. Enumerable.Range(0, Pages).Select(page => downwards ? Pages - 1 - page : page)];
        TouchAll(at, order[..(2 * HugeCache)], out _);
        int made = _memory.HugeMade;

        TouchAll(at, order[(2 * HugeCache)..(3 * HugeCache)], out long faults);

        // An extent's border may be among them.
        Assert.InRange(faults, 1, (HugeCache / Huge) + 8);
        Assert.Equal(made, _memory.HugeMade);
        Assert.True(IsThere(at, order[HugeCache / 4]), "the scan has pushed all else out");
        TouchAll(at, order[(3 * HugeCache)..], out _);
        _engine.CheckInvariants();
    }

    [Fact]
    public void A_scan_that_changes_its_pages_loses_none_and_goes_on_without_huge_ones()
    {
        const int Pages = 6 * HugeCache;
        nint at = StartFilled(HugeCache, Pages, Huge);
        TouchAll(at, Enumerable.Range(0, 2 * HugeCache), out _);
        for (int page = 2 * HugeCache; page < Pages; page++)
        {
            Touch(at, page);
            Marshal.WriteInt32(at + (page * Page) + 8, -page);
        }

        Assert.InRange(_memory.HugeMade, 1, HugeCache / Huge / 2);
        for (int page = 2 * HugeCache; page < Pages; page++)
        {
            Touch(at, page);
            Assert.Equal(-page, Marshal.ReadInt32(at + (page * Page) + 8));
        }
        _engine.CheckInvariants();
    }

    [Fact]
    public void A_scan_that_looks_back_by_less_than_its_cache_fetches_few_pages_twice()
    {
        const int Pages = 6 * HugeCache,
            Back = HugeCache / 2;
        nint at = StartFilled(HugeCache, Pages, Huge);
        long before = _engine.Statistics(0).PagesFetched;

        TouchAll(
            at,
            Enumerable.Range(0, Pages).SelectMany(static page => new[] { page, Math.Max(page - Back, 0) }),
            out _
        );

        Assert.InRange(_engine.Statistics(0).PagesFetched - before, Pages, Pages + (Pages / 10));
    }

    [Fact]
    public void A_loop_that_fits_into_a_full_cache_is_soon_all_there()
    {
        const int Loop = HugeCache * 9 / 10;
        nint at = StartFilled(HugeCache, 2 * HugeCache, Huge);
        TouchAll(at, Enumerable.Range(0, HugeCache).Select(static page => HugeCache + (page * 7 % HugeCache)), out _);
        long faults = 0;
        for (int round = 0; round < 4; round++)
            TouchAll(at, Enumerable.Range(0, Loop), out faults);

        Assert.NotEqual(0, _memory.HugeMade);
        Assert.Equal(0, faults);
    }
}
