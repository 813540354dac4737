namespace Rum.Native.Tests;

/// <summary>The programs of programs/cluster.c and the lost-update stress, against three real silos.</summary>
/// <param name="programs">Compiles and runs them.</param>
/// <param name="shared">The silos of those tests that stop, stall and restart none.</param>
public sealed class ClusterTests(NativePrograms programs, SharedSilos shared) : IClassFixture<SharedSilos>
{
    [Fact]
    [Trait("kind", "long")]
    public async Task A_stalled_silo_holds_up_nobody_who_uses_the_others()
    {
        await using SiloGroup silos = await SiloGroup.StartAsync();
        Passed(
            "goes_on_beside_a_stalled_silo",
            programs.Run([.. silos.Settings, ("RUM_CACHE", "8M")], "cluster", "goes_on_beside_a_stalled_silo")
        );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_page_of_a_stalled_silo_is_named_and_given_up_after_the_fault_timeout()
    {
        await using SiloGroup silos = await SiloGroup.StartAsync();
        IDisposable? stall = null;
        string[] outputs = await PassTogetherAsync(
            "gives_up_after_the_fault_timeout",
            [.. silos.Settings, ("RUM_CACHE", "8M"), ("RUM_FAULT_TIMEOUT", "4500ms")],
            [
                [("RUM_TRANSPORT", "auto"), ("RUM_FAULT", "handler")],
                [("RUM_TRANSPORT", "udp"), ("RUM_FAULT", "handler")],
                [("RUM_TRANSPORT", "auto"), ("RUM_FAULT", "inline")],
                [("RUM_TRANSPORT", "udp"), ("RUM_FAULT", "inline")],
            ],
            () =>
            {
                stall = silos.Stall(1);
                return Task.CompletedTask;
            },
            () =>
            {
                stall!.Dispose();
                return Task.CompletedTask;
            }
        );
        Assert.All(outputs, output =>
        {
            // A busy machine may make a page of another silo wait for a second, too; each line is whole, and those of
            // the stalled silo come after one, two and four seconds.
            string[] waiting = [.. output.Split('\n').Where(line => line.Contains("is unavailable since"))];
            Assert.All(waiting, line =>
                Assert.Matches(
                    @"^rum: page \d+ of segment \d+ \(shard \d+ \(Served\) on [\d.:]+\) is unavailable since \d",
                    line
                )
            );
            Assert.True(waiting.Count(line => line.Contains($"on {silos.Address(1)})")) >= 2, output);
            Assert.Matches(
                $@"rum: page 5 of segment \d+ \(shard \d+ \(Served\) on {silos.Address(1)}\) "
                    + @"was not available within \d+\.\d s .*SIGBUS",
                output
            );
        });
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Pages_of_a_silo_that_restarted_are_lost_by_name_and_never_zeros()
    {
        await using SiloGroup silos = await SiloGroup.StartAsync();
        string[] outputs = await PassTogetherAsync(
            "loses_no_byte_silently",
            [.. silos.Settings, ("RUM_CACHE", "8M")],
            [
                [("RUM_FAULT", "handler")],
                [("RUM_FAULT", "inline")],
            ],
            () => silos.RestartAsync(1)
        );
        Assert.All(outputs, output =>
            Assert.Matches(
                @"rum: page 0 of segment \d+ \(shard \d+ \(Lost\) on .*\) was not available .*\(Lost\).*SIGBUS",
                output
            )
        );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_silo_that_hung_up_is_connected_anew_without_waiting_for_a_heartbeat()
    {
        await using SiloGroup silos = await SiloGroup.StartAsync();
        await PassTogetherAsync(
            "connects_anew",
            [.. silos.Settings, ("RUM_CACHE", "8M"), ("RUM_LEASE", "600")],
            [
                [("RUM_TRANSPORT", "shm")],
                [("RUM_TRANSPORT", "auto")],
            ],
            () => silos.RestartAsync(1)
        );
    }

    // One after the other: the copy of the first is made again, where it was, before the second goes.
    [Fact]
    [Trait("kind", "long")]
    public async Task Copies_on_named_silos_stay_there_and_outlive_each_of_them()
    {
        await using SiloGroup silos = await SiloGroup.StartAsync();
        async Task RestartAsync(int silo)
        {
            await silos.HoldsOnAsync("two places", 1, 2);
            await silos.RestartAsync(silo);
        }
        await PassTogetherAsync(
            "copies_stay_where_they_are_asked_for",
            [.. silos.Settings, ("RUM_CACHE", "8M")],
            [
                [],
            ],
            () => RestartAsync(1),
            () => RestartAsync(2)
        );
    }

    [Theory]
    [InlineData("shrinks_while_the_council_is_silent")]
    [InlineData("closes_what_shrank_while_the_council_was_silent")]
    [Trait("kind", "long")]
    public async Task Memory_shrinks_while_the_council_is_silent(string test)
    {
        await using SiloGroup silos = await SiloGroup.StartAsync();
        Passed(test, programs.Run([.. silos.Settings, ("RUM_CACHE", "8M"), ("RUM_LEASE", "600")], "cluster", test));
    }

    // Where the kernel's own faults aren't reported, nothing says that it fills all memory.
    [Fact]
    public async Task A_user_without_privileges_may_lock_all_memory()
    {
        string[] starter = [.. OtherUser.Starter(), "--inh-caps=+ipc_lock", "--ambient-caps=+ipc_lock"];
        SiloGroup silos = await shared.GetAsync();
        foreach (string test in new[] { "goes_on_when_all_memory_is_locked", "begins_when_all_memory_is_locked" })
        {
            Passed(test, programs.Run([.. silos.Settings, ("RUM_CACHE", "8M")], starter, "memory", test));
        }
    }

    [Fact]
    public async Task A_user_without_privileges_works_in_user_mode_and_is_told_what_it_costs()
    {
        string[] starter = OtherUser.OfUserModeOnly();
        SiloGroup silos = await shared.GetAsync();
        (int code, string output) = programs.Run(
            [.. silos.Settings, ("RUM_CACHE", "8M")],
            starter,
            "cluster",
            "works_in_user_mode_only"
        );
        Passed("works_in_user_mode_only", (code, output));
        Assert.Single(output.Split('\n'), line =>
            line.StartsWith("rum: ") && line.Contains("EFAULT") && line.Contains("/dev/userfaultfd")
        );
    }

    [Fact]
    public async Task Faults_in_their_own_thread_need_no_privilege()
    {
        string[] starter = OtherUser.Starter();
        SiloGroup silos = await shared.GetAsync();
        (int code, string output) = programs.Run(
            [.. silos.Settings, ("RUM_CACHE", "8M"), ("RUM_FAULT", "inline")],
            starter,
            "cluster",
            "works_in_user_mode_only"
        );
        Passed("works_in_user_mode_only", (code, output));
        // That a page was waited for is said on a busy machine, whoever the program's user is.
        Assert.DoesNotContain(output.Split('\n'), line =>
            line.StartsWith("rum: ") && !line.Contains("is unavailable since")
        );
    }

    // Over each way that pages take.
    [Theory]
    [SoakData("shm", "move", "handler")]
    [InlineData("udp", "move", "handler")]
    [InlineData("shm", "copy", "handler")]
    [SoakData("shm", "move", "inline")]
    [InlineData("udp", "move", "inline")]
    public async Task No_update_is_lost_over_real_silos(string transport, string pager, string fault)
    {
        if ((pager, fault) == ("move", "handler"))
            Needs.FaultsInSystemCalls();
        SiloGroup silos = await shared.GetAsync();
        (int code, string output) = programs.Run(
            [
                .. silos.Settings,
                ("RUM_CACHE", "4M"),
                ("RUM_TRANSPORT", transport),
                ("RUM_PAGER", pager),
                ("RUM_FAULT", fault),
            ],
            "stress",
            "--seconds",
            $"{Soak.Or(2, 30)}",
            "--seed",
            "42"
        );
        Assert.True(code == 0 && output.Contains("no update lost"), output);
        Assert.DoesNotContain(" 0 direct reads", output);
        TestContext.Current.TestOutputHelper?.WriteLine(output);
    }

    // The stress proves itself on a planted defect. tests/Rum.Client/Stress plants subtler ones inside the pager.
    [Theory]
    [InlineData("handler")]
    [InlineData("inline")]
    public async Task The_stress_catches_a_broken_evictor(string fault)
    {
        if (fault == "handler")
            Needs.FaultsInSystemCalls();
        Needs.PageMoves();
        string defect = programs.CompileLibrary("broken_evictor");
        SiloGroup silos = await shared.GetAsync();
        (int code, string output) = programs.Run(
            [.. silos.Settings, ("RUM_CACHE", "4M"), ("LD_PRELOAD", defect), ("RUM_FAULT", fault)],
            "stress",
            "--seconds",
            "70",
            "--seed",
            "42"
        );
        Assert.True(code == 1 && output.Contains("VIOLATION"), output);
    }

    /// <summary>
    /// Runs a program once per variant of its settings, all at the same time, and returns their outputs. Each step
    /// runs when all have reached their next pause, so that they share one cluster and one outage.
    /// </summary>
    private async Task<string[]> PassTogetherAsync(
        string test,
        (string, string)[] settings,
        (string, string)[][] variants,
        params Func<Task>[] steps
    )
    {
        string program = programs.Compile("cluster");
        NativeProgram[] runs =
        [
            .. variants.Select(variant => NativeProgram.Start(program, settings.Concat(variant).ToDictionary(), test)),
        ];
        try
        {
            foreach ((int step, Func<Task> act) in steps.Index())
            {
                foreach (NativeProgram run in runs)
                    await Eventually.Async(
                        () => run.HasExited || run.PrintedLines.Count(static line => line == "next") > step,
                        $"{test} pauses",
                        () => run.Output
                    );
                for (int i = 0; i < runs.Length; i++)
                    if (runs[i].HasExited)
                        Assert.Fail(await DescribeExitAsync(i));
                await act();
                Array.ForEach(runs, static run => run.Say(""));
            }
            for (int i = 0; i < runs.Length; i++)
                if (await runs[i].ExitAsync() != 0 || !runs[i].Output.Contains($"ok {test}"))
                    Assert.Fail(await DescribeExitAsync(i));
            return [.. runs.Select(static run => run.Output)];
        }
        finally
        {
            Array.ForEach(runs, static run => run.Dispose());
        }

        async Task<string> DescribeExitAsync(int i) =>
            $"{test} {string.Join(' ', variants[i])} exited with {await runs[i].ExitAsync()}:\n{runs[i].Output}";
    }

    private static void Passed(string test, (int Code, string Output) run) =>
        Assert.True(run.Code == 0 && run.Output.Contains($"ok {test}"), $"{test} ended with {run.Code}:\n{run.Output}");
}
