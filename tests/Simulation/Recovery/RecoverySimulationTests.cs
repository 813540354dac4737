using Rum.Core.Council;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Recovery;

public sealed class RecoverySimulationTests
{
    [Fact]
    public void Nothing_in_a_complete_snapshot_is_lost_and_no_segment_mixes_two_moments()
    {
        var story = new SortedDictionary<string, long>();
        int[] seeds = SeedCount.Only != 0 ? [SeedCount.Only] : [.. Enumerable.Range(1, SeedCount.Or(20, 1000))];
        foreach (int seed in seeds)
        {
            using var scenario = new RecoveryScenario(seed);
            try
            {
                scenario.Run();
            }
            catch (Exception wrong)
            {
                Assert.Fail($"seed {seed}: {wrong.Message}\n{wrong.StackTrace}\n{scenario.World.Trace.Tail()}");
            }
            foreach ((string what, long times) in scenario.Story)
                story[what] = story.GetValueOrDefault(what) + times;
        }
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{seeds.Length} seeds: {string.Join(", ", story.Select(static it => $"{it.Key} {it.Value}"))}"
        );
        string[] mustHappen =
        [
            "segments that went back",
            "power cuts during a snapshot",
            "power cuts during a recovery",
            "one-way link failures",
            "losses that were called survivable",
            nameof(RollBack),
            nameof(DeleteSnapshot),
        ];
        Assert.All(seeds.Length < 20 ? [] : mustHappen, what => Assert.Contains(what, story.Keys));
    }

    [Theory]
    [InlineData(MissingSync.File)]
    [InlineData(MissingSync.Directory)]
    internal void A_missing_fsync_is_caught(MissingSync missing)
    {
        SimulationException caught = Assert.Throws<SimulationException>(() =>
        {
            for (int seed = 1; seed <= 20; seed++)
            {
                using var scenario = new RecoveryScenario(seed, missing);
                scenario.Run();
            }
        });
        Assert.Contains("was in complete snapshot", caught.Message);
    }

    [Fact]
    public void A_seed_replays() => Assert.Equal(Hash(3), Hash(3));

    private static ulong Hash(int seed)
    {
        using var scenario = new RecoveryScenario(seed);
        return scenario.Run();
    }
}
