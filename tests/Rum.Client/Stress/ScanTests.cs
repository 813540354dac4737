using Rum.Core;
using Rum.Pager;

namespace Rum.Stress.Tests;

public sealed class ScanTests
{
    private const int Page = Layout.PageSize,
        Pages = 48 << 10;

    [Fact]
    public async Task Stores_behind_a_scan_are_kept()
    {
        using PagerFixture rum = new(PagerMode.Auto, cacheBytes: 64 << 20, requests: 2048);
        nint at = rum.Map(Pages * Page);
        for (int page = 0; page < Pages; page++)
            Native.Store(at + (page * Page), (ulong)page + 1);
        Assert.Equal(RumError.None, rum.Pager.FlushAndDrop(0, 0));
        int reached = 0;
        Scan();

        // Where the pages of the scan are just leaving.
        ulong[] stored = new ulong[Pages];
        Task scanning = Task.Factory.StartNew(
            Scan,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        for (var random = new Random(1); !scanning.IsCompleted; Thread.Yield())
            if (Volatile.Read(ref reached) - random.Next(100, 1500) is > Pages / 2 and int page)
                Native.Store(at + (page * Page) + 8, ++stored[page]);
        await scanning;

        Assert.Equal(RumError.None, rum.Pager.FlushAndDrop(0, 0));
        for (int page = 0; page < Pages; page++)
            Assert.Equal(stored[page], Native.Load(at + (page * Page) + 8));
        Assert.Empty(rum.Log);

        void Scan()
        {
            for (int page = 0; page < Pages; Volatile.Write(ref reached, ++page))
                Assert.Equal((ulong)page + 1, Native.Load(at + (page * Page)));
        }
    }
}
