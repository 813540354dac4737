using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Rum.Core.Configuration;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Frames;

namespace Rum.Cli.Doctor;

/// <summary>
/// Looks at what RUM needs of a machine. Reads files below <paramref name="root"/> only, so that a test can make a
/// machine up.
/// </summary>
/// <param name="root">Empty for this machine.</param>
/// <param name="privileged">Whether this is root, whom the limits of users don't concern.</param>
internal sealed class MachineCheck(string root, bool privileged)
{
    private const string Device = "/dev/userfaultfd";
    private const long ReceiveBufferWanted = 8L << 20;
    private static readonly Version s_oldest = new(5, 15),
        s_moves = new(6, 8);

    /// <summary>This machine and this user.</summary>
    public static MachineCheck Here() => new("", Environment.IsPrivilegedProcess);

    /// <summary>All points. <paramref name="silos"/>: where silos are, as far as that is known.</summary>
    public IReadOnlyList<CheckResult> Run(IReadOnlyList<IPAddress> silos) =>
        [Kernel(), Userfaultfd(), Cores(), HugePages(), LockedMemory(), ReceiveBuffer(), .. Links(silos), Clock()];

    /// <summary>Whether the kernel is new enough.</summary>
    public CheckResult Kernel()
    {
        string release = Read("/proc/sys/kernel/osrelease");
        string[] parts = release.Split('.', '-', '+');
        if (parts.Length < 2 || !Version.TryParse($"{parts[0]}.{parts[1]}", out Version? version))
            return new CheckResult("kernel", CheckState.Note, $"cannot find a version in '{release}'");
        if (version < s_oldest)
            return new CheckResult(
                "kernel",
                CheckState.Bad,
                $"{release}; RUM needs {s_oldest} or later",
                "apt-get install linux-image-amd64 && reboot"
            );
        return new CheckResult(
            "kernel",
            CheckState.Good,
            version >= s_moves ? release : $"{release}; {s_moves} and later map pages without a copy"
        );
    }

    /// <summary>Whether page faults may be taken, and also those within system calls.</summary>
    public CheckResult Userfaultfd()
    {
        string setting = Read("/proc/sys/vm/unprivileged_userfaultfd");
        if (setting.Length == 0 && !File.Exists(root + Device))
            return new CheckResult(
                "userfaultfd",
                CheckState.Bad,
                "this kernel was built without it (CONFIG_USERFAULTFD)",
                "apt-get install linux-image-amd64 && reboot"
            );
        if (privileged)
            return new CheckResult("userfaultfd", CheckState.Good, "allowed for all faults, as root");
        if (setting == "1" || MayOpenDevice())
            return new CheckResult("userfaultfd", CheckState.Good, "allowed for all faults");
        return new CheckResult(
            "userfaultfd",
            CheckState.Note,
            "allowed for loads and stores only: system calls (read, write, send) on non-resident "
                + "remote memory fail with EFAULT",
            $"sudo setfacl -m u:$USER:rw {Device}",
            "or for all users: sudo sysctl vm.unprivileged_userfaultfd=1"
        );
    }

    /// <summary>Whether the silo's thread, the pager's and the program have a core each.</summary>
    public CheckResult Cores()
    {
        int cores = Read("/proc/cpuinfo")
            .Split('\n')
            .Count(static line => line.StartsWith("processor", StringComparison.Ordinal));
        string[] quota = Read("/sys/fs/cgroup/cpu.max").Split(' ');
        string limit =
            quota.Length == 2
            && long.TryParse(quota[0], CultureInfo.InvariantCulture, out long time)
            && long.TryParse(quota[1], CultureInfo.InvariantCulture, out long period)
                ? string.Create(CultureInfo.InvariantCulture, $", limited to {(double)time / period:0.#}")
                : "";
        return cores > 1
            ? new CheckResult("cores", CheckState.Good, $"{cores}{limit}")
            : new CheckResult(
                "cores",
                CheckState.Note,
                $"{cores}{limit}; a local silo and a program must share the CPU, which slows every fault"
            );
    }

    /// <summary>Whether the silo's pool gets large pages, which spare it misses of the TLB.</summary>
    public CheckResult HugePages()
    {
        string enabled = Read("/sys/kernel/mm/transparent_hugepage/enabled");
        return enabled.Contains("[never]", StringComparison.Ordinal)
            ? new CheckResult(
                "huge pages",
                CheckState.Note,
                "transparent huge pages are off, which slows a silo's page lookups",
                "echo madvise | sudo tee /sys/kernel/mm/transparent_hugepage/enabled"
            )
            : new CheckResult(
                "huge pages",
                CheckState.Good,
                enabled.Length == 0
                    ? "the kernel has no transparent huge pages"
                    : "transparent huge pages are available"
            );
    }

