namespace Rum.Native.Tests;

/// <summary>The script out/bin/rum, which starts a job without options by itself.</summary>
public sealed class LauncherTests(NativePrograms programs) : IClassFixture<NativePrograms>
{
    private static readonly string[] RumRun = [Path.Combine(NativePrograms.Root, "out/bin/rum"), "run", "--"];

    [Fact]
    public void A_job_without_options_is_paged()
    {
        using var group = new LimitedGroup(64 << 20);
        Passes(programs.Machines, ["/bin/sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", group.Processes, .. RumRun]);
    }

    [Fact]
    public void With_statistics_it_starts_the_same_way_and_prints_them_once()
    {
        string[] withoutDotNet = ["env", "DOTNET_STARTUP_HOOKS=/none", .. RumRun[..^1], "--stats", "--"];
        string output = Passes(programs.Machines, withoutDotNet);
        Assert.Single(output.Split('\n'), static line => line.Contains("pages_fetched"));
    }

    [Fact]
    public void It_says_when_no_silo_answers()
    {
        string machines = Path.Combine(Path.GetDirectoryName(programs.Machines)!, "unanswered.csv");
        File.WriteAllText(machines, $"127.0.0.1:{Ports.Free()}\n");
        Assert.Contains("only local memory until the silos answer", Passes(machines, RumRun));
    }

    private string Passes(string machines, string[] starter)
    {
        (int code, string output) = programs.Run(
            [("RUM_MACHINES", machines)],
            starter,
            "job",
            "uses_memory_of_every_kind"
        );
        Assert.True(code == 0, output);
        return output;
    }
}
