using Rum.FastPath.Linux;

namespace Rum.Cluster.Tests.Configuration;

public sealed class MemoryLimitTests
{
    private const string V1 = "memory.limit_in_bytes",
        V1Unlimited = "9223372036854771712";

    [Theory]
    [InlineData(5000, "0::/", "memory.max=5000")]
    [InlineData(8192, "0::/", "memory.max=max")]
    [InlineData(8192, "0::/", "memory.max=9000")]
    [InlineData(3000, "0::/pod/silo", "pod/silo/memory.max=max", "pod/memory.max=3000", "other/memory.max=1")]
    [InlineData(5000, "5:cpu:/x\n4:memory:/pod/silo\n0::/", $"memory/pod/silo/{V1}=5000", $"memory/{V1}={V1Unlimited}")]
    [InlineData(5000, "4:cpu,memory:/path/on/the/host", $"memory/{V1}=5000")]
    [InlineData(8192, "4:memory:/")]
    public void It_is_the_smallest_of_the_machine_and_the_cgroups(long expected, string groups, params string[] files)
    {
        using var root = new TemporaryDirectory();
        Write("proc/meminfo", "MemTotal:        8 kB\nMemFree:         1 kB");
        Write("proc/self/cgroup", groups);
        foreach (string[] file in files.Select(static file => file.Split('=')))
            Write($"sys/fs/cgroup/{file[0]}", file[1]);
        using var free = new FreeMemory(root.File(""));
        free.Measure();
        Assert.Equal(expected, free.Limit);

        void Write(string path, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(root.File(path))!);
            File.WriteAllText(root.File(path), text + "\n");
        }
    }
}
