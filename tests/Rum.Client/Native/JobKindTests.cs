namespace Rum.Native.Tests;

/// <summary>Jobs that are static, use musl or Go, exceed the machine, or consist of small processes.</summary>
[NeedsFaultsInSystemCalls]
public sealed class JobKindTests(NativePrograms programs)
{
    private static readonly (string, string) SmallCache = ("RUM_CACHE", "16M");

    [Fact]
    public void A_static_program_is_paged_and_so_are_its_children() => PassesAll("standalone.static");

    [Theory, InlineData("standalone.static-pie"), InlineData("standalone.musl"), InlineData("standalone.musl-static")]
    [Trait("kind", "long")]
    public void So_are_programs_that_are_linked_in_other_ways(string program) => PassesAll(program);

    [Theory, InlineData("rows.go-static"), SoakData("rows.go-pie")]
    [Trait("kind", "long")]
    public void A_Go_program_and_its_child_are_paged(string program) =>
        Assert.Equal((0, "ok rows\n"), Run([("RUM_CACHE", "32M")], [], program));

    [Theory, InlineData("rows.pascal-static"), InlineData("rows.pascal-dynamic")]
    [Trait("kind", "long")]
    public void A_Pascal_program_and_its_child_are_paged(string program)
    {
        using var group = new LimitedGroup(64 << 20);
        Assert.Equal((0, "ok rows\n"), Run([], group.Launcher, program));
    }

    [Theory, InlineData("--require"), InlineData("--no-children")]
    public async Task Rum_run_with_options_pages_a_static_program(string option)
    {
        string[] job = [programs.Compile("standalone.static"), "forks_and_has_threads"];
        using RumProcess run = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_START_TIMEOUT"] = "60s" },
            ["run", "--machines", programs.Machines, "--cache", "16M", "--stats", option, "--", .. job]
        );
        Assert.True(await run.ExitAsync() == 0 && run.Errors.Contains("evictions"), run.Said);
    }

    [Fact]
    public void A_static_program_that_confines_itself_goes_on_with_local_memory()
    {
        (int code, string output) = Run([], [], "standalone.static", "confines_itself");
        Assert.True(code == 0 && output.Contains("falls back to local memory: it confines itself"), output);
    }

    [Theory, InlineData("standalone.dynamic"), InlineData("standalone.static")]
    public void Blocks_may_be_larger_than_the_machine_and_their_process_can_fork(string program)
    {
        Assert.SkipUnless(
            File.ReadAllText("/proc/sys/vm/overcommit_memory") == "0\n",
            "vm.overcommit_memory is not the default"
        );
        Passes([SmallCache], [], program, "exceeds_the_machine");
    }

    [Fact]
    public void Small_processes_are_paged_when_together_they_do_not_fit()
    {
        using var group = new LimitedGroup(96 << 20);
        Passes([], group.Launcher, "standalone.dynamic", "has_many_small_workers");
    }

    [Theory, InlineData("auto"), InlineData("copy")]
    public void Eviction_changes_no_transfer_of_the_kernel(string pager)
    {
        foreach (string test in (string[])["splices", "sends_without_a_copy", "registers_a_buffer"])
        {
            (int code, string output) = Run([("RUM_CACHE", "4M"), ("RUM_PAGER", pager)], [], "references.static", test);
            KernelReferenceTests.SkipIfUnsupported(programs, test, code);
            Assert.True(code == 0 && output.Contains($"ok {test}"), output);
        }
    }

    [Theory]
    [InlineData("auto", "locks.dynamic", "reads_the_stderr_of_a_child")]
    [InlineData("copy", "locks.static", "polls_into_remote_pages")]
    public void The_pager_needs_no_lock_that_a_faulting_system_call_holds(string pager, string program, string test) =>
        Passes([SmallCache, ("RUM_PAGER", pager)], [], program, test);

    [Theory]
    [InlineData("copy", "dynamic", "reads_uncached", "without a page cache")]
    [InlineData("auto", "dynamic", "reads_uncached", "without a page cache")]
    [InlineData("auto", "static", "reads_directly", "does not pin pages")]
    [InlineData("auto", "direct", "reads_directly", "does not pin pages")]
    [InlineData("copy", "direct", "reads_directly", "does not pin pages")]
    [InlineData("auto", "dynamic", "reads_directly", null), InlineData("copy", "dynamic", "reads_directly", null)]
    [InlineData("copy", "dynamic", "reads_cached", null), InlineData("auto", "static", "reads_cached", null)]
    [Trait("kind", "long")]
    public void Slow_reads_from_FUSE_survive_eviction(string pager, string build, string test, string? message)
    {
        string[] alone = KernelReferenceTests.LauncherForFuse(programs);
        // With the old version number, RUM does not rely on FUSE to pin pages.
        (int code, string output) = programs.Run(
            [
                ("RUM_MACHINES", programs.Machines),
                ("RUM_START_TIMEOUT", "60s"),
                ("RUM_CACHE", "4M"),
                ("RUM_PAGER", pager),
            ],
            [.. alone, "setarch", "--uname-2.6", "env", "LD_PRELOAD=librum-preload.so", "env"],
            $"fuse.{build}",
            test
        );
        Assert.True(code == 0 && (message is null ? output == $"ok {test}\n" : output.Contains(message)), output);
    }

    private void PassesAll(string program)
    {
        Passes([SmallCache], [], program, "forks_and_has_threads");
        Passes([SmallCache], [], program, "starts_itself");
    }

    private void Passes((string, string)[] settings, string[] launcher, string program, string test)
    {
        (int code, string output) = Run(settings, launcher, program, test);
        Assert.True(code == 0 && output.Contains($"ok {test}"), $"{test} exited with {code}:\n{output}");
    }

    // The second env has the library, as a shell under rum run does.
    private (int, string) Run((string, string)[] settings, string[] launcher, string program, params string[] words)
    {
        return programs.Run(
            [("RUM_MACHINES", programs.Machines), ("RUM_START_TIMEOUT", "60s"), .. settings],
            [.. launcher, .. OtherUser.WithFaultDevice(), "/usr/bin/env", "LD_PRELOAD=librum-preload.so", "env"],
            program,
            words
        );
    }
}
