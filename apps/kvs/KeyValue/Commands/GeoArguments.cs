using System.Globalization;
using System.Text;
using Rum.KeyValue.Geo;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>Positions and distances as the geo commands take and give them.</summary>
internal static class GeoArguments
{
    public static Position PositionOf(Grid grid, byte[] longitude, byte[] latitude)
    {
        var point = new Position(NumberOf(longitude), NumberOf(latitude));
        return grid.Contains(point)
            ? point
            : throw new CommandException(
                $"ERR invalid longitude,latitude pair {Fixed(point.Longitude, "F6")},{Fixed(point.Latitude, "F6")}"
            );
    }

    public static double NumberOf(byte[] word, string error = "ERR value is not a valid float") =>
        Floats.TryRead(word, out double number) ? number : throw new CommandException(error);

    public static double MetresOf(byte[] unit) =>
        Encoding.Latin1.GetString(unit).ToLowerInvariant() switch
        {
            "m" => 1,
            "km" => 1000,
            "ft" => 0.3048,
            "mi" => 1609.34,
            _ => throw new CommandException("ERR unsupported unit provided. please use M, KM, FT, MI"),
        };

    public static string DistanceText(double distance) => Fixed(distance, "F4");

    public static byte[] DegreesText(double degrees) =>
        Encoding.ASCII.GetBytes(Fixed(degrees, "F17").TrimEnd('0').TrimEnd('.'));

    private static string Fixed(double number, string format) =>
        double.IsFinite(number) ? number.ToString(format, CultureInfo.InvariantCulture)
        : number < 0 ? "-inf"
        : "inf";
}
