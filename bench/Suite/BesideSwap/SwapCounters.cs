using System.Globalization;

namespace Rum.Bench;

/// <summary>The kernel's counters of swapping and of one disk, from now on. They cover the whole machine.</summary>
/// <param name="device">The disk's numbers, as major:minor.</param>
internal sealed class SwapCounters(string device)
{
    // Fields of a block device's stat file. The milliseconds of each kind come three fields after its count.
    private const int Reads = 0,
        Writes = 4,
        MsOffset = 3;

    private readonly Dictionary<string, long> _memory = ReadMemory();
    private readonly (string Device, long[]? Fields) _disk = (device, ReadDisk(device));

    public RunCounts AddTo(RunCounts counts)
    {
        Dictionary<string, long> memory = ReadMemory();
        long[]? disk = ReadDisk(_disk.Device);
        return counts with
        {
            Faults = Since("pgmajfault"),
            PagesIn = Since("pswpin"),
            PagesOut = Since("pswpout"),
            DiskReadUs = MeanUs(Reads),
            DiskWriteUs = MeanUs(Writes),
        };

        long Since(string name) => memory[name] - _memory[name];

        double? MeanUs(int kind) =>
            disk is not null && _disk.Fields is { } before && disk[kind] > before[kind]
                ? 1e3 * (disk[kind + MsOffset] - before[kind + MsOffset]) / (disk[kind] - before[kind])
                : null;
    }

    private static Dictionary<string, long> ReadMemory() =>
        File.ReadLines("/proc/vmstat")
            .Select(static line => line.Split(' '))
            .ToDictionary(static fields => fields[0], static fields => Number(fields[1]));

    // A file system such as btrfs has no device of its own.
    private static long[]? ReadDisk(string device) =>
        $"/sys/dev/block/{device}/stat" is var path && File.Exists(path)
            ? [.. File.ReadAllText(path).Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Number)]
            : null;

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
