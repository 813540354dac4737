namespace Rum.KeyValue.Geo;

/// <summary>A circle or a box around a centre; the sizes are metres from the centre.</summary>
internal readonly record struct Area(Position Centre, double HalfWidth, double HalfHeight, bool IsBox)
{
    /// <summary>The degrees north and south of the centre that it may reach.</summary>
    public double LatitudeReach => double.RadiansToDegrees(HalfHeight / Position.EarthMetres);

    /// <summary>The same east and west; a degree is shortest at the edge that is nearer to a pole.</summary>
    public double LongitudeReach
    {
        get
        {
            double edge = double.DegreesToRadians(Math.Abs(Centre.Latitude) + LatitudeReach),
                angle = HalfWidth / Position.EarthMetres / 2,
                sine = Math.Sin(angle) / Math.Cos(edge);
            return edge < Math.PI / 2 && angle < Math.PI / 2 && sine < 1
                ? double.RadiansToDegrees(2 * Math.Asin(sine))
                : 180;
        }
    }

    public bool Contains(Position point) =>
        IsBox
            ? Centre.MetresNorthOrSouthTo(point) <= HalfHeight
                && point.MetresTo(point with { Longitude = Centre.Longitude }) <= HalfWidth
            : Centre.MetresTo(point) <= HalfWidth;
}
