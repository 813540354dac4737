namespace Rum.Native.Tests;

/// <summary>Each way to get private memory, or to confine a process, works or gets a message.</summary>
[NeedsFaultsInSystemCalls]
public sealed class JobMessageTests(NativePrograms programs)
{
    [Theory]
    [InlineData("maps_dev_zero"), InlineData("advises_random_access"), InlineData("becomes_a_daemon")]
    [InlineData("changes_its_effective_user"), InlineData("enters_namespaces"), InlineData("starts_a_program")]
    public void It_works_silently(string test) => Assert.Equal((0, $"ok {test}\n"), Run(test));

    [Theory]
    [InlineData("has_a_large_stack", "of stacks cannot be paged")]
    [InlineData("locks_memory", "of locked memory cannot be paged")]
    [InlineData("locks_all_memory", "mlockall")]
    [InlineData("changes_a_private_file", "of writable private file mappings cannot be paged")]
    [InlineData("asks_for_huge_pages", "MAP_HUGETLB")]
    [InlineData("starts_a_32_bit_program", "32-bit", "9")]
    [InlineData("changes_its_root", "chroot")]
    [InlineData("changes_its_root_first", "chroot")]
    [InlineData("leaves_the_network", "has left the network namespace")]
    [InlineData("forbids_new_files", "ulimit -n")]
    [InlineData("installs_a_filter", "seccomp")]
    [InlineData("clears_the_environment", "LD_PRELOAD", "true")]
    [InlineData("starts_a_static_program_under_a_filter", "ptrace is not permitted", "ldconfig")]
    public void One_message_names_the_cause_and_the_process(string test, string cause, string program = "unusual")
    {
        (int code, string output) = Run(test);
        Assert.True(code == 0, output);
        Assert.Matches(
            $@"^rum: .*{program}\S*, process \d+\)$",
            Assert.Single(output.Split('\n'), line => line.Contains(cause))
        );
    }

    [Fact]
    public void Small_mappings_that_add_up_are_reported() =>
        Assert.Matches(@"MiB of stacks cannot be paged.*\(process \d+\)", Run("has_many_stacks").Output);

    [Fact]
    public void Children_that_are_left_out_on_purpose_get_no_message() =>
        Assert.Equal((0, "ok starts_a_program\n"), Run("starts_a_program", "env", "RUM_RUN_CHILDREN=off"));

    [Fact]
    public void The_message_after_a_kill_names_only_the_memory_that_stayed_local()
    {
        using var group = new LimitedGroup(48 << 20);
        (int code, string output) = Run("changes_a_private_file", group.Launcher);
        Assert.Equal(137, code);
        Assert.Matches("the kernel killed .* of writable private file mappings", output);
        Assert.DoesNotContain("stacks", output, StringComparison.OrdinalIgnoreCase);
    }

    private (int Code, string Output) Run(string test, params string[] launcher)
    {
        bool needsRoot =
            test.StartsWith("changes_its_", StringComparison.Ordinal)
            || test is "enters_namespaces" or "leaves_the_network";
        Assert.SkipWhen(needsRoot && !Environment.IsPrivilegedProcess, "namespaces, chroot and seteuid need root");
        return programs.Run(
            [("RUM_MACHINES", programs.Machines), ("RUM_START_TIMEOUT", "60s"), ("RUM_RUN_MEMORY", "48M")],
            [.. launcher, "/usr/bin/env", "LD_PRELOAD=librum-preload.so"],
            "unusual",
            test
        );
    }
}
