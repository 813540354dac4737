namespace Rum.SharedMap.Wire;

/// <summary>The limits that clients and silos both enforce.</summary>
internal static class MapLimits
{
    public const int KeyBytesMax = 1024;
    public const int ValueBytesMax = 8 << 20;
    public const int NameLengthMax = 100;

    /// <summary>What the partitions of an empty map take.</summary>
    public const long SizeLimitMin = 1 << 20;

    /// <summary>Part of the stored format: a key's hash selects one of these.</summary>
    public const int Partitions = Core.Council.SegmentTag.MapPartitions;

    /// <summary>The endpoint's default port, above the silo's own.</summary>
    public const int PortOffset = 60;

    /// <summary>Longer than any <see cref="TimeSpan"/>, and safe to add to a Unix time.</summary>
    public const long LifetimeMsMax = 1L << 50;

    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameLengthMax
        && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');
}
