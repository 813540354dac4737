using Rum.Core.Council;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Recovery;

public sealed class RecoverySimulationTests
{
    private const int ShortSeeds = 20;

    [Fact]
    public void Nothing_in_a_complete_snapshot_is_lost_and_no_segment_mixes_two_moments()
    {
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
        var story = new SortedDictionary<string, long>();
        int[] seeds = SeedCount.Only != 0 ? [SeedCount.Only] : [.. Enumerable.Range(1, SeedCount.Or(ShortSeeds, 1000))];
        int ran = 0;
        foreach (int seed in seeds)
        {
            // The short form ends as soon as all of that has happened.
            if (!Soak.Runs && seeds.Length == ShortSeeds && mustHappen.All(story.ContainsKey))
                break;
            ran++;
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
            $"{ran} seeds: {string.Join(", ", story.Select(static it => $"{it.Key} {it.Value}"))}"
        );
        Assert.All(seeds.Length < ShortSeeds ? [] : mustHappen, what => Assert.Contains(what, story.Keys));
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
