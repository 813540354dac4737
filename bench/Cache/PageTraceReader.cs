using Rum.Core.Cache;

namespace Rum.Cache.Bench;

/// <summary>Reads what <see cref="PageTraceWriter"/> noted.</summary>
internal static class PageTraceReader
{
    /// <summary>The uses in their order. Throws InvalidDataException where the file is something else.</summary>
    public static List<PageUse> Read(ReadOnlySpan<byte> file)
    {
        if (!file.StartsWith(PageTraceWriter.Magic))
            throw new InvalidDataException("not a trace of pages, or one of another version: record it again");
        var uses = new List<PageUse>();
        long page = 0;
        ulong number = 0;
        int shift = 0;
        foreach (byte part in file[PageTraceWriter.Magic.Length..])
        {
            number |= (ulong)(part & 0x7F) << shift;
            shift += 7;
            if (part >= 0x80)
                continue;
            page += (long)(number >> 5) ^ -(long)(number >> 4 & 1);
            uses.Add(new PageUse(page, (int)number & 3, (int)number >> 2 & 3));
            (number, shift) = (0, 0);
        }

        // A program that was killed may have left half a number.
        return uses;
    }

    /// <summary>
    /// Shortens the unused ranges between a trace's pages. A job's heap and its mappings are terabytes apart, and the
    /// replay has a table entry for each page from the first to the last.
    /// </summary>
    public static List<PageUse> CloseGaps(List<PageUse> uses)
    {
        const int RangeShift = 18;
        var places = new Dictionary<long, long>();
        long place = 0;
        foreach (long range in uses.Select(static use => use.Page >> RangeShift).Distinct().Order())
            places[range] = place += places.ContainsKey(range - 1) ? 1 : 2;
        return uses.ConvertAll(use =>
            use with
            {
                Page = places[use.Page >> RangeShift] << RangeShift | use.Page & (1 << RangeShift) - 1,
            }
        );
    }
}
