namespace Rum.Native.Tests;

/// <summary>The script out/bin/rum, which starts a job without options before .NET would start.</summary>
[NeedsFaultsInSystemCalls]
public sealed class LauncherTests(NativePrograms programs)
{
    private static string[] RumRun
    {
        get
        {
            string rum = Path.Combine(NativePrograms.Root, "out/bin/rum");
            Needs.Installed(File.Exists(rum), "out/bin/rum (run make)");
            return [rum, "run", "--"];
        }
    }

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

    [Theory, InlineData("--stats"), InlineData("--require")]
    public void The_job_has_the_program_s_name_and_the_caller_s_variables(string option)
    {
        const string Script = "echo \"$name $files\"; LD_PRELOAD= \"$0\" session list --json; :";
        (int code, string output) = Run([
            "env",
            "name=a",
            "files=b",
            .. RumRun[..^1],
            option,
            "--",
            "bash",
            "-c",
            Script,
            RumRun[0],
        ]);
        Assert.True(code == 0 && output.StartsWith("a b\n", StringComparison.Ordinal), output);
        Assert.Matches("\"bash:\\d+\"", output);
    }

    [Theory, InlineData("--stats"), InlineData("--require")]
    public void Exported_functions_and_names_with_dots_reach_the_job_but_not_the_script(string option)
    {
        (int code, string output) = Run([
            "env",
            "a.b=kept",
            "BASH_FUNC_readlink%%=() { echo function; }",
            .. RumRun[..^1],
            option,
            "--",
            "bash",
            "-c",
            "readlink; printenv a.b",
        ]);
        Assert.True(code == 0 && output.StartsWith("function\nkept\n", StringComparison.Ordinal), output);
    }

    [Theory]
    [InlineData("--stats", "a program starts without remote memory: it is a 32-bit")]
    [InlineData("--require", "exiting because the program cannot be paged: it is a 32-bit")]
    public void A_program_that_cannot_be_paged_is_reported_once(string option, string message)
    {
        // Only the header of one, which the kernel refuses.
        using var directory = new TemporaryDirectory();
        string program = directory.File("old");
        File.WriteAllBytes(program, [0x7F, .. "ELF"u8, 1, .. new byte[47]]);
        (int code, string output) = Run([
            "sh",
            "-c",
            "chmod +x \"$0\" && exec \"$@\"",
            program,
            .. RumRun[..^1],
            option,
            "--",
            program,
        ]);
        Assert.Single(output.Split('\n'), line => line.Contains(message));
        Assert.Equal(option == "--require", code == 1);
    }

    private (int Code, string Output) Run(string[] words) =>
        programs.Run([("RUM_MACHINES", programs.Machines), ("RUM_START_TIMEOUT", "60s")], words, "job");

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
