namespace Rum.Native.Tests;

/// <summary>Forks and changes of mappings that RUM is not told of, on kernels with and without markers.</summary>
[NeedsFaultsInSystemCalls]
public sealed class JobMarkerTests(NativePrograms programs)
{
    private const string Preload = "librum-preload.so";

    [Theory]
    [InlineData("dynamic", "through_the_library"), InlineData("static", "through_the_library")]
    [InlineData("musl", "through_the_library"), InlineData("musl-static", "through_the_library")]
    [InlineData("dynamic", "after_an_unreported_discard")]
    public void A_child_reads_what_its_parent_would(string build, string test) =>
        Assert.Equal((0, $"ok {test}\n"), Run(Preload, "auto", $"forks.{build}", test));

    [Theory, InlineData("dynamic"), InlineData("static")]
    public void The_child_of_a_fork_by_inline_assembly_is_killed_with_a_message(string build)
    {
        (int code, string output) = Run(Preload, "auto", $"forks.{build}", "by_inline_assembly");
        Assert.True(code == 0 && output.Contains("forked by a direct system call, and that child was killed"), output);
    }

    [Theory, InlineData("auto"), InlineData("copy")]
    public void The_page_map_shows_remote_pages(string pager)
    {
        Assert.SkipWhen(Environment.OSVersion.Version < new Version(6, 4), "this kernel has no markers");
        Assert.Equal((0, "ok reads_its_page_map\n"), Run(Preload, pager, "job", "reads_its_page_map"));
    }

    [Theory]
    [InlineData("mappings.dynamic", true), SoakData("mappings.static", true)]
    [InlineData("mappings.direct", false), InlineData("mappings.static-direct", false)]
    [Trait("kind", "long")]
    public void Without_markers_a_program_is_paged_unless_its_own_code_changes_mappings(string program, bool isPaged)
    {
        (int code, string expected) = programs.Run([], program, "3", "60");
        Assert.True(code == 0, expected);
        (code, string output) = Run(CompileForOlderKernels(), "copy", program, "3", "60");
        Assert.True(code == 0 && output.StartsWith(expected, StringComparison.Ordinal), output);
        Assert.Equal(isPaged, !output.Contains("stays local: its own code calls"));
        Assert.Matches(isPaged ? @"evictions +\d{4}" : @"evictions +0\n", output);
    }

    // This library uses nothing that Linux 6.1 lacks. It finds librum.so beside it.
    private string CompileForOlderKernels() => Path.Combine(BuiltFiles.Once("older", folder =>
            {
                Directory.CreateDirectory(folder);
                File.CreateSymbolicLink(Path.Combine(folder, "librum.so"), "../librum.so");
                (int code, string output) = programs.RunScript("older-preload", NativePrograms.Root, folder);
                Assert.True(code == 0, output);
            }), Preload);

    private (int, string) Run(string preload, string pager, string program, params string[] words) =>
        programs.Run(
            [
                ("RUM_MACHINES", programs.Machines),
                ("RUM_START_TIMEOUT", "60s"),
                ("RUM_CACHE", "4M"),
                ("RUM_PAGER", pager),
                ("RUM_RUN_STATS", preload == Preload ? "off" : "on"),
            ],
            [.. OtherUser.WithFaultDevice(), "/usr/bin/env", $"LD_PRELOAD={preload}", "env"],
            program,
            words
        );
}
