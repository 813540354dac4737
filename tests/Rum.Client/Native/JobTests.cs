using System.Globalization;
using System.Text.RegularExpressions;

namespace Rum.Native.Tests;

/// <summary>Jobs under <c>rum run</c>, of an ordinary user who has only /dev/userfaultfd.</summary>
[NeedsFaultsInSystemCalls]
public sealed partial class JobTests(ProgramsWithOwnSilo programs) : IClassFixture<ProgramsWithOwnSilo>
{
    private const string EveryKind = "uses_memory_of_every_kind",
        UnknownOrder = "whose order the kernel does not report";
    private const long LimitBytes = 48 << 20;

    private static readonly (string, string) TinyCache = ("RUM_CACHE", "4M"),
        Statistics = ("RUM_RUN_STATS", "on");

    [Theory]
    [InlineData(1, "auto", "mappings", 0), InlineData(2, "copy", "mappings", 0)]
    [InlineData(1, "auto", "mappings.direct", 0), SoakData(2, "copy", "mappings.direct", 0)]
    [InlineData(1, "auto", "mappings.static", 0), SoakData(2, "copy", "mappings.static", 0)]
    [InlineData(1, "auto", "mappings.static-direct", 0), SoakData(2, "copy", "mappings.static-direct", 0)]
    [InlineData(1, "auto", "mappings.direct", 4), SoakData(2, "copy", "mappings.static", 1)]
    [Trait("kind", "long")]
    public void Mappings_threads_and_forks_give_the_same_results_as_without_RUM(
        int firstSeed,
        string pager,
        string program,
        int workers
    )
    {
        for (int seed = firstSeed; seed <= Soak.Or(2, program == "mappings" ? 200 : 50); seed += 2)
        {
            string[] words = [seed.ToString(CultureInfo.InvariantCulture), $"{Soak.Or(100, 150)}"];
            (int code, string expected) = programs.Run([], program, words);
            Assert.True(code == 0, expected);
            (code, string output) = Run([TinyCache, .. Paging(pager, workers)], null, program, words);
            Assert.True(code == 0 && output.StartsWith(expected, StringComparison.Ordinal), $"seed {seed}: {output}");
            Assert.True(IsPagedIfFollowed(output), output[expected.Length..]);
            Assert.Equal(workers, Figure(output, "workers"));
            Assert.DoesNotContain(UnknownOrder, output);
        }
    }

    [Theory, InlineData("auto", 0), SoakData("copy", 0), SoakData("auto", 4), InlineData("copy", 1)]
    [Trait("kind", "long")]
    public void Scans_read_the_right_values_while_the_mappings_ahead_of_them_change(string pager, int workers)
    {
        (int code, string output) = Run([("RUM_CACHE", "40M"), .. Paging(pager, workers)], null, "scans");
        Assert.True(code == 0 && Figure(output, "pages_prefetched") > 50_000, output);
        Assert.Equal(workers, Figure(output, "workers"));
    }

    [Theory, InlineData(0), InlineData(1), InlineData(4)]
    [Trait("kind", "long")]
    public void No_update_is_lost(int workers)
    {
        string[] words = ["--seconds", $"{Soak.Or(2, 30)}", "--seed", "42"];
        (int code, string output) = Run([TinyCache, .. Paging("auto", workers)], null, "stress.dynamic", words);
        Assert.True(code == 0 && output.Contains("no update lost") && Figure(output, "evictions") > 1000, output);
        Assert.Equal(workers, Figure(output, "workers"));
    }

    [Theory, InlineData("auto"), SoakData("copy")]
    [Trait("kind", "long")]
    public void Direct_system_calls_do_not_race_with_eviction(string pager)
    {
        foreach (string test in programs.List("races"))
        {
            (int code, string output) = Run([TinyCache, Statistics, ("RUM_PAGER", pager)], null, "races", test);
            Assert.True(code == 0 && IsPagedIfFollowed(output), $"{test}: {output}");
            Assert.DoesNotContain(UnknownOrder, output);
        }
    }

