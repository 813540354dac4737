using System.Globalization;

namespace Rum.Core.Configuration;

/// <summary>
/// Durations as systemd and Kubernetes write them ("500ms", "5min", "1h30m", "1d"), or a bare number of seconds.
/// </summary>
internal static class TimeSpanText
{
    /// <summary>What a length of time looks like, for error messages.</summary>
    public const string Expected = "a time such as 10s, 500ms or 2m";

    /// <summary>Reads a length of time. False when it isn't one, is negative, or exceeds a day.</summary>
    public static bool TryParse(string? text, out TimeSpan time)
    {
        time = default;
        ReadOnlySpan<char> rest = text.AsSpan().Trim();
        double seconds = 0;
        bool first = true;
        do
        {
            ReadOnlySpan<char> digits = Quantity.Split(rest, out rest);
            int letters = 0;
            while (letters < rest.Length && char.IsLetter(rest[letters]))
                letters++;
            ReadOnlySpan<char> unit = rest[..letters];
            rest = rest[letters..];
            // "1h30" and "1 2" are more likely mistakes than sums of seconds.
            if (unit.IsEmpty && !(first && rest.IsEmpty))
                return false;
            if (!double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double n))
                return false;
            seconds += InSeconds(n, unit);
            first = false;
        } while (!rest.IsEmpty);
        if (seconds is not (>= 0 and <= 86400))
            return false;
        time = TimeSpan.FromSeconds(seconds);
        return true;
    }

    // The units of systemd.time(7) up to a day, which include those of Kubernetes. NaN for any other.
    private static double InSeconds(double number, ReadOnlySpan<char> unit) =>
        unit switch
        {
            "us" or "usec" or "µs" => number / 1_000_000,
            "ms" or "msec" => number / 1000,
            "" or "s" or "sec" or "second" or "seconds" => number,
            "m" or "min" or "minute" or "minutes" => number * 60,
            "h" or "hr" or "hour" or "hours" => number * 3600,
            "d" or "day" or "days" => number * 86400,
            _ => double.NaN,
        };

    /// <summary>Writes a length of time so that <see cref="TryParse"/> reads the same one.</summary>
    public static string Format(TimeSpan time) =>
        time.TotalMilliseconds % 1000 == 0
            ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0}s")
            : string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0.###}ms");
}
