using System.Runtime.InteropServices;

namespace Rum.Unit.Tests.Pager;

// Long scans.
public sealed partial class PagerEngineTests
{
    private const int ScanCache = 8192;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_scan_has_few_faults(bool downwards)
    {
        const int Pages = 6 * ScanCache;
        nint at = StartFilled(ScanCache, Pages);
        int[] order = [.. Enumerable.Range(0, Pages).Select(page => downwards ? Pages - 1 - page : page)];
        TouchAll(at, order[..(2 * ScanCache)], out _);

        TouchAll(at, order[(2 * ScanCache)..(3 * ScanCache)], out long faults);

        // An extent's border may be among them.
        Assert.InRange(faults, 1, (ScanCache / 256) + 8);
        // The scan has not pushed all else out.
        Assert.InRange(order[..(2 * ScanCache)].Count(page => IsThere(at, page)), ScanCache / 2, ScanCache);
        TouchAll(at, order[(3 * ScanCache)..], out _);
        _engine.CheckInvariants();
    }

    [Fact]
    public void A_scan_that_changes_its_pages_loses_none()
    {
        const int Pages = 6 * ScanCache;
        nint at = StartFilled(ScanCache, Pages);
        TouchAll(at, Enumerable.Range(0, 2 * ScanCache), out _);
        for (int page = 2 * ScanCache; page < Pages; page++)
        {
            Touch(at, page);
            Marshal.WriteInt32(at + (page * Page) + 8, -page);
        }

        for (int page = 2 * ScanCache; page < Pages; page++)
        {
            Touch(at, page);
            Assert.Equal(-page, Marshal.ReadInt32(at + (page * Page) + 8));
        }
        _engine.CheckInvariants();
    }

    [Fact]
    public void A_scan_that_looks_back_by_a_third_of_its_cache_fetches_few_pages_twice()
    {
        const int Pages = 6 * ScanCache,
            Back = ScanCache / 3;
        nint at = StartFilled(ScanCache, Pages);
        long before = _engine.Statistics(0).PagesFetched;

        TouchAll(
            at,
            Enumerable.Range(0, Pages).SelectMany(static page => new[] { page, Math.Max(page - Back, 0) }),
            out _
        );

        Assert.InRange(_engine.Statistics(0).PagesFetched - before, Pages, Pages + (Pages / 10));
    }

    [Fact]
    public void Blocks_stay_longer_behind_a_scan_when_scattered_faults_need_them_again()
    {
        const int Pages = 6 * ScanCache,
            Back = ScanCache / 8;
        nint at = StartFilled(ScanCache, Pages);
        var random = new Random(1);

        TouchAll(
            at,
            Enumerable.Range(0, Pages).SelectMany(page => new[] { page, Math.Max(page - random.Next(Back), 0) }),
            out long faults
        );

        Assert.InRange(faults, 0, Pages / 64);
    }

    [Fact]
    public void Blocks_beside_a_busy_one_come_in_few_faults()
    {
        const int Blocks = ScanCache / 64,
            Stride = 3 * 64;
        nint at = StartFilled(ScanCache, Blocks * Stride, neighbours: true);
        var random = new Random(1);

        TouchAll(
            at,
            Enumerable
                .Range(0, Blocks)
                .SelectMany(block => Enumerable.Range(block * Stride, 64).OrderBy(_ => random.Next())),
            out long faults
        );

        Assert.InRange(faults, Blocks, 5 * Blocks);
    }

    [Fact]
    public void A_loop_that_fits_into_a_full_cache_ends_up_all_there()
    {
        const int Loop = ScanCache * 9 / 10;
        nint at = StartFilled(ScanCache, 2 * ScanCache);
        TouchAll(at, Enumerable.Range(0, ScanCache).Select(static page => ScanCache + (page * 7 % ScanCache)), out _);
        Assert.InRange(FetchedFor(at, [.. Enumerable.Range(0, Loop)], laps: 32), Loop, 7 * Loop);
        TouchAll(at, Enumerable.Range(0, Loop), out long faults);
        Assert.Equal(0, faults);
    }
}
