using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

public sealed class ResizeSiloTests
{
    [Fact]
    public async Task Silos_keep_what_none_can_take_and_hand_it_over_when_one_can()
    {
        using var directory = new TemporaryDirectory();
        using var cluster = new TestCluster(2);
        await cluster.StartAllAsync();
        string numbers = string.Join('\n', Enumerable.Range(0, 100_000));
        File.WriteAllText(directory.File("numbers"), numbers);
        await RunAsync(0, "silo", "resize", "2", "0");
        await RunAsync(0, "file", "cp", directory.File("numbers"), "rum:sparse");
        using NativeProgram writer = NativeProgram.Start(
            NativeProgram.CompileOwn("occupy", directory),
            new()
            {
                ["LD_PRELOAD"] = Path.Combine(AppContext.BaseDirectory, "librum-preload.so"),
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_CACHE"] = "8M",
            },
            "32",
            "0"
        );
        await writer.WaitForAsync("filled");
        Assert.Equal(0, (await cluster.StatusAsync()).Silos[1].ChargedBytes);

        Assert.Contains("larger --memory", await RunAsync(1, "silo", "resize", "1", "1G"));
        Assert.Contains("at least 1M", await RunAsync(2, "silo", "resize", "1", "16"));
        await RunAsync(0, "silo", "resize", "1", "0");
        await UntilAsync(static it => it.ShrinkStuck, "the silo is stuck");
        Assert.Contains(Problems.Of(await cluster.StatusAsync()), static it => it.Contains("cannot give back"));
        Assert.Matches(@"\nrum_cluster_memory_stuck_bytes [1-9]", (await cluster.GetAsync(0, "/metrics")).Text);

        await RunAsync(0, "silo", "resize", "2", "max");
        await UntilAsync(static it => it is { ShrinkStuck: false, ChargedBytes: 0, SparseBytes: 0 }, "it is empty");
        Assert.Contains("of 256 MiB: set by rum silo resize", await RunAsync(0, "status"));
        Assert.Equal(
            [0L, 256L << 20],
            SiloHealth.Of(await cluster.StatusAsync()).Select(static it => it.OfferedBytes).Order()
        );
        Assert.Equal(numbers, (await RunAsync(0, "file", "cat", "sparse/numbers")).Trim());
        Assert.True(await writer.EndAsync() == 0, writer.Output);

        // The silos get their numbers in the order in which they join.
        string killed = cluster.Address(1).ToString();
        await cluster.Silo(1).KillAsync();
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).Silos.Single(it => it.Name == killed).State == "silent",
            "the killed silo is missed",
            () => cluster.Silo(0).Said
        );
        Assert.Contains("is unresponsive", await RunAsync(1, "silo", "resize", killed, "10M"));

        Task UntilAsync(Func<SiloReport, bool> condition, string what) =>
            Eventually.Async(
                async () => condition((await cluster.StatusAsync()).Silos[0]),
                what,
                () => cluster.Silo(0).Said
            );

        async Task<string> RunAsync(int expected, params string[] command)
        {
            (int exit, string output, string errors) = await WarmRum.RunAsync([
                .. command,
                "--machines",
                cluster.Machines,
            ]);
            Assert.True(exit == expected, $"exit code {exit}: {output}{errors}");
            return exit == 0 ? output : errors;
        }
    }
}