    /// <summary>How much memory this user's programs may lock.</summary>
    public CheckResult LockedMemory()
    {
        string line = Read("/proc/self/limits")
            .Split('\n')
            .FirstOrDefault(static line => line.StartsWith("Max locked memory", StringComparison.Ordinal), "");
        string soft =
            line.Length == 0
                ? ""
                : line["Max locked memory".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        if (privileged || !long.TryParse(soft, CultureInfo.InvariantCulture, out long bytes))
            return new CheckResult("locked memory", CheckState.Good, "no limit");
        return new CheckResult(
            "locked memory",
            CheckState.Note,
            $"{ByteSize.Format(bytes)} may be locked; DPDK and programs that call mlockall need more",
            "ulimit -l unlimited",
            "for a service, in its unit: LimitMEMLOCK=infinity"
        );
    }

    /// <summary>Whether bursts of frames find room while the thread that takes them is away.</summary>
    public CheckResult ReceiveBuffer()
    {
        string setting = Read("/proc/sys/net/core/rmem_max");
        // Also for root, who may exceed the limit: the silo's service and other users' programs may not.
        if (!long.TryParse(setting, CultureInfo.InvariantCulture, out long bytes) || bytes >= ReceiveBufferWanted)
            return new CheckResult("receive buffer", CheckState.Good, "large enough");
        return new CheckResult(
            "receive buffer",
            CheckState.Note,
            $"limited to {ByteSize.Format(bytes)}; below {ByteSize.Format(ReceiveBufferWanted)}, "
                + $"bursts of packets are dropped and retransmitted",
            $"sudo sysctl net.core.rmem_max={ReceiveBufferWanted} net.core.wmem_max={ReceiveBufferWanted}"
        );
    }

    /// <summary>Whether a page fits one frame on the links that lead to the silos, or to everywhere.</summary>
    public IEnumerable<CheckResult> Links(IReadOnlyList<IPAddress> silos)
    {
        const int Jumbo = 9000,
            PageBytes = 4096,
            IpAndUdp = 28;
        string[] names =
        [
            .. (silos.Count > 0 ? silos : [IPAddress.Any])
                .Select(LinkTo)
                .Where(static name => name.Length > 0)
                .Distinct(),
        ];
        foreach (string name in names)
        {
            if (!int.TryParse(Read($"/sys/class/net/{name}/mtu"), CultureInfo.InvariantCulture, out int mtu))
                continue;
            int payload = Math.Max(1, mtu - IpAndUdp - FrameHeader.Size),
                frames = (PageBytes + payload - 1) / payload;
            yield return frames == 1
                ? new CheckResult($"MTU of {name}", CheckState.Good, $"{mtu}: a page fits in one packet")
                : new CheckResult(
                    $"MTU of {name}",
                    CheckState.Note,
                    $"{mtu}: a page takes {frames} packets; with jumbo frames on all machines and "
                        + $"switches it takes one",
                    $"sudo ip link set {name} mtu {Jumbo}"
                );
        }
    }

    /// <summary>Whether the time can be read without a system call.</summary>
    public CheckResult Clock()
    {
        string source = Read("/sys/devices/system/clocksource/clocksource0/current_clocksource");
        return source is "hpet" or "acpi_pm" or "jiffies" or "refined-jiffies"
            ? new CheckResult(
                "clock",
                CheckState.Note,
                $"{source}, which takes a microsecond or more to read and is read several times per fault",
                "add clocksource=tsc tsc=reliable to the kernel's command line if the CPU has an invariant TSC"
            )
            : new CheckResult("clock", CheckState.Good, source);
    }

    private string Read(string path) => File.Exists(root + path) ? File.ReadAllText(root + path).Trim() : "";

    /// <summary>The link that the kernel sends to an address over; empty where it needs none or knows none.</summary>
    private string LinkTo(IPAddress address)
    {
        if (address.AddressFamily != AddressFamily.InterNetwork || IPAddress.IsLoopback(address))
            return "";
        uint to = BitConverter.ToUInt32(address.GetAddressBytes());
        // Interface, destination, gateway, flags, references, use, metric, mask: addresses in the machine's byte order,
        // as BitConverter reads them.
        return Read("/proc/net/route")
            .Split('\n')
            .Skip(1)
            .Select(static line => line.Split('\t', StringSplitOptions.TrimEntries))
            .Where(static route => route.Length > 7)
            .Select(static route =>
                (Link: route[0], To: Convert.ToUInt32(route[1], 16), Mask: Convert.ToUInt32(route[7], 16))
            )
            .Where(route => (to & route.Mask) == route.To)
            .OrderByDescending(static route => uint.PopCount(route.Mask))
            .Select(static route => route.Link)
            .FirstOrDefault("");
    }

    private bool MayOpenDevice()
    {
        try
        {
            using FileStream device = new(root + Device, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, 0);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
