using Rum.Silo.Council;

namespace Rum.Simulation.Sessions;

public sealed class SessionSimulationTests
{
    [Fact]
    public void No_live_session_expires_and_no_dead_one_stays()
    {
        int[] seeds = SeedCount.Only > 0 ? [SeedCount.Only] : [.. Enumerable.Range(1, SeedCount.Or(100, 1000))];
        (long elections, long refusals, long expiries) = (0, 0, 0);
        foreach (int seed in seeds)
        {
            var world = new SessionWorld(seed);
            List<string> wrong = world.Run();
            Assert.True(wrong.Count == 0, $"seed {seed}: {string.Join("; ", wrong)}");
            elections += world.Council.Elections;
            refusals += world.Grains.Refusals;
            expiries += world.Council.ExpiredNs.Count;
        }
        string reached = $"{seeds.Length} seeds: {elections} elections, {refusals} refused steps, {expiries} expiries";
        TestContext.Current.TestOutputHelper?.WriteLine(reached);
        Assert.True(Math.Min(elections, refusals) >= seeds.Length / 4, reached);
    }

    [Theory]
    [InlineData(SeatDefect.TrustsGrains, true, "live")]
    [InlineData(SeatDefect.ForgetsLeases, true, "live")]
    [InlineData(SeatDefect.None, false, "dead")]
    internal void A_planted_defect_is_caught(SeatDefect defect, bool hasFallback, string victim) =>
        Assert.Contains(
            Enumerable.Range(1, 200).SelectMany(seed => new SessionWorld(seed, defect, hasFallback).Run()),
            wrong => wrong.StartsWith(victim, StringComparison.Ordinal)
        );
}
