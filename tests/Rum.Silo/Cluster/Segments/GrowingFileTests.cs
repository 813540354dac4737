using System.Text.RegularExpressions;
using Rum.Cluster.Tests.Released;

namespace Rum.Cluster.Tests.Processes;

/// <summary>One file fills nine tenths of what three silos can hold with its number of copies.</summary>
[Trait("kind", "long")]
[Trait("plane", "static")]
public sealed class GrowingFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<string, string> _environment = [];
    private TestCluster? _cluster;
    private string? _program;

    public void Dispose()
    {
        _cluster?.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [SoakData("512 512 512", 1)]
    [InlineData("512 512 512", 2)]
    [SoakData("224 448 896", 1)]
    public async Task It_is_written_and_read(string sizes, int copies)
    {
        await RunAsync("write", await StartAsync(sizes, copies));
        await Eventually.Async(
            async () => Regex.IsMatch(await RumAsync("status"), @"B +(9\d|100)% "),
            "the status shows a full silo"
        );
    }

    [Fact]
    public async Task A_write_to_a_full_silo_waits_for_a_receiver_that_is_briefly_unresponsive()
    {
        Task writer = RunAsync("write", await StartAsync("224 448 896", 1));
        while (!writer.IsCompleted)
        {
            int moves = Moves();
            await Eventually.Async(() => Task.FromResult(writer.IsCompleted || Moves() > moves), "a shard moves");
            using (_cluster!.Silo(2).Stall())
                await Eventually.Async(
                    async () => (await _cluster.StatusAsync()).Silos.Any(static it => it.SilentSeconds >= 2),
                    "the largest silo is unresponsive"
                );
        }
        await writer;

        int Moves() => Regex.Count(_cluster!.Silo(0).Said + _cluster.Silo(1).Said, "moving shards");
    }

    [Theory]
    [InlineData("224 448 896", 1)]
    [SoakData("224 448 896", 2), SoakData("512 512 512", 1), SoakData("512 512 512", 2)]
    public async Task The_library_of_the_previous_release_finds_every_extent(string sizes, int copies)
    {
        _environment["LD_LIBRARY_PATH"] = await ReleaseBuilds.GetAsync(ReleaseBuilds.Newest);
        await RunAsync("write", await StartAsync(sizes, copies));
    }

    [Fact]
    public async Task It_is_written_and_restored_with_two_copies_on_unequal_silos()
    {
        int mebibytes = await StartAsync("224 448 896", 2);
        await RunAsync("write", mebibytes);
        await RumAsync("snapshot", "create", "full");
        IEnumerable<string> saved = Enumerable.Range(0, 3).Select(it => $"{_cluster!.DataOf(it)}/snapshots");
        await RumAsync(["snapshot", "restore", "--free-first", "--from", .. saved]);
        await RunAsync("read", mebibytes);
    }

    // Returns the file's size. The silos join in order, so that each run has the same ring.
    private async Task<int> StartAsync(string sizes, int copies)
    {
        int[] each = [.. sizes.Split(' ').Select(static it => int.Parse(it, null))];
        _cluster = new TestCluster(each.Length) { Seats = true, Sizes = [.. each.Select(static it => $"{it}M")] };
        for (int silo = 0; silo < each.Length; silo++)
        {
            _cluster.Start(silo);
            await _cluster.ReadyAsync(silo);
        }
        (_environment["RUM_MACHINES"], _environment["RUM_COPIES"]) = (_cluster.Machines, $"{copies}");
        return ((copies == 1 ? each.Sum() : Math.Min(each.Sum() / 2, each.Sum() - each.Max())) * 9 / 10) + 1;
    }

    private async Task RunAsync(string mode, int mebibytes)
    {
        _program ??= NativeProgram.CompileOwn("capacity", _directory);
        using NativeProgram program = NativeProgram.Start(_program, _environment, mode, $"{mebibytes}");
        Assert.True(await program.ExitAsync() == 0, program.Output);
    }

    private async Task<string> RumAsync(params string[] command) => (await _cluster!.RumAsync(command)).Succeeded();
}