    [Fact]
    public void A_mutex_with_priority_inheritance_works_while_its_page_is_remote() =>
        Passes("waits_for_a_mutex_with_priority_inheritance", [TinyCache]);

    [Fact]
    public void The_cache_follows_the_cgroup_and_a_reservation_needs_no_capacity()
    {
        using var group = new LimitedGroup(LimitBytes);
        Passes(EveryKind, [], group);
    }

    [Fact]
    public void The_cache_makes_room_for_each_worker_before_the_next_one_starts()
    {
        using var group = new LimitedGroup(LimitBytes);
        Assert.InRange(Figure(Passes(EveryKind, Paging("auto", workers: 8), group), "workers"), 1, 8);
    }

    [Theory, InlineData("loads_static_arrays"), InlineData("loads_static_arrays_while_paging")]
    public void The_static_arrays_of_a_library_are_paged_from_its_constructor_on(string test)
    {
        using var group = new LimitedGroup(LimitBytes);
        Passes(test, [("ARRAYS", programs.CompileLibrary("arrays"))], group);
    }

    [Fact]
    public async Task A_step_in_a_cgroup_of_its_own_is_kept_within_that_limit()
    {
        using var group = new LimitedGroup(LimitBytes);
        // With --require the outer shell starts the pager, which stays outside the group.
        string[] step = [.. group.Launcher, programs.Compile("job"), EveryKind];
        (int code, string output, string errors) = await RumProcess.RunAsync([
            "run",
            "--machines",
            programs.Machines,
            "--require",
            "--",
            "sh",
            "-c",
            "\"$@\"; exit $?",
            "sh",
            .. step,
        ]);
        Assert.True(code == 0 && output.Contains($"ok {EveryKind}"), output + errors);
    }

    [Fact]
    public void A_job_keeps_to_the_memory_that_it_is_given() =>
        Assert.InRange(Figure(Passes(EveryKind, [("RUM_RUN_MEMORY", "48M")]), "peak"), 24, 52);

    [Fact]
    public void With_a_stall_limit_cold_memory_leaves_although_it_fits() =>
        Assert.DoesNotContain(
            "cannot be made remote",
            Passes("leaves_most_memory_unused", [("RUM_RUN_MAX_STALL", "50%")])
        );

    [Fact]
    public void A_program_that_fits_sends_nothing_away()
    {
        string output = Passes(EveryKind, Paging("auto", workers: 4));
        Assert.Equal((0, 0, 0), (Figure(output, "faults"), Figure(output, "evictions"), Figure(output, "workers")));
    }

    [Fact]
    public void A_child_keeps_more_memory_than_fits_after_its_parent_has_changed_it_and_exited()
    {
        using var group = new LimitedGroup(LimitBytes);
        Passes("leaves_its_memory_to_a_child", [], group);
    }

    [Fact]
    public void A_process_exits_with_its_last_thread()
    {
        (int, string) expected = (0, "the last thread ends\n");
        Assert.Equal(expected, Run([TinyCache], null, "job", "ends_with_its_last_thread"));
        Assert.Equal(expected, programs.RunTest("job", "ends_with_its_last_thread"));
    }

    [Fact]
    public void A_process_whose_only_thread_ends_exits_with_that_status() =>
        Assert.Equal((8, ""), Run([TinyCache], null, "job", "ends_only_its_thread"));

