using Rum.Core;
using Rum.FastPath.Server;
using Rum.Pager.Files;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Files;

public sealed class FileSimulationTests
{
    private static readonly int Seeds = SeedCount.Or(20, 200);
    private static readonly int OnlySeed = SeedCount.Only;

    [Fact]
    public void What_was_acknowledged_outlives_every_writer()
    {
        int deaths = 0;
        long together = 0;
        for (
            int seed = OnlySeed == 0 ? 1 : OnlySeed;
            seed <= Math.Max(Seeds, OnlySeed) && (OnlySeed == 0 || seed == OnlySeed);
            seed++
        )
        {
            (int died, long pages) = Run(seed);
            deaths += died;
            together += pages;
        }
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{deaths} writers died, {together} pages were written together with others"
        );
        Assert.True(
            deaths > Seeds / 10 || OnlySeed != 0,
            $"only {deaths} writers died: what this is about did not happen"
        );
        Assert.True(together > Seeds * 5 || OnlySeed != 0, $"only {together} pages were written together with others");
    }

    [Fact]
    public void A_silo_that_acknowledges_pages_it_does_not_have_is_caught()
    {
        for (int seed = 1; seed <= 60; seed++)
        {
            using var simulation = new FileSimulation(seed, ofSilos: ReplicaDefect.TrustsTheLastPage);
            try
            {
                simulation.Run(operations: 400);
            }
            catch (SimulationException wrong)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"caught at seed {seed}: {wrong.Message}");
                return;
            }
            catch (Exception other) when (other is InvariantViolationException or Rum.Pager.Common.CallException)
            {
                // Not what the checker for it says.
            }
        }
        Assert.Fail("60 seeds without a complaint: the checkers are blind");
    }

    [Theory]
    [InlineData(nameof(FileDefect.WritesSideBySide), "")]
    [InlineData(nameof(FileDefect.PagesBeforeEntry), "were written")]
    [InlineData(nameof(FileDefect.DropsNothing), "may be 0")]
    [InlineData(nameof(FileDefect.UnlinksBeforeRename), "is gone")]
    public void A_broken_rule_is_caught(string defect, string says)
    {
        for (int seed = 1; seed <= 60; seed++)
        {
            using var simulation = new FileSimulation(seed, Enum.Parse<FileDefect>(defect));
            try
            {
                simulation.Run(operations: 400);
            }
            catch (SimulationException wrong) when (wrong.Message.Contains(says))
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"caught at seed {seed}: {wrong.Message}");
                return;
            }
            catch (Exception other)
                when (other is SimulationException or InvariantViolationException or Rum.Pager.Common.CallException)
            {
                // Not what the checker for it says.
            }
        }
        Assert.Fail($"60 seeds without a complaint: the checkers are blind for {defect}");
    }

    private static (int Deaths, long PagesTogether) Run(int seed)
    {
        using var simulation = new FileSimulation(seed);
        try
        {
            simulation.Run(operations: 400);
            return (simulation.Deaths, simulation.PagesTogether);
        }
        catch (Exception wrong)
            when (wrong is SimulationException or InvariantViolationException or Rum.Pager.Common.CallException)
        {
            Assert.Fail($"seed {seed}: {wrong.Message}\n{wrong.StackTrace}\n{simulation.Trace.Tail()}");
            throw;
        }
    }
}
