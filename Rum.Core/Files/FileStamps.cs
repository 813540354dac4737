using System.Runtime.InteropServices;

namespace Rum.Core;

/// <summary>A file's times, in nanoseconds since 1970, and its owner. Directories store this layout.</summary>
[StructLayout(LayoutKind.Sequential)]
internal record struct FileStamps
{
    public long ModifiedNs;
    public long ChangedNs;
    public long AccessedNs;

    /// <summary>0 for whoever has mounted the directory, otherwise an id plus 1.</summary>
    public uint User,
        Group;

    public static FileStamps At(long ns) =>
        new()
        {
            ModifiedNs = ns,
            ChangedNs = ns,
            AccessedNs = ns,
        };

    public static long NsOf(DateTime utc) => (utc - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
}
