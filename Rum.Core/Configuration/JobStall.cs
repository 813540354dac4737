using System.Globalization;

namespace Rum.Core.Configuration;

/// <summary>The share of its time that <c>rum run --max-stall</c> lets a job wait.</summary>
internal static class JobStall
{
    public const string Variable = "RUM_RUN_MAX_STALL";
    public const string Expected = "a percentage from 0.01% to 50%, such as 2%";

    /// <summary>The percent sign is required, because 0.02 could mean either.</summary>
    public static bool TryParse(string text, out double share)
    {
        share = 0;
        if (text.Trim() is not [.. var number, '%'])
            return false;
        bool isNumber = double.TryParse(
            number.TrimEnd(),
            NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture,
            out double percent
        );
        share = percent / 100;
        return isNumber && percent is >= 0.01 and <= 50;
    }
}
