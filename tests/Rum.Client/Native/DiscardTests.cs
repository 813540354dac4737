namespace Rum.Native.Tests;

/// <summary>The programs of programs/discard.c.</summary>
public sealed class DiscardTests(NativePrograms programs)
{
    [Theory]
    [InlineData("drops_what_is_here_and_what_is_not", "handler")]
    [InlineData("drops_what_is_here_and_what_is_not", "inline")]
    [InlineData("keeps_the_kernels_promise", "handler")]
    [InlineData("keeps_the_kernels_promise", "inline")]
    public void Discards(string test, string fault)
    {
        (int code, string output) = programs.RunTest("discard", test, ("RUM_FAULT", fault));
        Assert.True(code == 0 && output.Contains($"ok {test}"), output);
    }

    [Theory, InlineData(""), InlineData("librum-preload.so")]
    public void So_does_madvise_in_a_program_that_loads_the_library_later(string preload) =>
        Assert.Equal(
            (0, "ok discards\n"),
            programs.Run(
                [("RUM_MACHINES", programs.Machines), ("RUM_CACHE", "8M"), ("RUM_START_TIMEOUT", "60s")],
                ["/usr/bin/env", $"LD_PRELOAD={preload}"],
                "loader.dynamic",
                "discards"
            )
        );
}
