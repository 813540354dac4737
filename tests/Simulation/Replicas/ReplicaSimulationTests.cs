using Rum.Simulation.Pages;

namespace Rum.Simulation.Replicas;

public sealed class ReplicaSimulationTests
{
    private static readonly int Seeds = SeedCount.Or(16, 200);

    [Fact]
    public void Nothing_acknowledged_is_lost_while_silos_come_and_go()
    {
        long successions = 0,
            levelled = 0,
            relayed = 0,
            recalled = 0;
        int first = Math.Max(1, SeedCount.Only);
        for (int i = first; i < first + Seeds; i++)
        {
            using var simulation = new ReplicaSimulation(i);
            try
            {
                simulation.Run(operations: 300);
            }
            catch (SimulationException wrong)
            {
                Assert.Fail($"seed {i}: {wrong.Message}\n{simulation.Trace.Tail()}");
            }
            successions += simulation.Changes.Successions;
            levelled += simulation.Changes.Levelled;
            relayed += simulation.Relayed;
            recalled += simulation.Recalled;
        }
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{successions} successions, {levelled} pages levelled, {relayed} requests relayed, "
                + $"{recalled} pages recalled"
        );
        Assert.True(successions > 0 && levelled > 0, "no succession, or nothing to level: the run shows nothing of it");
        Assert.True(relayed > 0, "nothing went through another silo");
        Assert.True(recalled > 0, "no silo had an old page that was good still");
    }

    [Fact]
    public void A_seed_replays()
    {
        using var first = new ReplicaSimulation(7);
        using var second = new ReplicaSimulation(7);
        Assert.Equal(first.Run(100), second.Run(100));
    }

    [Fact]
    public void A_restart_that_keeps_its_identity_is_caught() => Caught(BrokenReplica.RestartKeepsIdentity, shows: 4);

    [Fact]
    public void A_learner_whose_acknowledgement_is_not_asked_for_is_caught() => Caught(BrokenReplica.LearnerNotAsked);

    [Fact]
    public void A_trim_that_forgets_its_version_is_caught() => Caught(BrokenReplica.TrimForgets);

    [Fact]
    public void A_successor_that_fences_one_silo_only_is_caught() => Caught(BrokenReplica.FencesOneSilo);

    [Fact]
    public void A_successor_that_levels_nothing_is_caught() => Caught(BrokenReplica.LevelsNothing);

    [Fact]
    [Trait("kind", "long")]
    public void A_client_that_takes_a_lower_epoch_is_caught() => Caught(BrokenReplica.TakesLowerEpoch, shows: 5);

    [Fact]
    public void A_learner_that_takes_no_token_is_caught() =>
        Caught(BrokenReplica.LearnerTakesNoToken, shows: 1, operations: 1000);

    [Fact]
    public void A_relay_that_answers_itself_is_caught() => Caught(BrokenReplica.RelayAnswersItself, shows: 4);

    [Fact]
    public void Old_pages_that_are_taken_for_newer_ones_are_caught() => Caught(BrokenReplica.OldPagesLie, shows: 3);

    private static void Caught(BrokenReplica broken, int shows = 1, int operations = 300)
    {
        foreach (int seed in SeedCount.Search(shows, 400))
        {
            try
            {
                using var simulation = new ReplicaSimulation(seed, broken);
                simulation.Run(operations);
            }
            catch (SimulationException wrong)
            {
                // Not what the variant is for: its own checker must speak up.
                if (
                    wrong.Message.StartsWith("hangs", StringComparison.Ordinal)
                    || wrong.Message.StartsWith("does not heal", StringComparison.Ordinal)
                )
                    continue;
                TestContext.Current.TestOutputHelper?.WriteLine($"caught at seed {seed}: {wrong.Message}");
                return;
            }
        }
        Assert.Fail("400 seeds without a complaint: the checker is blind");
    }
}
