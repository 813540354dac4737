using Rum.Simulation.Pages;

namespace Rum.Simulation.Recovery;

public sealed class UpkeepSimulationTests
{
    private const int ShortSeeds = 12;

    [Fact]
    public void What_is_listed_as_complete_can_be_restored_and_a_power_cut_costs_no_more_than_the_risk_line_said()
    {
        var story = new SortedDictionary<string, long>();
        int[] seeds = SeedCount.Only != 0 ? [SeedCount.Only] : [.. Enumerable.Range(1, SeedCount.Or(ShortSeeds, 1000))];
        foreach (int seed in seeds)
        {
            using var scenario = new RecoveryScenario(seed, disks: UpkeepDefect.None);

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
        Assert.All(seeds.Length < ShortSeeds ? [] : DiskFaults.Events, what => Assert.Contains(what, story.Keys));
    }

    [Fact]
    public void Snapshots_finish_while_named_segments_are_created_and_deleted()
    {
        using var scenario = new RecoveryScenario(1);
        scenario.Churn(fromNs: 1_700_000_000, untilNs: 3_000_000_000);
        Assert.InRange(scenario.Truth.Commands["Free"], 200, long.MaxValue);
        Assert.Contains("HoldNamedSegments", scenario.Truth.Commands.Keys);
        Assert.InRange(scenario.Story["snapshots Complete"], 3, 4);
    }

    [Theory]
    [InlineData(UpkeepDefect.NoChecks, "is listed as complete")]
    [InlineData(UpkeepDefect.FalseRepairs, "that it does not have")]
    [InlineData(UpkeepDefect.NoLastSnapshot, "has lost acknowledged writes")]
    internal void A_planted_defect_is_caught(UpkeepDefect defect, string finding) =>
        Assert.Contains(Enumerable.Range(1, 40), seed =>
        {
            using var scenario = new RecoveryScenario(seed, disks: defect);
            return Record.Exception(() => scenario.Run()) is SimulationException caught
                && caught.Message.Contains(finding);
        });
}
