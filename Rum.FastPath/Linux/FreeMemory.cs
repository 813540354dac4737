using System.Text;
using Rum.Core;

namespace Rum.FastPath.Linux;

/// <summary>
/// How much more a program may use: by the available memory of the machine and of its processes' NUMA nodes, and by the
/// limits of their cgroups (v1 or v2) and those groups' ancestors. Each keeps a reserve for what is not paged.
/// </summary>
internal sealed class FreeMemory : IDisposable
{
    /// <summary>However little is free, a program needs so many pages of cache to make progress.</summary>
    internal const long FloorPages = 1024;

    // Memory that is not paged grows by at most about one page in the first time.
    private const long GrowthNsPerPage = 2000,
        PauseNsMin = 6_000_000;

    private const long ReserveMin = 4L << 20,
        LeanReserveMin = 3L << 20,
        ReserveMax = 512L << 20,
        Unlimited = 1L << 60;
    private const int ReservePart = 20,
        LeanReservePart = 64;

    private readonly byte[] _text = new byte[8192];
    private readonly Dictionary<string, MemoryGroup> _groups = [];
    private readonly MemoryNodes _nodes;
    private readonly string _root;
    private readonly int _machine;
    private int _events = -1;
    private long _kills;
    private long _fileRefaults;
    private (long Total, long Available) _machineBytes;

    /// <param name="root">The directory that holds proc and sys.</param>
    internal FreeMemory(string root = "/")
    {
        (_root, _machine) = (root, ProcFile.Open(Path.Join(root, "proc/meminfo")));
        _nodes = new MemoryNodes(root, _text);
        Follow([]);
    }

    /// <summary>The smallest limit at the last measurement, in bytes.</summary>
    internal long Limit { get; private set; }

    /// <summary>What that limit leaves to the kernel, to stacks, and for the time between two measurements.</summary>
    internal long Reserve { get; private set; }

    /// <summary>The part of that reserve which a lean measurement would have counted as free.</summary>
    internal long ReserveBeyondLean => Reserve - ReserveOf(Limit, lean: true);

    /// <summary>The cgroup that had the least free memory at the last measurement; null for the machine.</summary>
    internal MemoryGroup? Tightest { get; private set; }

    /// <summary>Shared memory that this process maps. The kernel counts it as mapped files, like code.</summary>
    internal long MappedSharedBytes { get; set; }

    /// <summary>Observes the cgroups of these processes from now on, beside those of this one.</summary>
    internal void Follow(IEnumerable<string> processes)
    {
        HashSet<string> used = [];
        foreach (string process in processes.Prepend("self"))
        {
            FollowNodes(process);
            int list = ProcFile.Open(Path.Join(_root, "proc", process, "cgroup"));
            string lines = Encoding.UTF8.GetString(ProcFile.Read(list, _text));
            Descriptors.close(list);
            foreach (string line in lines.Split('\n'))
                if (
                    line.Split(':', 3) is [_, var controllers, var own]
                    && (controllers.Length == 0 || controllers.Split(',').Contains("memory"))
                )
                    Open(own, unified: controllers.Length == 0, used);
        }
        foreach (string folder in _groups.Keys.Except(used).ToArray())
        {
            _groups[folder].Dispose();
            _groups.Remove(folder);
        }
    }

    /// <summary>Observes the NUMA nodes of a process until it exits.</summary>
    internal void FollowNodes(string process) => _nodes.Follow(process);

    /// <summary>In bytes; negative if so much should be given back.</summary>
    /// <param name="lean">Keep a smaller reserve.</param>
    /// <param name="thorough">False: skip the files that were of no consequence at the last measurement.</param>
    internal long Measure(bool lean = false, bool thorough = true)
    {
        if (thorough || _machineBytes.Available < 2 * Limit)
        {
            ReadOnlySpan<byte> machine = ProcFile.Read(_machine, _text);
            long keptKib = MemoryNodes.KeptKib(machine, MappedSharedBytes >> 10);
            _machineBytes = (
                ProcFile.NumberAfter(machine, "MemTotal:"u8, Unlimited >> 10) << 10,
                (ProcFile.NumberAfter(machine, "MemAvailable:"u8, Unlimited >> 10) - keptKib) << 10
            );
        }
        (Limit, Tightest) = (_machineBytes.Total, null);
        long free = _machineBytes.Available - ReserveOf(Limit, lean);
        if (thorough)
            _nodes.Refresh(Environment.TickCount64);
        for (int set = 0; set < _nodes.Sets; set++)
        {
            if (_nodes.Measure(set) is (> 0 and var total, var available))
                (Limit, free) = (Math.Min(Limit, total), Math.Min(free, available - ReserveOf(total, lean)));
        }
        foreach (MemoryGroup group in _groups.Values)
        {
            if (thorough)
                group.ReadLimit(_text);
            if (group.Limit >= _machineBytes.Total)
                continue;
            Limit = Math.Min(Limit, group.Limit);
            long unused = group.Limit - ReserveOf(group.Limit, lean) - group.ReadUsage(_text);
            if (unused >= free)
                continue;
            if (thorough || group.Reclaimable > 0 || unused < -ReserveMin / 4)
                _fileRefaults += group.ReadStatistics(_text, MappedSharedBytes);
            if (unused + group.Reclaimable < free)
                (free, Tightest) = (unused + group.Reclaimable, group);
        }
        Reserve = ReserveOf(Limit, lean);
        return free;
    }

    /// <summary>The smallest limit that applies to this process, in bytes.</summary>
    internal static long ReadLimit()
    {
        using var free = new FreeMemory();
        free.Measure();
        return free.Limit;
    }

    /// <summary>The limit under which so many bytes fit beside the reserve.</summary>
    internal static long LimitFor(long bytes) => bytes + ReserveOf(bytes + bytes / (ReservePart - 1), lean: false);

    /// <summary>How long it takes other memory to use up so many free pages and the reserve.</summary>
    internal long SafePauseNs(long freePages) =>
        Math.Max(PauseNsMin, (freePages + (Reserve >> Layout.PageShift)) * GrowthNsPerPage);

    /// <summary>How many pages of files a limited group has had to read again since the last call.</summary>
    internal long TakeFileRefaults()
    {
        (long refaults, _fileRefaults) = (_fileRefaults, 0);
        return refaults;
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
        foreach (MemoryGroup group in _groups.Values)
            group.Dispose();
        _nodes.Dispose();
        Descriptors.close(_machine);
        Descriptors.close(_events);
    }

    // A container without a cgroup namespace sees the host's path, but has its own group at the top.
    private void Open(string own, bool unified, HashSet<string> used)
    {
        MemoryGroup? topmost = null;
        for (string? path = own; path is not null; path = Path.GetDirectoryName(path))
        {
            string folder = Path.Join(_root, unified ? "sys/fs/cgroup" : "sys/fs/cgroup/memory", path);
            if ((_groups.GetValueOrDefault(folder) ?? MemoryGroup.Open(folder, unified)) is not { } group)
                continue;
            topmost = _groups[folder] = group;
            used.Add(folder);
            if (_events >= 0)
                continue;
            _events = ProcFile.Open(Path.Join(folder, unified ? "memory.events" : "memory.oom_control"));
            TakeKills();
        }
        topmost?.IsTopmost = true;
    }

    private static long ReserveOf(long limit, bool lean) =>
        Math.Max(
            Math.Min(limit, ReserveMax * ReservePart) / (lean ? LeanReservePart : ReservePart),
            lean ? LeanReserveMin : ReserveMin
        );
}
