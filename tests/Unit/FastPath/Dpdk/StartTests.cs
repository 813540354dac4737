using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Unit.Tests.Dpdk;

/// <summary>What is decided and explained around DPDK's start, on a machine that is made up in a folder.</summary>
public sealed class StartTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("rum-pci-").FullName;

    public StartTests()
    {
        AddNic("0000:01:00.0", "0x15ad", "vfio-pci");
        AddNic("0000:02:00.0", "0x1d0f", "ena");
        AddNic("0000:03:00.0", "0x1234", "other");
    }

    [Theory]
    [InlineData("", "net_vmxnet3")]
    [InlineData("-a 02:00.0,llq=1", "net_ena")]
    [InlineData("--no-pci --vdev=net_virtio_user0,path=/x", "net_virtio")]
    [InlineData("-a 0000:03:00.0", null)]
    [InlineData("--vdev=net_failsafe0", null)]
    [InlineData("-d /opt/drivers", null)]
    public void Only_the_drivers_of_the_devices_are_loaded_where_all_are_known(string arguments, string? driver)
    {
        string[] words = arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(
            driver is null ? null : (string[])["bus_pci", "bus_vdev", "mempool_ring", driver],
            DpdkPlugins.For(words, new PciDevices(words, _root))
        );
    }

    [Theory]
    [InlineData("0000:02:00.0", "--bind=vfio-pci 0000:02:00.0")]
    [InlineData("0000:09:00.0", "has no PCI device 0000:09:00.0")]
    [InlineData("0000:01:00.0", "driver for 0000:01:00.0 installed")]
    public void The_advice_fits_the_NIC(string nic, string advice) =>
        Assert.Contains(advice, new PciDevices(["-a", nic], _root).Advice);

    [Theory]
    [InlineData("8388608", "0000000000000000", true)]
    [InlineData("8388608", "0000000000004000", false)]
    [InlineData("unlimited", "0000000000000000", false)]
    public void Too_little_locked_memory_is_refused(string limit, string capabilities, bool refused)
    {
        Write("proc/self/limits", $"Max open files  1024  1024  files\nMax locked memory  {limit}  {limit}  bytes");
        Write("proc/self/status", $"CapEff:\t{capabilities}");
        Exception? refusal = Record.Exception(new PciDevices([], _root).RequireLockedMemory);
        Assert.Equal(refused, refusal?.Message.Contains("ulimit -l", StringComparison.Ordinal) ?? false);
    }

    [Theory]
    [InlineData("EAL: Cannot open /dev/vfio/4: Device or resource busy", "Another process has this NIC")]
    [InlineData("EAL: 0000:01:00.0 VFIO group is not viable", "IOMMU group")]
    [InlineData("EAL: something new", "the usual advice")]
    public void An_error_quotes_DPDK_and_names_the_next_step(string line, string advice)
    {
        string text = DpdkMessages.Explain([line], "the usual advice");
        Assert.Contains(line, text);
        Assert.Contains(advice, text);
    }

    [Theory]
    [InlineData("--vdev=net_bonding0,mode=4,slave=01:00.0,member=0000:01:00.1")]
    [InlineData("-a 01:00.0,x=1 --vdev net_bonding0,mode=1,member=0000:01:00.0,member=01:00.1")]
    public void A_bond_selects_its_NICs(string arguments)
    {
        string[] complete = EalArguments.Complete(arguments.Split(' '));
        Assert.Equal(["0000:01:00.0", "0000:01:00.1"], new PciDevices(complete, _root).Addresses);
        Assert.Empty(EalArguments.Devices(complete));
    }

    [Theory]
    [InlineData("mode=2,member=a", "'mode=2'"), InlineData("mode=1,up_delay=5", "'up_delay=5'")]
    [InlineData("mode=1", "incomplete"), InlineData("member=a", "incomplete")]
    public void A_bond_that_cannot_be_made_is_refused(string settings, string why) =>
        Assert.Contains(
            why,
            Assert.Throws<DpdkException>(() => BondDevice.In([$"--vdev=net_bonding0,{settings}"])).Message
        );

    [Theory]
    [InlineData(100, 64, 32, "max", 8), InlineData(25, 64, 32, "max", 2), InlineData(400, 64, 64, "max", 16)]
    [InlineData(0, 64, 32, "max", 4), InlineData(100, 2, 32, "max", 2), InlineData(100, 64, 12, "max", 4)]
    [InlineData(100, 64, 32, "134217728", 2), InlineData(100, 64, 1, "0", 1)]
    public void Engines_follow_the_speed_within_the_limits(int gbps, int queues, int cores, string limit, int engines)
    {
        Write("sys/devices/system/node/node1/hugepages/hugepages-2048kB/free_hugepages", "512");
        Write("sys/fs/cgroup/hugetlb.2MB.max", limit);
        Assert.Equal(engines, new NicCapacity(gbps * 1000, queues, cores, HugePages.AvailableBytes(1, _root)).Engines);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private void AddNic(string address, string vendor, string driver)
    {
        Write($"sys/bus/pci/devices/{address}/class", "0x020000");
        Write($"sys/bus/pci/devices/{address}/vendor", vendor);
        File.CreateSymbolicLink($"{_root}/sys/bus/pci/devices/{address}/driver", $"../../drivers/{driver}");
    }

    private void Write(string path, string text)
    {
        string full = Path.Combine(_root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(full)!);
        File.WriteAllText(full, text);
    }
}
