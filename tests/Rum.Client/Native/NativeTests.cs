using System.Reflection;
using Rum.FastPath.Keys;

namespace Rum.Native.Tests;

/// <summary>
/// The C and C++ programs of programs/, each test of theirs in a process of its own against a real silo.
/// </summary>
public sealed class NativeTests(ProgramsWithOwnSilo programs) : IClassFixture<ProgramsWithOwnSilo>
{
    private const int Killed = 128 + 9;

    /// <summary>
    /// The ways that pages take: moved over shared memory; copied, as kernels before 6.8 do; and over UDP, whole pages
    /// to a frame and in the fragments of an MTU of 1,500; and fetched by who faults.
    /// </summary>
    private static readonly (string Name, string Value)[][] Ways =
    [
        [("RUM_PAGER", "move")],
        [("RUM_PAGER", "copy")],
        [("RUM_TRANSPORT", "udp")],
        [("RUM_TRANSPORT", "udp"), ("RUM_UDP_PAYLOAD", "1344")],
        [("RUM_FAULT", "inline")],
        [("RUM_FAULT", "inline"), ("RUM_TRANSPORT", "udp")],
    ];

    private const int InlineWay = 4,
        InlineUdpWay = 5;

    /// <summary>
    /// The cases of <see cref="Memory"/> and <see cref="Segments"/> in which code of a way's own takes part; null: all
    /// of them. The others differ from those of the first way by nothing that they look at, and are run in each way by
    /// make soak.
    /// </summary>
    private static readonly string[]?[] Own =
    [
        null,
        [
            "outgrows_the_cache",
            "keeps_a_write_after_a_read",
            "serves_16_threads_on_one_page",
            "passes_remote_pointers_to_system_calls",
            "clears_pages_given_to_the_kernel",
            "stays_whole_under_advice_locks_and_protection",
            "keeps_what_is_protected",
            "loses_no_store_beside_protection",
            "clears_what_is_pinned_and_protected",
            "may_protect_what_is_being_flushed",
            "goes_on_when_all_memory_is_locked",
            "goes_on_when_remote_memory_is_locked",
            "writes_a_part_of_a_page_first",
            "resizes_in_place",
        ],
        [
            "outgrows_the_cache",
            "receives_pages_where_they_stay",
            "ends_with_writes_under_way",
            "reads_what_the_writer_flushed",
            "opens_and_closes_from_many_threads",
        ],
        [
            "outgrows_the_cache",
            "keeps_a_write_after_a_read",
            "receives_pages_where_they_stay",
            "reads_what_the_writer_flushed",
        ],
        [
            "outgrows_the_cache",
            "keeps_a_write_after_a_read",
            "serves_16_threads_on_one_page",
            "survives_a_fork",
            "serves_threads_that_come_and_go",
            "frees_in_thread_destructors",
            "clears_pages_given_to_the_kernel",
            "stays_whole_under_advice_locks_and_protection",
            "ends_with_writes_under_way",
            "keeps_what_is_protected",
            "loses_no_store_beside_protection",
            "clears_what_is_pinned_and_protected",
            "goes_on_when_all_memory_is_locked",
            "begins_when_all_memory_is_locked",
            "clears_what_a_shrink_cuts_off",
        ],
    ];

    private static readonly string[] Api =
    [
        "allocates_and_frees",
        "aligns",
        "clears",
        "reallocates",
        "refuses_absurd_sizes",
        "refuses_wrong_pointers",
        "refuses_calls_outside",
        "counts",
        "has_the_c_names",
        "writes_locations",
        "names_errors",
        "pins_and_prefetches",
        "begins_and_ends_any_number_of_times",
    ];

    private static readonly string[] Memory =
    [
        "outgrows_the_cache",
        "keeps_a_write_after_a_read",
        "serves_16_threads_on_one_page",
        "passes_remote_pointers_to_system_calls",
        "survives_a_fork",
        "touches_nothing_to_allocate",
        "packs_small_objects",
        "runs_out_and_recovers",
        "serves_threads_that_come_and_go",
        "frees_in_thread_destructors",
        "receives_pages_where_they_stay",
        "clears_pages_given_to_the_kernel",
        "stays_whole_under_advice_locks_and_protection",
        "ends_with_writes_under_way",
        "keeps_what_is_protected",
        "loses_no_store_beside_protection",
        "refuses_when_there_are_no_areas_left",
        "clears_what_is_pinned_and_protected",
        "may_protect_what_is_being_flushed",
        "goes_on_when_all_memory_is_locked",
        "begins_when_all_memory_is_locked",
        "goes_on_when_remote_memory_is_locked",
    ];

    private static readonly string[] Segments =
    [
        "keeps_a_name",
        "writes_a_part_of_a_page_first",
        "reads_what_the_writer_flushed",
        "refreshes_a_reader",
        "ends_inside_a_page",
        "resizes_in_place",
        "is_sparse",
        "finds_silos",
        "refuses_bad_keys",
        "clears_what_a_shrink_cuts_off",
        "opens_and_closes_from_many_threads",
        "closes_once_for_two_who_close_at_once",
        "resizes_only_what_is_open_once",
        "asks_from_more_threads_than_there_are_lines",
    ];

    private static readonly string[] Inline =
    [
        "leaves_other_crashes_as_they_are",
        "passes_signals_on",
        "pins_for_system_calls",
        "leaves_blocked_threads_alone",
        "serves_signal_handlers",
        "serves_ending_threads",
        "serves_threads_that_block_signals",
        "children_have_none_of_it",
        "reads_zeros_where_it_dropped_pages",
        "counts_as_ever",
    ];

