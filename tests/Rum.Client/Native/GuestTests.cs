namespace Rum.Native.Tests;

/// <summary>The programs of guest.c and sharing.c: what librum.so does to the process that it lives in.</summary>
public sealed class GuestTests(NativePrograms programs)
{
    [Fact]
    public void A_program_finds_itself_as_if_alone()
    {
        foreach (string test in programs.List("guest"))
        {
            (int code, string output) = programs.RunTest("guest", test);
            Assert.True(code == 0 && output.Contains($"ok {test}"), $"{test} ended with {code}:\n{output}");
            if (test == "warns_of_misspelt_settings")
                Assert.Equal(
                    "rum: the environment variable RUM_CAHCE is unknown; did you mean RUM_CACHE?",
                    Assert.Single(output.Split('\n'), line => line.Contains("variable"))
                );
        }
    }

    [Theory]
    [InlineData("has_a_free_pager_when_its_faults_end", "on")]
    [InlineData("may_change_its_user", "on")]
    [InlineData("may_be_forbidden_to_change_its_scheduling", "auto")]
    public void A_program_whose_cpu_the_pager_would_share(string test, string sharing)
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess && Environment.ProcessorCount > 1 && MayLowerNice(),
            "It takes root with CAP_SYS_NICE, and two CPUs."
        );
        (int code, string output) = programs.RunTest("sharing", test, ("RUM_SHARE_CPU", sharing));
        Assert.True(code == 0 && output.Contains($"ok {test}"), $"{test} ended with {code}:\n{output}");
    }

    private static bool MayLowerNice()
    {
        const int CapSysNice = 23;
        string effective = File.ReadLines("/proc/self/status").First(static line => line.StartsWith("CapEff:"));
        return (Convert.ToUInt64(effective["CapEff:".Length..].Trim(), 16) >> CapSysNice & 1) != 0;
    }
}
