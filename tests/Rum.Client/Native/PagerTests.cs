namespace Rum.Native.Tests;

/// <summary>The programs of pagers.c: several engines or workers, each with its own connection to a silo.</summary>
public sealed class PagerTests(NativePrograms programs)
{
    [Fact]
    public void One_thread_keeps_one_engine_and_more_threads_start_another() =>
        Run(
            "one_thread_keeps_one_engine_and_more_start_another",
            ("RUM_CACHE", "32M"),
            ("DOTNET_PROCESSOR_COUNT", "4"),
            ("RUM_PAGERS", "auto")
        );

    [Theory]
    [InlineData("the_next_writer_finds_what_all_engines_wrote", "udp", "auto")]
    [InlineData("a_clone_has_the_stores_of_all_engines", "shm", "auto")]
    [InlineData("a_child_gets_no_remote_memory_and_the_parent_goes_on", "udp", "copy")]
    [InlineData("system_calls_and_advice_cross_from_one_engine_to_the_next", "shm", "auto")]
    [Trait("kind", "long")]
    public void With_four_engines(string test, string transport, string pager) =>
        Run(test, ("RUM_CACHE", "16M"), ("RUM_PAGERS", "4"), ("RUM_TRANSPORT", transport), ("RUM_PAGER", pager));

    [Theory]
    [InlineData("the_next_writer_finds_what_all_engines_wrote", "udp", 4)]
    [InlineData("a_clone_has_the_stores_of_all_engines", "shm", 1)]
    [Trait("kind", "long")]
    public void With_workers(string test, string transport, int workers) =>
        Run(test, ("RUM_CACHE", "16M"), ("RUM_WORKERS", $"{workers}"), ("RUM_TRANSPORT", transport));

    private void Run(string test, params (string, string)[] settings)
    {
        if (test.StartsWith("system_calls_"))
            Needs.FaultsInSystemCalls();
        (int code, string output) = programs.RunTest("pagers", test, settings);
        Assert.True(code == 0 && output.Contains($"ok {test}"), $"{test} ended with {code}:\n{output}");
    }
}
