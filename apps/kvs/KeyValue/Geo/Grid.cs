namespace Rum.KeyValue.Geo;

/// <summary>
/// Turns positions into scores: 26 bits each of latitude and longitude, interleaved, so that the scores of a cell of
/// any size form one range.
/// </summary>
internal sealed class Grid(double latitudeMax)
{
    private const int Bits = 26;
    private const double Cells = 1 << Bits;

    /// <summary>That of Redis, which ends where the Web Mercator projection does.</summary>
    public static Grid Redis { get; } = new(85.05112878);

    /// <summary>That of standard geohashes, and of stores in which the engine encoded positions.</summary>
    public static Grid PoleToPole { get; } = new(90);

    public bool Contains(Position point) => Math.Abs(point.Longitude) <= 180 && Math.Abs(point.Latitude) <= latitudeMax;

    /// <summary>The 11 letters of a point's standard geohash, of which the last carries no information.</summary>
    public static string HashOf(Position point)
    {
        long score = PoleToPole.ScoreOf(point);
        IEnumerable<int> shifts = Enumerable.Range(1, 10).Select(static letter => (2 * Bits) - (5 * letter));
        return string.Concat(shifts.Select(shift => "0123456789bcdefghjkmnpqrstuvwxyz"[(int)(score >> shift) & 31]))
            + '0';
    }

    public long ScoreOf(Position point) =>
        Interleave(IndexOf(point.Latitude, latitudeMax), IndexOf(point.Longitude, 180));

    /// <summary>The centre of a score's cell.</summary>
    public Position PositionOf(double score) =>
        new(CentreOf(EveryOtherBit((long)score >> 1), 180), CentreOf(EveryOtherBit((long)score), latitudeMax));

    /// <summary>Ranges of scores, in order and without their ends, that hold all points of an area.</summary>
    public List<(long From, long Until)> Cover(Area area)
    {
        (double east, double north) = (area.LongitudeReach, area.LatitudeReach);
        // A cell is at least a quarter of the area each way.
        int level = (int)Math.Clamp(Math.Log2(Math.Min(720 / east, 4 * latitudeMax / north)), 0, Bits),
            shift = Bits - level;
        // A point is found by the centre of its smallest cell, which may round either way: hence one more of those.
        long west = (IndexOf(area.Centre.Longitude - east, 180) - 1) >> shift,
            eastmost = (IndexOf(area.Centre.Longitude + east, 180) + 1) >> shift,
            south = Math.Max(0, IndexOf(Math.Max(area.Centre.Latitude - north, -90), latitudeMax) - 1) >> shift,
            northmost = (IndexOf(Math.Min(area.Centre.Latitude + north, latitudeMax), latitudeMax) + 1) >> shift,
            last = (1L << level) - 1;
        SortedSet<long> cells = [];
        for (long row = south; row <= Math.Min(northmost, last); row++)
        {
            for (long column = west; column <= eastmost; column++)
                cells.Add(Interleave(row, column & last));
        }
        List<(long From, long Until)> ranges = [];
        foreach (long cell in cells)
        {
            (long from, long until) = (cell << (2 * shift), (cell + 1) << (2 * shift));
            if (ranges.Count > 0 && ranges[^1].Until == from)
                ranges[^1] = (ranges[^1].From, until);
            else
                ranges.Add((from, until));
        }
        return ranges;
    }

    private static long IndexOf(double degrees, double max) => (long)Math.Floor((degrees + max) / (2 * max) * Cells);

    private static double CentreOf(long index, double max)
    {
        double low = -max + (index / Cells * (2 * max)),
            high = -max + ((index + 1) / Cells * (2 * max));
        return Math.Clamp((low + high) / 2, -max, max);
    }

    private static long Interleave(long even, long odd)
    {
        long both = 0;
        for (int bit = 0; bit <= Bits; bit++)
            both |= (((even >> bit) & 1) | (((odd >> bit) & 1) << 1)) << (2 * bit);
        return both;
    }

    private static long EveryOtherBit(long both)
    {
        long half = 0;
        for (int bit = 0; bit < 32; bit++)
            half |= ((both >> (2 * bit)) & 1) << bit;
        return half;
    }
}
