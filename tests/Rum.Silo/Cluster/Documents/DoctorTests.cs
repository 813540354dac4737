using System.Net;
using Rum.Cli.Doctor;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Linux;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Documents;

/// <summary>What <c>rum doctor</c> finds on machines that are made up in a folder.</summary>
public sealed class DoctorTests
{
    // Every feature of userfaultfd before UFFDIO_MOVE.
    private static readonly KernelFeatures Capable = new(0, false, 0xffff, []);

    [Theory]
    [InlineData("5.14.0-503.el9.x86_64", 0x1ffffUL, null, CheckState.Good, "el9.x86_64")]
    [InlineData("6.12.1", 0xffffUL, null, CheckState.Good, "without a copy")]
    [InlineData("6.12.1", 0xfffeUL, null, CheckState.Bad, "lacks UFFD_FEATURE_PAGEFAULT_FLAG_WP")]
    [InlineData("6.12.1", 0xffffUL, "close_range", CheckState.Bad, "lacks close_range")]
    internal void AKernelIsJudgedByItsFeatures(
        string release,
        ulong features,
        string? call,
        CheckState state,
        string end
    )
    {
        using var machine = new TemporaryDirectory();
        Write(machine, "proc/sys/kernel/osrelease", release);
        KernelFeatures kernel = Capable with { FaultFeatures = features, MissingCalls = call is null ? [] : [call] };
        CheckResult found = new MachineCheck(machine.File(""), false, kernel).Kernel();
        Assert.Equal(state, found.State);
        Assert.EndsWith(end, found.Found);
    }

    [Theory]
    [InlineData("6.8.0-45-generic", "\n/swap.img", 3, "RUM copies pages")]
    [InlineData("6.8.0-45-generic", "", 3, "do not turn swap on")]
    [InlineData("6.12.57+deb13-amd64", "\n/swap.img", 1, "hang on a huge page")]
    public void UnsafeMovesAreNamed(string release, string swaps, int defects, string first)
    {
        using var machine = new TemporaryDirectory();
        Write(machine, "proc/sys/kernel/osrelease", release);
        Write(machine, "proc/swaps", "Filename" + swaps);
        KernelFeatures moving = Capable with { FaultFeatures = 0x1ffff };
        CheckResult[] found = [.. new MachineCheck(machine.File(""), false, moving).PageMoves()];
        Assert.Equal(defects, found.Length);
        Assert.Contains(first, found[0].Found);
        Assert.Empty(new MachineCheck(machine.File(""), false, Capable).PageMoves());
    }

    [Fact]
    public void TheKernelThatRunsTheTestsLacksNothing() => Assert.Empty(KernelFeatures.Probe().Missing);

    [Theory]
    [InlineData(0, "dev/userfaultfd", CheckState.Note, "loads and stores only", "setfacl")]
    [InlineData(0, "dev/null", CheckState.Note, "loads and stores only", "sysctl")]
    [InlineData(Errno.EPERM, "dev/userfaultfd", CheckState.Note, "not permitted", "setfacl")]
    [InlineData(Errno.ENOSYS, "proc/sys/vm/unprivileged_userfaultfd", CheckState.Note, "not permitted", "sysctl")]
    [InlineData(Errno.ENOSYS, "dev/null", CheckState.Bad, "CONFIG_USERFAULTFD", "kernel")]
    internal void EvenRootMayLackUserfaultfd(int error, string file, CheckState state, string text, string fix)
    {
        using var machine = new TemporaryDirectory();
        Write(machine, file, "0");
        KernelFeatures kernel = Capable with { FaultsError = error, UserModeOnly = error == 0 };
        CheckResult found = new MachineCheck(machine.File(""), privileged: true, kernel).Userfaultfd();
        Assert.Equal(state, found.State);
        Assert.Contains(text, found.Found);
        Assert.Contains(fix, found.Fixes[0]);
    }

    [Fact]
    public void RootIsToldTheBuffersThatTheServiceGets()
    {
        using var machine = new TemporaryDirectory();
        Write(machine, "proc/sys/net/core/rmem_max", "212992");
        Assert.Contains(new MachineCheck(machine.File(""), privileged: true, Capable).Run([]), static result =>
            result.State == CheckState.Note && result.Found.Contains("for the service")
        );
    }

