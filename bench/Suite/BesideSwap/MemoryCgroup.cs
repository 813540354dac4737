using System.Globalization;

namespace Rum.Bench;

/// <summary>A cgroup (v1 or v2) with a memory limit, below the one in which this process started.</summary>
internal sealed class MemoryCgroup : IDisposable
{
    private const string Remove = """
        for attempt in $(seq 100); do
            while read -r process; do kill -9 "$process" 2> /dev/null; done < "$1/cgroup.procs"
            rmdir "$1" 2> /dev/null && break
            sleep 0.1
        done
        """;

    private static readonly bool IsV1 = Directory.Exists("/sys/fs/cgroup/memory");
    private static readonly Lazy<string> Parent = new(FindParent);

    private readonly string _directory;
    private readonly SystemCleanup _cleanup;

    /// <summary>Makes the group. Unless it <paramref name="maySwap"/>, the machine's swap is closed to it.</summary>
    public MemoryCgroup(long bytes, bool maySwap)
    {
        _directory = Path.Combine(Parent.Value, $"rum-bench-{Guid.NewGuid():N}");
        _cleanup = new SystemCleanup($"[ -d \"$1\" ] || exit 0\n{Remove}", _directory);
        try
        {
            Directory.CreateDirectory(_directory);
            File.WriteAllText(At(IsV1 ? "memory.limit_in_bytes" : "memory.max"), $"{bytes}");
            if (IsV1)
                File.WriteAllText(At("memory.swappiness"), maySwap ? "60" : "0");
            else if (!maySwap && File.Exists(At("memory.swap.max")))
                File.WriteAllText(At("memory.swap.max"), "0");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Dispose();
            throw new BenchException($"cannot make a cgroup with a memory limit: {e.Message}");
        }
    }

    /// <summary>A process enters by writing its id to this file.</summary>
    public string ProcessesFile => At("cgroup.procs");

    /// <summary>How many of its processes the kernel has killed for lack of memory.</summary>
    public long OutOfMemoryKills =>
        File.ReadLines(At(IsV1 ? "memory.oom_control" : "memory.events"))
            .Select(static line => line.Split(' '))
            .Where(static fields => fields[0] == "oom_kill")
            .Sum(static fields => long.Parse(fields[1], CultureInfo.InvariantCulture));

    /// <summary>Why this process cannot make one, or null. Ask before starting servers.</summary>
    public static string? WhyNot()
    {
        if (!Environment.IsPrivilegedProcess)
            return "cgroups and swap need root";
        try
        {
            _ = Parent.Value;
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"cannot limit memory below this cgroup ({e.Message}); "
                + "run `systemd-run --scope -p Delegate=yes rum-bench --only beside-swap`";
        }
    }

    /// <summary>Kills what is left in the group, and removes it.</summary>
    public void Dispose() => _cleanup.Dispose();

    private static string FindParent()
    {
        string own = File.ReadLines("/proc/self/cgroup")
            .Select(static line => line.Split(':', 3))
            .FirstOrDefault(static fields => IsV1 ? fields[1].Split(',').Contains("memory") : fields[0] == "0")
            ?[2]
            ?? throw new IOException("there is no memory controller");
        string root = IsV1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup";
        // A container may have its own group mounted as the root.
        string parent = Directory.Exists(root + own) ? root + own : root;
        if (!IsV1)
            EnableMemoryBelow(parent);
        return parent;
    }

    // In v2, a group that limits its children may hold no process itself, so this process moves to a leaf.
    private static void EnableMemoryBelow(string parent)
    {
        string control = Path.Combine(parent, "cgroup.subtree_control");
        if (File.ReadAllText(control).Contains("memory", StringComparison.Ordinal))
            return;
        string leaf = Directory.CreateDirectory(Path.Combine(parent, $"rum-bench-{Environment.ProcessId}")).FullName;
        try
        {
            File.WriteAllText(Path.Combine(leaf, "cgroup.procs"), "0");
            File.WriteAllText(control, "+memory");
        }
        catch (IOException)
        {
            File.WriteAllText(Path.Combine(parent, "cgroup.procs"), "0");
            Directory.Delete(leaf);
            throw;
        }
    }

    private string At(string file) => Path.Combine(_directory, file);
}
