using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>
/// How much more memory the job may use: by the machine's available memory, and by the limits of this process's cgroup
/// (v1 or v2) and its ancestors. Each keeps a reserve for what is not paged.
/// </summary>
internal sealed class FreeMemory : IDisposable
{
    private const long ReserveMin = 4L << 20,
        ReserveMax = 512L << 20,
        Unlimited = 1L << 60;
    private const int ReservePart = 20;

    private readonly byte[] _text = new byte[8192];
    private readonly List<Group> _groups = [];
    private readonly int _machine;
    private readonly int _events = -1;
    private long _kills;

    /// <param name="root">The directory that holds proc and sys.</param>
    internal FreeMemory(string root = "/")
    {
        _machine = ProcFile.Open(Path.Join(root, "proc/meminfo"));
        string list = Path.Join(root, "proc/self/cgroup");
        foreach (string line in File.Exists(list) ? File.ReadAllLines(list) : [])
        {
            if (line.Split(':', 3) is not [_, var controllers, var own])
                continue;
            bool unified = controllers.Length == 0;
            if (!unified && !controllers.Split(',').Contains("memory"))
                continue;
            // A container without a cgroup namespace sees the host's path, but has its own group at the top.
            for (string? group = own; group is not null; group = Path.GetDirectoryName(group))
            {
                string folder = Path.Join(root, unified ? "sys/fs/cgroup" : "sys/fs/cgroup/memory", group);
                if (Group.Open(folder, unified) is not { } opened)
                    continue;
                _groups.Add(opened);
                if (_events < 0)
                    _events = ProcFile.Open(Path.Join(folder, unified ? "memory.events" : "memory.oom_control"));
            }
        }
        TakeKills();
    }

    /// <summary>The smallest limit at the last measurement, in bytes.</summary>
    internal long Limit { get; private set; }

    /// <summary>What a limit leaves to the kernel, to stacks, and for the time between two measurements.</summary>
    internal static long ReserveOf(long limit) => Math.Clamp(limit / ReservePart, ReserveMin, ReserveMax);

    /// <summary>In bytes; negative if so much should be given back.</summary>
    internal long Measure()
    {
        ReadOnlySpan<byte> machine = ProcFile.Read(_machine, _text);
        Limit = ProcFile.NumberAfter(machine, "MemTotal:"u8, Unlimited >> 10) << 10;
        long total = Limit,
            free = (ProcFile.NumberAfter(machine, "MemAvailable:"u8, Unlimited >> 10) << 10) - ReserveOf(total);
        foreach (Group group in _groups)
        {
            long limit = Math.Min(Number(group.Limit, Unlimited), Number(group.High, Unlimited));
            if (limit >= total)
                continue;
            Limit = Math.Min(Limit, limit);
            long unused = limit - ReserveOf(limit) - Number(group.Usage, 0);
            if (unused < free)
                free = Math.Min(free, unused + Reclaimable(group, limit));
        }
        return free;
    }

    /// <summary>Whether the kernel has killed a process of the group for lack of memory since the last call.</summary>
    internal bool TakeKills()
    {
        long before = _kills;
        _kills = ProcFile.NumberAfter(ProcFile.Read(_events, _text), "\noom_kill "u8);
        return _kills > before;
    }

    public void Dispose()
    {
        foreach (int file in _groups.SelectMany(static it => new[] { it.Limit, it.High, it.Usage, it.Statistics }))
            PagerNative.Close(file);
        PagerNative.Close(_machine);
        PagerNative.Close(_events);
    }

    // Cached files give way, but the program's code should not have to.
    private long Reclaimable(Group group, long limit)
    {
        ReadOnlySpan<byte> text = ProcFile.Read(group.Statistics, _text);
        bool unified = group.IsUnified;
        long files =
            ProcFile.NumberAfter(text, unified ? "\ninactive_file "u8 : "\ntotal_inactive_file "u8)
            + ProcFile.NumberAfter(text, unified ? "\nactive_file "u8 : "\ntotal_active_file "u8);
        long mapped = ProcFile.NumberAfter(text, unified ? "\nfile_mapped "u8 : "\ntotal_mapped_file "u8);
        return Math.Max(files - Math.Min(mapped, limit / 4), 0);
    }

    private long Number(int file, long missing) =>
        file < 0 ? missing : ProcFile.NumberAfter(ProcFile.Read(file, _text), ""u8, missing);

    private readonly record struct Group(bool IsUnified, int Limit, int High, int Usage, int Statistics)
    {
        internal static Group? Open(string folder, bool unified) =>
            ProcFile.Open(Path.Join(folder, unified ? "memory.max" : "memory.limit_in_bytes")) is >= 0 and var limit
                ? new Group(
                    unified,
                    limit,
                    unified ? ProcFile.Open(Path.Join(folder, "memory.high")) : -1,
                    ProcFile.Open(Path.Join(folder, unified ? "memory.current" : "memory.usage_in_bytes")),
                    ProcFile.Open(Path.Join(folder, "memory.stat"))
                )
                : null;
    }
}
