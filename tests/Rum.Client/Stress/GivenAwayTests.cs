using System.Diagnostics;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;

namespace Rum.Stress.Tests;

/// <summary>
/// A program that gives remote memory to the kernel (madvise), beside a pager that looks at it, fetches it and takes it
/// away.
/// </summary>
public sealed unsafe class GivenAwayTests
{
    private const int Page = Layout.PageSize;
    private const int Pages = 1024;
    private const int Threads = 3;
    private const int Rounds = 60_000;

    // Busy machines get through fewer rounds.
    private static readonly TimeSpan Enough = TimeSpan.FromSeconds(Soak.Or(5, 40));

    public static TheoryDataRow[] Modes => [new(PagerMode.Move), new(PagerMode.Copy)];

    /// <summary>What was stored last, or zeros; and what was read once stays until the next store.</summary>
    [Theory]
    [MemberData(nameof(Modes))]
    internal void Pages_given_to_the_kernel_are_zeros_or_what_they_were_and_stay_that(PagerMode mode)
    {
        PagerFixture rum = new(mode);
        nint at = rum.Map(Pages * (long)Page);
        string? wrong = null;
        bool stop = false;
        List<Thread> threads =
        [
            .. Enumerable.Range(0, Threads).Select(index => new Thread(() => Give(at, index, ref wrong))),
        ];
        Thread flushes = new(() =>
        {
            while (!Volatile.Read(ref stop))
                if (rum.Pager.Flush(0, 0) != RumError.None)
                    Interlocked.CompareExchange(ref wrong, "Flush failed", null);
        });
        foreach (Thread thread in threads)
            thread.Start();
        flushes.Start();
        foreach (Thread thread in threads)
            Assert.True(thread.Join(PagerFixture.PatienceMs), "a thread hangs");
        Volatile.Write(ref stop, true);
        Assert.True(flushes.Join(PagerFixture.PatienceMs), "a flush hangs");
        Assert.Null(wrong);
        Assert.InRange(rum.Pager.Statistics.ResidentBytes, 0, rum.Pager.Statistics.CacheBytes);
        // Not where it failed: that would hang too.
        rum.Dispose();
    }

    [Theory]
    [MemberData(nameof(Modes))]
    internal void A_page_that_was_read_as_zeros_is_zeros_for_who_maps_it_next(PagerMode mode)
    {
        using PagerFixture rum = new(mode);
        SegmentHandle segment = rum.Segment(Pages * (long)Page);
        nint at = rum.Map(Pages * (long)Page, segment: segment);
        for (int p = 0; p < Pages; p++)
            Native.Store(at + p * Page, 7);
        Assert.Equal(RumError.None, rum.Pager.Flush(0, 0));
        const int Last = Pages - 8;
        for (int p = Last; p < Pages; p++)
            Assert.Equal(7u, Native.Load(at + p * Page));
        Assert.Equal(0, Native.Madvise(at + Last * Page, 8 * Page, Native.DontNeed));
        for (int p = 0; p < Last; p++)
            Assert.Equal(7u, Native.Load(at + p * Page));
        ulong found = Native.Load(at + Last * Page);
        Assert.Equal(RumError.None, rum.Pager.Unmap(at, writeBack: true));
        nint again = rum.Map(Pages * (long)Page, fresh: false, segment: segment);
        Assert.Equal(found, Native.Load(again + Last * Page));
    }

    private static void Give(nint memory, int index, ref string? wrong)
    {
        ulong[] last = new ulong[Pages];
        ulong random = (ulong)index + 1;
        long start = Stopwatch.GetTimestamp();
        for (
            ulong n = 1;
            n <= Rounds && Volatile.Read(ref wrong) is null && Stopwatch.GetElapsedTime(start) < Enough;
            n++
        )
        {
            random = random * 6364136223846793005 + 1442695040888963407;
            // Half of the touches go to few pages, which stay.
            int page = (int)(random >> 33) % ((random >> 32 & 1) == 0 ? Pages : 48) / Threads * Threads + index;
            if (page >= Pages)
                continue;
            nint at = memory + page * Page;
            ulong found = Native.Load(at);
            if (found != last[page])
            {
                Interlocked.CompareExchange(ref wrong, $"page {page} is {found:x}, not {last[page]:x}", null);
                return;
            }

            Native.Store(at, last[page] = n << 8 | (uint)index | 0x80);
            if ((random >> 40 & 3) != 0)
                continue;
            Native.Madvise(at, Page, Native.DontNeed);
            found = Native.Load(at);
            if (found != 0 && found != last[page])
                Interlocked.CompareExchange(
                    ref wrong,
                    $"page {page} is {found:x} after it was given away: neither 0 nor {last[page]:x}",
                    null
                );
            last[page] = found;
        }
    }
}
