using System.Globalization;

namespace Rum.Bench;

/// <summary>One of a figure's values, and how it is written for a reader.</summary>
internal sealed record FigureUnit(Func<Figure, double> Value, Func<double, string> Format, bool MoreIsBetter = false)
{
    private const double PagesPerMib = 256;

    /// <summary>By their names in a page's markers.</summary>
    public static IReadOnlyDictionary<string, FigureUnit> All { get; } =
        new Dictionary<string, FigureUnit>
        {
            ["time"] = new(figure => figure.P50Us, Time),
            ["p99"] = new(figure => figure.P99Us, Time),
            ["size"] = new(figure => figure.Mib ?? 0, mib => $"{Number(mib)} MiB"),
            ["rate"] = new(figure => figure.OpsPerSecond, rate => $"{Number(rate)} per second", MoreIsBetter: true),
            ["pages"] = new(figure => figure.OpsPerSecond / PagesPerMib, Bandwidth, MoreIsBetter: true),
        };

    /// <summary>In the largest unit in which it rounds to at least 1.</summary>
    public static string Time(double microseconds) =>
        microseconds switch
        {
            < 0.9995 => $"{Number(microseconds * 1e3)} ns",
            < 999.5 => $"{Number(microseconds)} µs",
            < 999_500 => $"{Number(microseconds / 1e3)} ms",
            _ => $"{Number(microseconds / 1e6)} s",
        };

    private static string Bandwidth(double mibPerSecond) => $"{Number(mibPerSecond)} MiB/s";

    // Runs differ by more than a fourth significant digit could show.
    private static string Number(double value)
    {
        double rounded = double.Parse(value.ToString("G3", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
        string format = rounded switch
        {
            < 10 => "F2",
            < 100 => "F1",
            _ => "N0",
        };
        return rounded.ToString(format, CultureInfo.InvariantCulture);
    }
}
