using System.Text;
using Rum.Core;

namespace Rum.FastPath.Linux;

/// <summary>
/// The NUMA nodes to which a cpuset or <c>numactl --membind</c> confines processes. The kernel kills such a process
/// when its own nodes are full, however much the others have free. Sizes are bytes.
/// </summary>
internal sealed class MemoryNodes : IDisposable
{
    private const long RefreshMs = 1000;
    private const long KeptKibMax = 512 << 10;

    // Code that the kernel has evicted is no longer mapped, so that count alone would shrink under pressure.
    private const long FilesKibMin = 32 << 10;

    // The kernel walks the pages of each mapping that is read from numa_maps, and the first has the process's policy.
    private const int PolicyBytes = 96;

    private readonly string _root;
    private readonly byte[] _text;
    private readonly Dictionary<int, (int Meminfo, long Withheld)> _nodes = [];
    private readonly HashSet<string> _processes = [];
    private readonly List<int[]> _sets = [];
    private long _refreshedMs = Environment.TickCount64;

    /// <param name="root">The directory that holds proc and sys.</param>
    /// <param name="text">A buffer for the files.</param>
    internal MemoryNodes(string root, byte[] text)
    {
        (_root, _text) = (root, text);
        int[] nodes = ParseList(Read("sys/devices/system/node/has_memory", text.Length));
        if (nodes.Length < 2)
            return;
        string[] zones = ReadZones();
        foreach (int node in nodes)
            _nodes[node] = (
                ProcFile.Open(Path.Join(root, $"sys/devices/system/node/node{node}/meminfo")),
                zones.Where(zone => zone.StartsWith($"{node},", StringComparison.Ordinal)).Sum(WithheldIn)
            );
    }

    /// <summary>How many different sets of nodes confine a process.</summary>
    internal int Sets => _sets.Count;

    /// <summary>Observes a process's nodes until it exits.</summary>
    internal void Follow(string process)
    {
        if (_nodes.Count > 0 && _processes.Add(process))
            TryAddSetOf(process);
    }

    /// <summary>Cpusets and policies can change while a process runs.</summary>
    internal void Refresh(long nowMs)
    {
        if (_nodes.Count == 0 || nowMs - _refreshedMs < RefreshMs)
            return;
        _refreshedMs = nowMs;
        _sets.Clear();
        _processes.RemoveWhere(process => !TryAddSetOf(process));
    }

    /// <summary>A node has no MemAvailable, so this estimates it.</summary>
    internal (long Total, long Available) Measure(int set)
    {
        (long total, long available) = (0, 0);
        foreach (int node in _sets[set])
        {
            ReadOnlySpan<byte> text = ProcFile.Read(_nodes[node].Meminfo, _text);
            long caches = FilesKib(text) - KeptKib(text) + ProcFile.NumberAfter(text, "SReclaimable:"u8);
            total += ProcFile.NumberAfter(text, "MemTotal:"u8) << 10;
            available += ((ProcFile.NumberAfter(text, "MemFree:"u8) + caches) << 10) - _nodes[node].Withheld;
        }
        return (total, available);
    }

    /// <summary>
    /// Mapped files and kernel caches, by the meminfo of a node or the machine. The kernel counts them as available,
    /// but it cannot free caches that are in use, and a pager whose own code is being evicted frees nothing.
    /// </summary>
    internal static long KeptKib(ReadOnlySpan<byte> meminfo, long sharedKib = 0) =>
        Math.Min(
            Math.Min(Math.Max(ProcFile.NumberAfter(meminfo, "Mapped:"u8) - sharedKib, FilesKibMin), FilesKib(meminfo))
                + ProcFile.NumberAfter(meminfo, "SReclaimable:"u8),
            Math.Min(ProcFile.NumberAfter(meminfo, "MemTotal:"u8) / 4, KeptKibMax)
        );

    public void Dispose()
    {
        foreach ((int meminfo, _) in _nodes.Values)
            Descriptors.close(meminfo);
    }

    private static long FilesKib(ReadOnlySpan<byte> meminfo) =>
        ProcFile.NumberAfter(meminfo, "Active(file):"u8) + ProcFile.NumberAfter(meminfo, "Inactive(file):"u8);

    // False if the process has exited.
    private bool TryAddSetOf(string process)
    {
        string status = Read($"proc/{process}/status", _text.Length);
        IEnumerable<int> allowed = _nodes.Keys;
        if (status.Split("Mems_allowed_list:") is [_, var cpuset])
            allowed = allowed.Intersect(ParseList(cpuset));
        // Such as "bind:1" or "bind=static:0-1". Other policies fall back to other nodes.
        if (
            Read($"proc/{process}/numa_maps", PolicyBytes).Split(' ', ':') is [_, var policy, var bound, ..]
            && policy.StartsWith("bind", StringComparison.Ordinal)
        )
            allowed = allowed.Intersect(ParseList(bound));
        int[] set = [.. allowed];
        if (set.Length > 0 && set.Length < _nodes.Count && !_sets.Exists(known => known.SequenceEqual(set)))
            _sets.Add(set);
        return status.Length > 0;
    }

    private string Read(string path, int bytes)
    {
        int file = ProcFile.Open(Path.Join(_root, path));
        string text = Encoding.ASCII.GetString(ProcFile.Read(file, _text.AsSpan(0, bytes)));
        Descriptors.close(file);
        return text;
    }

    private string[] ReadZones()
    {
        var text = new StringBuilder();
        int file = ProcFile.Open(Path.Join(_root, "proc/zoneinfo"));
        while (ProcFile.Read(file, _text, text.Length) is { Length: > 0 } part)
            text.Append(Encoding.ASCII.GetString(part));
        Descriptors.close(file);
        return text.ToString().Split("Node ");
    }

    // Free pages that programs do not get: the high watermark, and what a low zone keeps for devices.
    private static long WithheldIn(string zone)
    {
        byte[] text = Encoding.ASCII.GetBytes(zone);
        long protection = zone.Split('(', ')') is [_, var list, ..] ? list.Split(',').Max(long.Parse) : 0;
        long pages = ProcFile.NumberAfter(text, " high "u8) + protection;
        return Math.Min(pages, ProcFile.NumberAfter(text, " managed "u8)) << Layout.PageShift;
    }

    // The first line of a text, such as "0-2,5".
    private static int[] ParseList(string text)
    {
        List<int> nodes = [];
        foreach (string range in text.Split('\n')[0].Split(','))
        {
            string[] ends = range.Split('-');
            if (int.TryParse(ends[0], out int first) && int.TryParse(ends[^1], out int last) && first <= last)
                nodes.AddRange(Enumerable.Range(first, last - first + 1));
        }
        return [.. nodes];
    }
}
