using Rum.Core;

namespace Rum.Silo.StateMachine;

/// <summary>What the council accepts as a name, a time and a size.</summary>
internal static class CouncilLimits
{
    /// <summary>The longest name of anything, in characters.</summary>
    public const int NameMax = 255;

    /// <summary>The most segments or sessions in one answer.</summary>
    public const int ListMax = 256;

    public static bool IsSnapshotName(string name) =>
        name.Length <= NameMax && !name.Any(static c => char.IsControl(c) || c is '/' or '\\');

    // What can be said as a date.
    public static bool IsTime(long timeMs) => timeMs >= 0 && timeMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    public static Refusal? CheckSize(long size) =>
        size is > 0 and <= Layout.MaxSegmentSize
            ? null
            : new Refusal(
                RumError.InvalidArgument,
                $"a segment has 1 byte to {ByteText.Format(Layout.MaxSegmentSize)}; {size} bytes were requested."
            );
}
