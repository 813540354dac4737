using System.Globalization;

namespace Rum.Silo;

/// <summary>
/// The memory that the kernel allows this process. The .NET runtime's figure will not do: in a container it is the
/// limit of the managed heap, three quarters of the real one.
/// </summary>
internal static class MemoryLimit
{
    /// <summary>
    /// The smallest of the machine's memory and the limits of this process's cgroup (v1 or v2) and its ancestors, in
    /// bytes; <see cref="long.MaxValue"/> if none can be read.
    /// </summary>
    /// <param name="root">The directory that holds proc and sys.</param>
    public static long Read(string root = "/")
    {
        long least = long.MaxValue;
        foreach (string line in LinesOf(Path.Join(root, "proc/meminfo")))
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["MemTotal:", var kib, ..])
                least = long.Parse(kib, CultureInfo.InvariantCulture) << 10;
        }
        foreach (string line in LinesOf(Path.Join(root, "proc/self/cgroup")))
        {
            if (line.Split(':', 3) is not [_, var controllers, var group])
                continue;
            if (controllers.Length == 0)
                least = Math.Min(least, LimitOf(Path.Join(root, "sys/fs/cgroup"), group, "memory.max"));
            else if (controllers.Split(',').Contains("memory"))
                least = Math.Min(
                    least,
                    LimitOf(Path.Join(root, "sys/fs/cgroup/memory"), group, "memory.limit_in_bytes")
                );
        }
        return least;
    }

    // A container without a cgroup namespace sees the host's path, but has its own group mounted at the top.
    private static long LimitOf(string mount, string group, string file)
    {
        long least = long.MaxValue;
        for (string? at = group; at is not null; at = Path.GetDirectoryName(at))
        {
            if (
                LinesOf(Path.Join(mount, at, file)) is [var text, ..]
                && long.TryParse(text, CultureInfo.InvariantCulture, out long bytes)
            )
                least = Math.Min(least, bytes);
        }
        return least;
    }

    private static string[] LinesOf(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
