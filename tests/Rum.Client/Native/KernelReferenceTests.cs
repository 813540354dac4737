namespace Rum.Native.Tests;

/// <summary>The programs of programs/references.c and programs/fuse.c.</summary>
public sealed class KernelReferenceTests(NativePrograms programs)
{
    // The program's probe of the kernel has failed.
    private const int Unsupported = 77;

    public static MatrixTheoryData<string, string> Cases { get; } =
        new(
            [
                "splices",
                "sends_without_a_copy",
                "registers_a_buffer",
                "protects_a_registered_buffer",
                "outlives_its_main_thread",
                "gets_no_huge_pages",
                "transfers_directly",
            ],
            ["move", "copy"]
        );

    [Theory]
    [MemberData(nameof(Cases))]
    public void Eviction_changes_no_transfer(string test, string pager)
    {
        if ((test, pager) == ("transfers_directly", "move"))
            Needs.FaultsInSystemCalls();
        (int code, string output) = programs.RunTest("references", test, ("RUM_PAGER", pager));
        SkipIfUnsupported(programs, test, code);
        Assert.True(code == 0 && output.Contains($"ok {test}"), output);
    }

    [Theory]
    [InlineData("registers_a_buffer", "RUM_FAULT", "inline", "uses io_uring|registered buffers")]
    [InlineData("registers_a_buffer", "RUM_PAGERS", "2", "uses io_uring|registered buffers")]
    [InlineData("transfers_directly", "RUM_FAULT", "inline", "a file open with O_DIRECT")]
    public void Memory_that_is_copied_stays_local_with_one_message(string test, string name, string value, string cause)
    {
        (int code, string output) = programs.RunTest("references", test, ("RUM_PAGER", "copy"), (name, value));
        SkipIfUnsupported(programs, test, code);
        Assert.True(code == 0 && output.Contains($"ok {test}"), output);
        Assert.Matches($"memory stays local while it .*({cause}).*RUM_DMA=pinned", output);
        Assert.Distinct(output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Theory, InlineData("registers_a_buffer"), InlineData("transfers_directly")]
    public void A_program_that_pins_its_buffers_can_keep_paging(string test)
    {
        (int code, string output) = programs.RunTest("references", test, ("RUM_PAGER", "copy"), ("RUM_DMA", "pinned"));
        SkipIfUnsupported(programs, test, code);
        Assert.True(code == 0 && output.Contains($"ok {test}") && !output.Contains("stays local"), output);
    }

    [Theory]
    [InlineData("move", "reads_uncached", "without a page cache"), InlineData("move", "reads_cached", null)]
    [InlineData("move", "reads_directly", "does not pin pages")]
    [InlineData("copy", "reads_uncached", "without a page cache")]
    [Trait("kind", "long")]
    public void Slow_reads_from_FUSE_survive_eviction(string pager, string test, string? message)
    {
        string[] alone = LauncherForFuse(programs);
        Needs.FaultsInSystemCalls();
        // With the old version number, RUM does not rely on FUSE to pin pages.
        (int code, string output) = programs.Run(
            [
                ("RUM_MACHINES", programs.Machines),
                ("RUM_START_TIMEOUT", "60s"),
                ("RUM_CACHE", "4M"),
                ("RUM_PAGER", pager),
            ],
            [.. alone, "setarch", "--uname-2.6"],
            "fuse",
            test
        );
        Assert.True(code == 0 && (message is null ? output == $"ok {test}\n" : output.Contains(message)), output);
    }

    /// <summary>A launcher with mounts of its own. Skips only if a program without RUM cannot mount there.</summary>
    internal static string[] LauncherForFuse(NativePrograms programs)
    {
        string[] alone = ["/usr/bin/unshare", "--mount"];
        (int code, string output) = programs.Run([], alone, "fuse.dynamic", "mounts");
        Assert.SkipUnless(code == 0, $"this user cannot mount FUSE: {output}");
        return alone;
    }

    /// <summary>Skips only if the probe fails without RUM too.</summary>
    internal static void SkipIfUnsupported(NativePrograms programs, string test, int code)
    {
        string probe = test is "gets_no_huge_pages" or "outlives_its_main_thread" ? "registers_a_buffer" : test;
        if (code == Unsupported && programs.Run([], "references.dynamic", probe) is (Unsupported, var output))
            Assert.Skip(output);
    }
}