    /// <summary>
    /// Every test over the first way; of <see cref="Memory"/> and <see cref="Segments"/> over each further one what
    /// <see cref="Own"/> says.
    /// </summary>
    public static TheoryData<string, string, int> Programs()
    {
        var data = new TheoryData<string, string, int>();
        foreach (string test in Api)
            data.Add("api", test, 0);
        data.Add("cplusplus", "has_the_overloads", 0);
        for (int way = 0; way < InlineUdpWay; way++)
        {
            foreach (string test in Memory)
            {
                // With its limits: pins_for_system_calls.
                if (way == InlineWay && test == "passes_remote_pointers_to_system_calls")
                    continue;
                if (Soak.Runs || Own[way] is null || Own[way]!.Contains(test))
                    data.Add("memory", test, way);
            }
            foreach (string test in Segments)
                if (Soak.Runs || Own[way] is null || Own[way]!.Contains(test))
                    data.Add("segments", test, way);
        }
        foreach (string test in Inline)
            data.Add("inline", test, InlineWay);
        foreach (
            string test in new[]
            {
                "serves_signal_handlers",
                "serves_ending_threads",
                "reads_zeros_where_it_dropped_pages",
                "counts_as_ever",
            }
        )
            data.Add("inline", test, InlineUdpWay);
        data.Add("memory", "serves_16_threads_on_one_page", InlineUdpWay);
        data.Add("memory", "receives_pages_where_they_stay", InlineUdpWay);
        data.Add("api", "pins_and_prefetches", InlineWay);
        data.Add("api", "pins_and_prefetches", 1);
        data.Add("api", "reallocates", 1);
        return data;
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public void Program(string program, string test, int way) => Pass(program, test, Ways[way]);

    [Theory]
    [InlineData("names_the_absent_silo")]
    [InlineData("explains_settings")]
    public void Failures(string test) => Pass("failures", test, ("RUM_LEASE", "2"));

    [Theory]
    [InlineData("comes_back_late")]
    public async Task A_program_that_returns_after_its_session_has_expired_is_told(string test)
    {
        using var silo = new TestCluster(1, "--lease-grace", "0s") { Transport = "auto" };
        await silo.StartAllAsync();
        Pass("failures", test, ("RUM_MACHINES", silo.Machines), ("RUM_LEASE", "2"));
    }

    [Theory]
    [InlineData("gets_by_with_few_addresses")]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task Many_segments(string test)
    {
        using var silo = new TestCluster(1);
        await silo.StartAllAsync();
        Pass("segments", test, ("RUM_MACHINES", silo.Machines), ("RUM_LEASE", "60"));
    }

    [Fact]
    public async Task Pages_are_decrypted_where_they_stay()
    {
        using var directory = new TemporaryDirectory();
        string key = directory.File("cluster.key");
        ClusterKeys.Create(key);
        using var silo = new TestCluster(1) { KeyFile = key };
        await silo.StartAllAsync();
        foreach (int way in (int[])[2, 3, InlineUdpWay])
            Pass(
                "memory",
                "receives_pages_where_they_stay",
                [("RUM_MACHINES", silo.Machines), ("RUM_KEY_FILE", key), .. Ways[way]]
            );
    }

    [Fact]
    public void Memory_of_a_killed_client_is_freed_with_its_lease()
    {
        (int code, string output) = programs.RunTest("failures", "dies_with_its_memory", ("RUM_LEASE", "1"));
        Assert.True(code == Killed, output);
        Pass("failures", "inherits_its_memory", ("RUM_LEASE", "1"));
    }

    [Fact]
    public void Memory_of_a_process_that_exits_is_freed_at_once()
    {
        // The lease is an hour: only a polite end can free it in time.
        Pass("failures", "forgets_rum_end", ("RUM_LEASE", "3600"));
        Pass("failures", "inherits_its_memory");
    }

    [Fact]
    public void No_test_of_a_program_is_left_out()
    {
        var named = new HashSet<string> { "dies_with_its_memory", "inherits_its_memory", "forgets_rum_end" };
        foreach (ITheoryDataRow row in Programs())
            named.Add((string)row.GetData()[1]!);
        foreach (MethodInfo method in typeof(NativeTests).GetMethods())
        {
            foreach (InlineDataAttribute data in method.GetCustomAttributes<InlineDataAttribute>())
                named.Add((string)data.Data[0]!);
        }
        foreach (string program in new[] { "api", "memory", "segments", "cplusplus", "failures", "inline" })
        {
            (_, string listed) = programs.RunTest(program, "");
            Assert.StartsWith("no test is named", listed);
            foreach (string test in programs.List(program))
                Assert.True(named.Contains(test), $"{program} {test} is run by nobody");
        }
    }

    private void Pass(string program, string test, params (string Name, string Value)[] settings)
    {
        if (test == "passes_remote_pointers_to_system_calls")
            Needs.FaultsInSystemCalls();
        Assert.SkipWhen(test.EndsWith("_is_locked") && !Environment.IsPrivilegedProcess, "locking so much needs root");
        (int code, string output) = programs.RunTest(program, test, settings);
        Assert.True(code == 0 && output.Contains($"ok {test}"), $"{program} {test} ended with {code}:\n{output}");
    }
}
