using System.Globalization;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>What the kernel has of huge pages.</summary>
internal static class HugePages
{
    /// <summary>Free pages of a size in KiB (2048, 1048576).</summary>
    public static long Free(int kib, string root = "") =>
        Read($"{root}/sys/kernel/mm/hugepages/hugepages-{kib}kB/free_hugepages");

    /// <summary>Reserved pages of a size in KiB.</summary>
    public static long Total(int kib, string root = "") =>
        Read($"{root}/sys/kernel/mm/hugepages/hugepages-{kib}kB/nr_hugepages");

    /// <summary>Free bytes on a NUMA node (-1: on all), within the limit of this process's container.</summary>
    internal static long AvailableBytes(int node, string root = "")
    {
        string place = root + (node < 0 ? "/sys/kernel/mm" : $"/sys/devices/system/node/node{node}");
        long bytes = 0;
        foreach ((int kib, string size) in (ReadOnlySpan<(int, string)>)[(2048, "2MB"), (1048576, "1GB")])
        {
            long free = Read($"{place}/hugepages/hugepages-{kib}kB/free_hugepages") * kib << 10;
            string limit =
                HostCheck.Read($"{root}/sys/fs/cgroup/hugetlb.{size}.max")
                + HostCheck.Read($"{root}/sys/fs/cgroup/hugetlb/hugetlb.{size}.limit_in_bytes");
            bytes += long.TryParse(limit, out long most) ? Math.Min(free, most) : free;
        }
        return bytes;
    }

    private static long Read(string path)
    {
        try
        {
            return long.Parse(File.ReadAllText(path).AsSpan().Trim(), CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            return 0;
        }
    }
}