    [Theory]
    [InlineData("proc/sys/net/core/wmem_max", "212992", "send buffer", CheckState.Note, "wmem_max=8388608")]
    [InlineData("proc/cpuinfo", "processor : 0", "cores", CheckState.Note, "")]
    [InlineData(
        "sys/kernel/mm/transparent_hugepage/enabled",
        "always madvise [never]",
        "huge pages",
        CheckState.Note,
        "echo madvise"
    )]
    [InlineData(
        "proc/self/limits",
        "Max locked memory         8388608              8388608              bytes",
        "locked memory",
        CheckState.Note,
        "ulimit -l unlimited"
    )]
    [InlineData(
        "proc/sys/net/core/rmem_max",
        "212992",
        "receive buffer",
        CheckState.Note,
        "sysctl net.core.rmem_max=8388608"
    )]
    [InlineData("sys/class/net/ens1/mtu", "1500", "MTU of ens1", CheckState.Note, "ip link set ens1 mtu 9000")]
    [InlineData(
        "sys/devices/system/clocksource/clocksource0/current_clocksource",
        "hpet",
        "clock",
        CheckState.Note,
        "clocksource=tsc"
    )]
    internal void WhatIsWrongHasItsCommand(string file, string content, string point, CheckState state, string fix)
    {
        using var machine = new TemporaryDirectory();
        foreach (
            (string path, string good) in (ReadOnlySpan<(string, string)>)
                [
                    ("proc/sys/kernel/osrelease", "6.12.1-amd64"),
                    ("proc/sys/net/core/wmem_max", "8388608"),
                    ("proc/cpuinfo", "processor : 0\nmodel\nprocessor : 1"),
                    ("sys/kernel/mm/transparent_hugepage/enabled", "always [madvise] never"),
                    ("proc/self/limits", "Max locked memory         unlimited            unlimited            bytes"),
                    ("proc/sys/net/core/rmem_max", "16777216"),
                    ("sys/class/net/ens1/mtu", "9000"),
                    ("sys/class/net/eno2/mtu", "1500"),
                    ("sys/devices/system/clocksource/clocksource0/current_clocksource", "tsc"),
                    (
                        "proc/net/route",
                        "Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\neno2\t00000000\t0101"
                            + "A8C0\t0003\t0\t0\t0\t00000000\nens1\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF"
                    ),
                ]
        )
            Write(machine, path, good);
        var check = new MachineCheck(machine.File(""), privileged: false, Capable);
        IPAddress[] silos = [IPAddress.Parse("10.0.0.7")];
        Assert.All(check.Run(silos), static result => Assert.Equal(CheckState.Good, result.State));

        Write(machine, file, content);
        CheckResult found = Assert.Single(check.Run(silos), static result => result.State != CheckState.Good);
        Assert.Equal((point, state), (found.Point, found.State));
        Assert.Contains(fix, string.Join('\n', found.Fixes));
    }

    private static void Write(TemporaryDirectory machine, string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(machine.File(path))!);
        File.WriteAllText(machine.File(path), text + "\n");
    }

    [Fact]
    public void ASilentSiloIsNamedAndWhatToDoAboutIt()
    {
        SiloReport Silo(string name, string state, double silent) =>
            new(1, name, state, "", "", "", "", "", "", "", false, 0, 0, 0, 0, 0, silent, 0, 0);
        Assert.Equal("1 up", ClusterCheck.Silos([Silo("a", "up", 0)]).Found);
        CheckResult found = ClusterCheck.Silos([Silo("a", "up", 0), Silo("b", "silent", 7)]);
        Assert.Equal((CheckState.Bad, "1 up, 1 unresponsive: b (for 7 s)"), (found.State, found.Found));
        Assert.Contains("systemctl start rum", found.Fixes[0]);
    }

    [Fact]
    public void OtherClocksAndVersionsAreNamed()
    {
        LocalReport Silo(string name, long ms, string version) =>
            new(name, ms, false, new Dictionary<string, long>(), [], []) { Version = version };
        Assert.Equal(
            CheckState.Good,
            Assert.Single(ClusterCheck.Compare([(Silo("a", 10_000, ClusterCheck.Version), 10_400)], [])).State
        );
        CheckResult[] results =
        [
            .. ClusterCheck.Compare(
                [(Silo("a", 13_500, ClusterCheck.Version), 10_000), (Silo("b", 10_000, "0.0.9"), 10_000)],
                [new(2, "b", "up", "", "", "", "", "", "", "", false, 0, 0, 0, 0, 0, 0, 0, 0)]
            ),
        ];
        Assert.Contains("a by +3.5 s", results[0].Found);
        Assert.Contains("b has 0.0.9", results[1].Found);
        Assert.Contains("rum silo wait b &&", results[1].Fixes[0]);
    }
}
