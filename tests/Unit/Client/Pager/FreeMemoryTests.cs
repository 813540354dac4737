using Rum.FastPath.Linux;

namespace Rum.Unit.Tests.Pager;

public sealed class FreeMemoryTests : IDisposable
{
    private const long Mib = 1 << 20;

    private readonly string _root = Directory.CreateTempSubdirectory("rum-test-").FullName;

    public FreeMemoryTests() =>
        Write("proc/meminfo", "MemTotal:  2048000 kB\nMemFree:  1 kB\nMemAvailable:  1024000 kB");

    [Fact]
    public void Without_a_cgroup_the_machine_decides()
    {
        using var free = new FreeMemory(_root);
        Assert.Equal((900 * Mib, 2000 * Mib), (free.Measure(), free.Limit));
    }

    [Fact]
    public void Code_and_kernel_caches_of_the_machine_are_not_free()
    {
        const string Caches = "Active(file): 99999 kB\nMapped: 1024 kB\nSReclaimable: 10240 kB";
        Write("proc/meminfo", $"MemTotal: 2048000 kB\nMemAvailable: 1024000 kB\n{Caches}");
        using var free = new FreeMemory(_root);
        Assert.Equal(858 * Mib, free.Measure());
    }

    [Theory]
    [InlineData("0::/jobs/one", "jobs", "memory.max", "memory.current", "")]
    [InlineData("0::/jobs/one", "jobs/one", "memory.max", "memory.current", "")]
    [InlineData("0::/of/the/host", "", "memory.max", "memory.current", "")]
    [InlineData("5:cpu:/x\n4:memory:/one", "memory/one", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_")]
    public void A_limit_of_the_group_or_an_ancestor_is_followed_as_it_changes(
        string membership,
        string group,
        string limit,
        string usage,
        string prefix
    )
    {
        Write("proc/self/cgroup", membership);
        group = Path.Join("sys/fs/cgroup", group);
        Write($"{group}/{limit}", $"{200 * Mib}");
        Write($"{group}/{usage}", $"{100 * Mib}");
        Write($"{group}/memory.stat", $"anon 1\n{prefix}inactive_file {20 * Mib}");
        using var free = new FreeMemory(_root);
        Assert.Equal((110 * Mib, 200 * Mib), (free.Measure(), free.Limit));
        Write($"{group}/{limit}", $"{80 * Mib}");
        Assert.Equal(-4 * Mib, free.Measure());
        Write($"{group}/{limit}", "max");
        Assert.Equal(900 * Mib, free.Measure());
    }

    [Fact]
    public void The_soft_limit_of_cgroup_v2_counts_and_each_kill_is_reported_once()
    {
        Write("proc/self/cgroup", "0::/");
        Write("sys/fs/cgroup/memory.max", "max");
        Write("sys/fs/cgroup/memory.high", $"{200 * Mib}");
        Write("sys/fs/cgroup/memory.events", "oom 1\noom_kill 1");
        using var free = new FreeMemory(_root);
        Assert.Equal((190 * Mib, false), (free.Measure(), free.TakeKills()));
        Write("sys/fs/cgroup/memory.events", "oom 2\noom_kill 2");
        Assert.Equal((true, false), (free.TakeKills(), free.TakeKills()));
    }

    [Fact]
    public void A_limit_above_the_container_counts_in_cgroup_v1()
    {
        Write("proc/self/cgroup", "4:memory:/pod/container");
        Write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
        Write("sys/fs/cgroup/memory/memory.stat", $"rss 0\nhierarchical_memory_limit {640 * Mib}");
        using var free = new FreeMemory(_root);
        Assert.Equal((608 * Mib, 630 * Mib, 640 * Mib), (free.Measure(), free.Measure(lean: true), free.Limit));
    }

    [Fact]
    public void Reclaimable_kernel_memory_is_free_and_files_that_are_read_again_are_counted()
    {
        Write("proc/self/cgroup", "0::/");
        Write("sys/fs/cgroup/memory.max", $"{200 * Mib}");
        Write("sys/fs/cgroup/memory.current", $"{190 * Mib}");
        Write("sys/fs/cgroup/memory.stat", $"anon 0\nslab_reclaimable {30 * Mib}\nworkingset_refault_file 50");
        using var free = new FreeMemory(_root);
        Assert.Equal((30 * Mib, 0), (free.Measure(), free.TakeFileRefaults()));
        Write("sys/fs/cgroup/memory.stat", "anon 0\nworkingset_refault_file 80");
        Assert.Equal((0, 30, 0), (free.Measure(), free.TakeFileRefaults(), free.TakeFileRefaults()));
    }

    [Theory]
    [InlineData("0-3", "default", 0)]
    [InlineData("0-3", "prefer (many):1-2", 0)]
    [InlineData("0-3", "interleave:1", 0)]
    [InlineData("0-3", "bind:1", 1)]
    [InlineData("0,2-3", "default", 3)]
    [InlineData("1-3", "bind=static:0-2", 2)]
    public void A_process_has_only_the_nodes_of_its_cpuset_and_binding(string cpuset, string policy, int nodes)
    {
        WriteFourNodes();
        Write("proc/7/status", $"Mems_allowed:\tf\nMems_allowed_list:\t{cpuset}\nvoluntary_ctxt_switches:\t1");
        Write("proc/7/numa_maps", $"55d0c0000000 {policy} file=/bin/job mapped=2 N1=2");
        using var free = new FreeMemory(_root);
        free.FollowNodes("7");
        // Of each node: 100 free and 20 of unmapped files, less 5 that the kernel withholds and a reserve of 25.
        (long, long) expected = nodes == 0 ? (900 * Mib, 2000 * Mib) : (nodes * 90 * Mib, nodes * 500 * Mib);
        Assert.Equal(expected, (free.Measure(), free.Limit));
    }

    [Fact]
    public void A_cpuset_is_followed_as_it_changes_until_its_process_exits()
    {
        WriteFourNodes();
        Write("proc/7/status", "Mems_allowed_list:\t0-3");
        using var nodes = new MemoryNodes(_root, new byte[256]);
        nodes.Follow("7");
        Assert.Equal(0, nodes.Sets);
        Write("proc/7/status", "Mems_allowed_list:\t2");
        nodes.Refresh(Environment.TickCount64 + 1000);
        Assert.Equal((500 * Mib, 115 * Mib), nodes.Measure(0));
        File.Delete(Path.Join(_root, "proc/7/status"));
        nodes.Refresh(Environment.TickCount64 + 2000);
        Assert.Equal(0, nodes.Sets);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private void WriteFourNodes()
    {
        Write("sys/devices/system/node/has_memory", "0-3");
        string zones = "";
        for (int node = 0; node < 4; node++)
        {
            string[] lines = ["MemTotal: 512000", "MemFree: 102400", "Inactive(file): 61440", "Mapped: 40960"];
            Write(
                $"sys/devices/system/node/node{node}/meminfo",
                string.Concat(lines.Select(line => $"Node {node} {line} kB\n"))
            );
            zones += $"Node {node}, zone DMA\n  high  8\n  managed  256\n  protection: (0, 500)\n";
            zones += $"Node {node}, zone Normal\n  high  1024\n  managed  127744\n  protection: (0, 0)\n";
        }
        Write("proc/zoneinfo", zones);
    }

    private void Write(string file, string text)
    {
        string path = Path.Join(_root, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text + "\n");
    }
}
