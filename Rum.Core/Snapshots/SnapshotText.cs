using System.Globalization;

namespace Rum.Core.Council;

/// <summary>Phrases about snapshots that the council, the silos and the command line share.</summary>
internal static class SnapshotText
{
    /// <summary>The names of scheduled snapshots start with this.</summary>
    public const string AutoPrefix = "auto-";

    private const int NamedMax = 5;

    /// <summary>Names the segments that had lost pages before a snapshot; empty for none.</summary>
    public static string Lacks(IReadOnlyList<string> segments) =>
        segments.Count == 0 ? "" : "lacks the lost pages of " + Segments(segments, segments.Count);

    /// <summary>For operators, who also meet the bare key in metrics and on routes that need no credentials.</summary>
    public static string NameAndKey(string? name, string key) =>
        string.IsNullOrEmpty(name) ? key : $"'{UserText.Printable(name)}' ({key})";

    /// <summary>"segment A", or "segments A, B and 7 more".</summary>
    public static string Segments(IReadOnlyList<string> keys, long count) =>
        $"{(count == 1 ? "segment" : "segments")} {string.Join(", ", keys.Take(NamedMax))}"
        + (count > Math.Min(keys.Count, NamedMax) ? $" and {count - Math.Min(keys.Count, NamedMax)} more" : "");

    /// <summary>The next step for a silo that may never return. Ends a message, so that it can be copied.</summary>
    public static string GiveUp(string silo, int id) =>
        $"If its machine is gone for good, run: {Advice.GiveUp(silo, id)}";

    public static string Utc(long timeMs) =>
        DateTimeOffset
            .FromUnixTimeMilliseconds(timeMs)
            .ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}
