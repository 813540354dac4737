using System.Globalization;
using Rum.Core;

namespace Rum.Pager.Session;

/// <summary>The two sentences at the end of <c>rum run --stats</c>.</summary>
internal static class MemoryAdvice
{
    internal static string For(PagerStatistics pager)
    {
        long cache = pager.RefaultCacheBytes;
        if (cache == 0)
            return "The job never waited for a page that had been evicted.\n"
                + "More local memory would not spare it faults.\n";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"The job waited {pager.WaitedNs / 1e9:F1} s for {pager.Faults:N0} page faults, with a local cache of "
                + $"{ByteText.Format(cache)}.\nIt would have had about {Round(pager.FaultsWithHalfMore):N0} with 1.5 "
                + $"times that memory ({ByteText.Format(cache / 2)} more), and about "
                + $"{Round(pager.FaultsWithTwice):N0} with twice as much.\n"
        );
    }

    // Down to two significant digits.
    private static long Round(long count) => count < 100 ? count : 10 * Round(count / 10);
}