    [Fact]
    public void A_server_that_gives_up_root_keeps_remote_memory()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "changing the user needs root");
        (int code, string output) = programs.Run(
            [("RUM_MACHINES", programs.Machines), ("RUM_START_TIMEOUT", "60s"), ("RUM_CACHE", "8M")],
            ["/usr/bin/env", "LD_PRELOAD=librum-preload.so"],
            "job",
            "changes_its_user"
        );
        Assert.Equal((0, "ok changes_its_user\n"), (code, output));
    }

    [Fact]
    public void A_server_that_has_changed_its_user_can_fork()
    {
        Assert.SkipWhen(Environment.OSVersion.Version < new Version(6, 8), "this kernel cannot move pages");
        Passes("forks_after_changing_its_user", [("RUM_CACHE", "32M")]);
    }

    [Fact]
    public void The_filter_of_systemd_does_not_kill_an_undumpable_process()
    {
        Assert.SkipWhen(Environment.OSVersion.Version < new Version(6, 8), "this kernel cannot move pages");
        Passes("forks_undumpable_under_a_filter", [("RUM_CACHE", "16M")]);
    }

    [Fact]
    public void Nor_does_it_kill_one_that_fits_and_loses_its_pager() => Passes("outlives_its_pager_under_a_filter", []);

    [Fact]
    public void The_pager_ignores_variables_for_the_dotnet_programs_of_its_job() =>
        Passes("waits_for_a_mutex_with_priority_inheritance", [TinyCache, ("DOTNET_GCLargePages", "1")]);

    [Fact]
    public void The_cache_makes_room_for_a_shared_buffer()
    {
        using var group = new LimitedGroup(128 << 20);
        Passes("fills_a_shared_buffer_beside_its_heap", [], group);
    }

    [Fact]
    public void The_pager_is_no_child_that_a_containers_first_process_waits_for() =>
        Passes("adopts_orphans_and_finds_no_child", [("RUM_CACHE", "8M"), ("RUM_RUN_REQUIRE", "off")]);

    [Fact]
    public void A_kill_for_lack_of_memory_is_explained()
    {
        using var group = new LimitedGroup(LimitBytes);
        (int code, string output) = Run([], group, "job", "fills_shared_memory");
        Assert.Equal(137, code);
        Assert.Contains("raise the limit, or use rum swap", output);
    }

    [Fact]
    public void A_program_whose_pager_is_killed_never_reads_wrong_data()
    {
        (int code, string output) = Run([TinyCache], null, "job", "loses_its_pager");
        Assert.Equal(
            (137, "rum: killing the program: its pager (rum-pager) was killed, so its remote memory is lost\n"),
            (code, output)
        );
    }

    [Fact]
    public async Task Full_silos_are_reported_and_the_program_goes_on()
    {
        using var small = new TestCluster(1) { CouncilMemory = "32M" };
        await small.StartAllAsync();
        Assert.Contains(
            "the program's memory stays local while the silos are full",
            Passes(EveryKind, [TinyCache, ("RUM_MACHINES", small.Machines)])
        );
    }

    // One worker uses shared memory, and several use UDP.
    private static (string, string)[] Paging(string pager, int workers) =>
        [
            Statistics,
            ("RUM_PAGER", pager),
            ("RUM_WORKERS", $"{workers}"),
            ("RUM_TRANSPORT", workers > 1 ? "udp" : "auto"),
        ];

    private static bool IsPagedIfFollowed(string output) =>
        Figure(output, "evictions") > 1000
        || Environment.OSVersion.Version < new Version(6, 4) && output.Contains("its own code calls");

    private static int Figure(string output, string name) =>
        int.Parse(
            Figures().Matches(output).First(match => match.Groups[1].Value == name).Groups[2].Value,
            CultureInfo.InvariantCulture
        );

    private string Passes(string test, (string, string)[] settings, LimitedGroup? group = null)
    {
        (int code, string output) = Run(settings, group, "job", test);
        Assert.True(code == 0 && output.Contains($"ok {test}"), $"It exited with {code}:\n{output}");
        return output;
    }

    private (int, string) Run((string, string)[] settings, LimitedGroup? group, string program, params string[] words)
    {
        string[] limit = group?.Launcher ?? [],
            parent = program.Contains(".static") ? ["env"] : [];
        return programs.Run(
            [("RUM_MACHINES", programs.Machines), ("RUM_START_TIMEOUT", "60s"), ("RUM_RUN_REQUIRE", "on"), .. settings],
            [.. limit, .. OtherUser.WithFaultDevice(), "/usr/bin/env", "LD_PRELOAD=librum-preload.so", .. parent],
            program,
            words
        );
    }

    [GeneratedRegex(@"^ *(\w+) +(\d+)", RegexOptions.Multiline)]
    private static partial Regex Figures();
}
