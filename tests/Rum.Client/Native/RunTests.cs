using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Rum.Native.Tests;

/// <summary>
/// Programs of the system under <c>rum run</c>, whose cache is a fifth of what they need: they say what they say on
/// local memory.
/// </summary>
[NeedsFaultsInSystemCalls]
public sealed partial class RunTests(NativePrograms programs)
{
    // Of programs that need the silo: on a busy machine it may answer late.
    private static readonly Dictionary<string, string> Patient = new() { ["RUM_START_TIMEOUT"] = "60s" };

    /// <summary>
    /// The program with its script in scripts/, options of rum run, and how large the work is in make test and in make
    /// soak.
    /// </summary>
    public static TheoryData<string, string, int, int> Programs()
    {
        TheoryData<string, string, int, int> programs = Always();
        if (!Soak.Runs)
            return programs;
        programs.Add("perl", "--at-least 64 --cache 512K", 0, 6_000);
        programs.Add("tar", "--cache 1M", 0, 20);
        return programs;
    }

    private static TheoryData<string, string, int, int> Always() =>
        new()
        {
            { "sqlite3", "--at-least 2K --cache 1M", 30_000, 40_000 },
            { "sort", "--cache 1M", 40_000, 50_000 },
            { "xz", "--at-least 64K --cache 3M", 100_000, 300_000 },
            { "gcc", "--mmap --cache 6M", 150, 200 },
            { "python3", "--mmap --cache 3M", 8_000, 15_000 },
            { "lua5.4", "--all --cache 512K", 4_000, 5_000 },
            { "redis-server", "--mmap --cache 2M", 8_000, 20_000 },
        };

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task A_program_does_on_remote_memory_what_it_does_on_local(
        string program,
        string options,
        int few,
        int many
    )
    {
        Needs.Installed(File.Exists($"/usr/bin/{program}"), program);
        string[] words =
        [
            "sh",
            NativePrograms.Source($"scripts/{program}.sh"),
            Soak.Or(few, many).ToString(CultureInfo.InvariantCulture),
        ];
        using Process local = Process.Start(
            new ProcessStartInfo(words[0], words[1..]) { RedirectStandardOutput = true }
        )!;
        string expected = (await local.StandardOutput.ReadToEndAsync()).TrimEnd('\n');
        await local.WaitForExitAsync();
        using RumProcess remote = RumProcess.Start(
            Patient,
            ["run", "--machines", programs.Machines, "--stats", .. options.Split(' '), "--", .. words]
        );
        int code = await remote.ExitAsync(Soak.Or(120, 1800));
        Assert.True(
            code == local.ExitCode && remote.Output == expected,
            $"{program} ended with {code} instead of {local.ExitCode} and said:\n{remote.Said}\ninstead of:\n{expected}"
        );
        Assert.True(
            Evictions()
                .Matches(remote.Errors)
                .Sum(static match => long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)) > 0,
            $"{program} had all of its memory here:\n{remote.Errors}"
        );
    }

    [Fact]
    public async Task Memory_of_malloc_and_mmap_is_what_their_manuals_promise()
    {
        string program = programs.Compile("preload");
        foreach (string test in programs.List("preload"))
        {
            using RumProcess remote = RumProcess.Start(
                Patient,
                "run",
                "--machines",
                programs.Machines,
                "--require",
                "--mmap",
                "--at-least",
                "4K",
                "--cache",
                "2M",
                "--",
                program,
                test
            );
            int code = await remote.ExitAsync();
            Assert.True(code == 0 && remote.Output.Contains($"ok {test}"), $"{test} ended with {code}:\n{remote.Said}");
        }
    }

    [Fact]
    public async Task An_allocator_of_the_programs_own_may_map_memory_while_it_holds_its_lock()
    {
        using RumProcess remote = RumProcess.Start(
            Patient,
            "run",
            "--machines",
            programs.Machines,
            "--require",
            "--mmap",
            "--cache",
            "2M",
            "--",
            programs.Compile("allocator"),
            "maps_memory_under_its_lock"
        );
        int code = await remote.ExitAsync();
        Assert.True(code == 0 && remote.Output.Contains("ok maps"), $"It ended with {code}:\n{remote.Said}");
    }

    [Fact]
    public async Task Without_a_silo_a_program_goes_on_and_says_so_or_ends()
    {
        string machines = Path.Combine(Path.GetDirectoryName(programs.Machines)!, "nobody.csv");
        await File.WriteAllTextAsync(machines, $"127.0.0.1:{Ports.Free()}\n");
        (int code, string output, string errors) = await RumProcess.RunAsync(
            "run",
            "--machines",
            machines,
            "--at-least",
            "4K",
            "--",
            "sh",
            "-c",
            "echo words | sort"
        );
        Assert.Equal((0, "words"), (code, output));
        Assert.Contains("sh falls back to local memory: no silo answers", errors);
        (code, output, errors) = await RumProcess.RunAsync(
            "run",
            "--machines",
            machines,
            "--require",
            "--",
            "sh",
            "-c",
            "echo words"
        );
        Assert.Equal((3, ""), (code, output));
        Assert.Contains("no silo answers", errors);
    }

    // As ordinary users have it: system calls would fail on remote memory, and the program gives them its own.
    [Fact]
    public void Where_system_calls_would_fail_a_program_has_local_memory_and_says_why()
    {
        (int code, string output) = programs.Run(
            [("RUM_MACHINES", programs.Machines), ("RUM_CACHE", "2M")],
            [.. OtherUser.OfUserModeOnly(), "/usr/bin/env", "LD_PRELOAD=librum-preload.so"],
            "preload",
            "gives_its_memory_to_system_calls"
        );
        Assert.True(code == 0, output);
        Assert.Contains("falls back to local memory: userfaultfd is permitted here for user mode only", output);
    }

    [Fact]
    public void With_RUM_FAULT_such_a_user_has_remote_memory_for_large_blocks()
    {
        (int code, string output) = programs.Run(
            [
                ("RUM_MACHINES", programs.Machines),
                ("RUM_CACHE", "2M"),
                ("RUM_FAULT", "inline"),
                ("RUM_RUN_STATS", "on"),
            ],
            [.. OtherUser.OfUserModeOnly(), "/usr/bin/env", "LD_PRELOAD=librum-preload.so"],
            "preload",
            "gives_children_a_copy"
        );
        Assert.True(code == 0 && Evictions().Match(output).Groups[1].Value.Length > 3, output);
    }

    // A shell on the way would drop it.
    [Fact]
    public async Task A_variable_whose_name_is_no_identifier_reaches_the_program()
    {
        using RumProcess run = RumProcess.Start(
            new Dictionary<string, string> { ["a.b"] = "kept", ["RUM_START_TIMEOUT"] = "60s" },
            ["run", "--machines", programs.Machines, "--require", "--", "printenv", "a.b"]
        );
        Assert.True(await run.ExitAsync() == 0 && run.Said.Contains("kept"), run.Said);
    }

    [Fact]
    public async Task A_program_that_isnt_there_is_named()
    {
        (int code, _, string errors) = await RumProcess.RunAsync(
            "run",
            "--machines",
            programs.Machines,
            "--",
            "no-such-program"
        );
        Assert.Equal((127, "rum: cannot run no-such-program: No such file or directory"), (code, errors));
    }

    [GeneratedRegex(@"^  evictions +(\d+)$", RegexOptions.Multiline)]
    private static partial Regex Evictions();
}
