using System.Diagnostics.CodeAnalysis;

namespace Rum.Tests;

/// <summary>
/// Skips a test on a machine that cannot run it. No probe here runs RUM's code, so a fault in RUM fails a test and
/// never skips it.
/// </summary>
internal static class Needs
{
    /// <summary>Something that eng/install.sh or the build provides. With CI=true, its absence is a failure.</summary>
    public static void Installed([DoesNotReturnIf(false)] bool present, string what)
    {
        if (!present)
            Missing(what);
    }

    /// <inheritdoc cref="Installed"/>
    [DoesNotReturn]
    public static void Missing(string what)
    {
        if (Environment.GetEnvironmentVariable("CI") == "true")
            Assert.Fail($"{what} is missing, and CI=true forbids skipping; see eng/install.sh");
        Assert.Skip($"{what} is missing");
    }

    /// <summary>A program on the PATH or in /usr/sbin.</summary>
    public static void Program(string name) =>
        Installed(
            $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin"
                .Split(':')
                .Any(folder => File.Exists(Path.Combine(folder, name))),
            name
        );

    public static void Dpdk() => Installed(MachineProbe.Dpdk, "libdpdk-dev");

    public static void Userfaultfd() =>
        Assert.SkipUnless(MachineProbe.Userfaultfd.Permitted, "this machine does not permit userfaultfd");

    public static void FaultsInSystemCalls() =>
        Assert.SkipUnless(MachineProbe.Userfaultfd.InKernel, "userfaultfd is not permitted for system calls");

    public static void Fuse()
    {
        Assert.SkipUnless(MachineProbe.Fuse, "this machine does not permit FUSE");
        Program("fusermount3");
    }

    public static void PageMoves()
    {
        Userfaultfd();
        Assert.SkipUnless(MachineProbe.Userfaultfd.Moves, "this kernel has no UFFDIO_MOVE");
    }

    /// <summary>CPU features, as /proc/cpuinfo names them.</summary>
    public static void Cpu(params string[] flags)
    {
        string[] has = File.ReadLines("/proc/cpuinfo").First(static line => line.StartsWith("flags")).Split(' ');
        Assert.SkipUnless(flags.All(has.Contains), $"this CPU lacks {string.Join(", ", flags.Except(has))}");
    }
}
