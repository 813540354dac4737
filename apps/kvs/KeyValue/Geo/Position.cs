namespace Rum.KeyValue.Geo;

/// <summary>A point on the earth, in degrees.</summary>
internal readonly record struct Position(double Longitude, double Latitude)
{
    /// <summary>Redis takes the earth for a sphere of this radius.</summary>
    public const double EarthMetres = 6372797.560856;

    private const double Radian = Math.PI / 180;

    /// <summary>The great-circle distance, by the haversine formula.</summary>
    public double MetresTo(Position other)
    {
        double across = Math.Sin(((other.Longitude * Radian) - (Longitude * Radian)) / 2);
        if (across == 0)
            return MetresNorthOrSouthTo(other);
        (double from, double to) = (Latitude * Radian, other.Latitude * Radian);
        double along = Math.Sin((to - from) / 2);
        return 2
            * EarthMetres
            * Math.Asin(Math.Sqrt((along * along) + (Math.Cos(from) * Math.Cos(to) * across * across)));
    }

    /// <summary>The distance between their latitudes.</summary>
    public double MetresNorthOrSouthTo(Position other) =>
        EarthMetres * Math.Abs((other.Latitude * Radian) - (Latitude * Radian));
}
