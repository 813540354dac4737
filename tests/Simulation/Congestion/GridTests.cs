namespace Rum.Simulation.Congestion;

/// <summary>
/// Congestion control on many links. A few cells must reach the goal. RUM_SOAK=1 prints the whole grid, and marks the
/// other cells that miss it (docs/internals/data-path.md, "Congestion control").
/// </summary>
public sealed class GridTests(ITestOutputHelper output)
{
    private static readonly GridCell[] s_few =
    [
        new(20, 1_024, 4, 1, Reads: false),
        new(20, 1_024, 24, 3, Reads: true) { SlowSilos = true },
        new(20, 1_024, 1_000, 3, Reads: false),
        new(20, 16_384, 24, 3, Reads: false) { Copies = 3 },
        new(20, 16_384, 24, 3, Reads: true) { Copies = 3 },
        new(1_000, 16_384, 24, 3, Reads: false) { SlowSilos = true },
        new(1_000, 64, 24, 3, Reads: true) { Loss = 0.01 },
        new(1_000, 64, 24, 3, Reads: false),
        new(100_000, 1_024, 24, 3, Reads: true),
    ];

    [Fact]
    public void A_full_link_carries_mostly_new_pages_and_every_program_gets_a_share()
    {
        List<string> failed = [];
        output.WriteLine("Mbit/s | queue KiB | programs | silos | traffic | with | busy | new pages | least share");
        foreach (GridCell cell in Soak.Runs ? GridCell.All : s_few)
        {
            using var world = new GridWorld(cell);
            GridResult result = world.Measure();
            // Fairness is asked only where the link is the limit.
            bool isGood = result.Useful >= 0.7 && (result.Busy < 0.9 || result.LeastShare >= 0.25);
            output.WriteLine($"{cell} | {result}{(isGood ? "" : " | misses the goal")}");
            if (!isGood && s_few.Contains(cell))
                failed.Add($"{cell} | {result}");
        }
        Assert.Empty(failed);
    }

    [Fact]
    public void No_writer_starves_on_a_slow_link_whose_queue_changes()
    {
        const long Second = 1_000_000_000;
        using var world = new GridWorld(new(20, 64, 24, 3, Reads: false));
        world.Start();
        for (int turn = 0; turn < 12; turn++)
        {
            world.SetQueue(turn % 2 == 0 ? 64 : 16_384);
            Assert.InRange(world.Measure(10 * Second, 20 * Second).LeastShare, 0.45, 1);
        }
    }
}
