using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.FastPath.Keys;
using Rum.FastPath.Server;
using Rum.Silo.Council;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Cluster;

public sealed class ClusterSimulationTests
{
    // So many seeds show all that must happen. The short form of the main test goes on up to here until it has.
    private const int ShortSeeds = 4,
        EnoughSeeds = 20;

    private static readonly int Seeds = SeedCount.Or(ShortSeeds, 40);
    private static readonly int OnlySeed = SeedCount.Only;

    private const int Operations = 800;

    // Dense, so that there is something to be cut apart.
    private const int Flushes = 1600;

    [Fact]
    [Trait("kind", "long")]
    public void A_cluster_that_loses_silos_loses_nothing() =>
        RunAll(
            ClusterTrouble.None,
            Seeds,
            nameof(Suspect),
            nameof(CaughtUpTogether),
            "deaths",
            "splits",
            "drains",
            "full disks"
        );

    [Fact]
    [Trait("kind", "long")]
    public void Copies_rise_and_fall_under_writers_while_silos_fail() =>
        RunAll(ClusterTrouble.Copies, SeedCount.Or(2, 40), "deaths", "changes to 3 copies", "changes to 1 copies");

    [Fact]
    public void A_further_copy_that_counts_before_it_is_made_is_caught() =>
        Caught(
            new BrokenCluster { Council = council => new EmptyCopies(council) },
            seeds: 10,
            ClusterTrouble.Copies,
            ", in sync, has version"
        );

    [Fact]
    [Trait("kind", "long")]
    public void Clients_that_die_or_are_away_for_too_long_leave_nothing_behind() =>
        RunAll(ClusterTrouble.Clients, Seeds / 2, nameof(Expire));

    [Fact]
    [Trait("kind", "long")]
    public void What_a_power_cut_took_is_lost_and_never_zeros() =>
        RunAll(ClusterTrouble.PowerCuts, Seeds / 4, "power cuts");

    [Fact]
    [Trait("kind", "long")]
    public void Silos_that_stop_with_a_permit_lose_nothing_and_keep_within_their_reservations() =>
        RunAll(
            ClusterTrouble.Operators,
            SeedCount.Or(2, 20),
            "stops permitted",
            "stops refused",
            nameof(ReserveSparse),
            nameof(BindTenant)
        );

    [Fact]
    public void A_silo_that_ignores_its_reservation_is_caught() =>
        Caught(
            new BrokenCluster { Council = council => new IgnoredReservations(council), Shows = 1 },
            seeds: 10,
            ClusterTrouble.Operators,
            "are reserved"
        );

    [Fact]
    public void Nobody_is_removed_for_one_bad_link() =>
        RunAll(ClusterTrouble.BadLink, SeedCount.Or(2, 10), "bad links between silos", "bad links to clients");

    [Fact]
    [Trait("kind", "long")]
    public void A_snapshot_is_one_moment_of_all_that_was_flushed() =>
        RunAll(ClusterTrouble.Snapshots, SeedCount.Or(2, 6), "snapshots", "deaths");

    [Fact]
    [Trait("kind", "long")]
    public void Clocks_that_jump_or_stand_still_harm_nobody() =>
        RunAll(
            ClusterTrouble.Clocks | ClusterTrouble.Snapshots,
            SeedCount.Or(2, 16),
            "wall clocks set",
            "machines suspended"
        );

    [Fact]
    [Trait("kind", "long")]
    public void Sealed_frames_change_nothing_of_all_this() =>
        RunAll(ClusterTrouble.Keys, SeedCount.Or(2, 20), "deaths");

    [Fact]
    public void Seals_under_one_number_are_caught() =>
        Caught(
            new BrokenCluster { Seal = SealDefect.RepeatsNumbers },
            seeds: 2,
            ClusterTrouble.Keys,
            "under one packet number"
        );

    [Fact]
    public void A_silo_that_takes_a_sealed_frame_twice_is_caught() =>
        Caught(new BrokenCluster { Seal = SealDefect.TakesReplays }, seeds: 10, ClusterTrouble.Keys, "is taken twice");

    [Theory]
    [SoakData(ClusterTrouble.None)]
    [InlineData(ClusterTrouble.Snapshots | ClusterTrouble.Clocks)]
    [Trait("kind", "long")]
    internal void A_seed_replays(ClusterTrouble trouble) => Assert.Equal(Hash(3, trouble), Hash(3, trouble));

    [Fact]
    public void A_new_leader_that_forgets_the_leases_of_clients_is_caught() =>
        Caught(
            new BrokenCluster { Seat = SeatDefect.ForgetsLeases, Shows = 5 },
            seeds: 100,
            ClusterTrouble.None,
            "within the lease"
        );

    [Fact]
    public void A_leader_that_takes_segments_from_programs_that_live_is_caught() =>
        Caught(
            new BrokenCluster
            {
                Seat = SeatDefect.TakesFromTheLiving,
                Provocation = new Free(default, default, Client.Workload.Key),
                Shows = 4,
            },
            seeds: 40,
            ClusterTrouble.Clients,
            "within the lease"
        );

    [Fact]
    public void A_silo_that_drops_a_shard_before_it_has_the_view_is_caught() =>
        Caught(
            new BrokenCluster { Council = council => new DropsBeforeTheView(council), Shows = 15 },
            seeds: 100,
            ClusterTrouble.None,
            " sees ",
            " loads ",
            " finds ",
            " flushed "
        );

    /// <summary>Two signs of life in a row may get lost on a bad link now and then.</summary>
    [Fact]
    public void A_leader_that_misses_silos_too_soon_is_caught() =>
        Caught(
            new BrokenCluster
            {
                Silence = new SilenceOptions { SuspectNs = 250_000_000 },
                Shows = 4,
            },
            seeds: 40,
            ClusterTrouble.BadLink,
            "though all are well"
        );

    [Fact]
    [Trait("kind", "long")]
    public void A_silo_that_answers_only_once_is_caught() =>
        Caught(
            new BrokenCluster { Server = driver => new AnswersOnce(driver), Shows = 13 },
            seeds: 40,
            ClusterTrouble.BadLink,
            "hangs"
        );

    [Fact]
    public void A_seat_that_keeps_every_decree_is_caught() =>
        Caught(
            new BrokenCluster { Seat = SeatDefect.KeepsAllDecrees, Shows = 3 },
            seeds: 10,
            ClusterTrouble.None,
            4 * Operations,
            "decrees for others, of at most"
        );

    [Fact]
    public void A_council_that_frees_what_is_closed_is_caught() =>
        Caught(
            new BrokenCluster
            {
                Decree = command => command is Close close ? new Free(close.Session, close.Segment, default) : command,
            },
            seeds: 20,
            ClusterTrouble.None,
            "is freed by Close"
        );

    [Fact]
    public void A_council_that_has_a_segment_dropped_twice_is_caught() =>
        Caught(
            new BrokenCluster { Council = council => new TellsTwice(council) },
            seeds: 20,
            ClusterTrouble.None,
            "is told twice"
        );

    [Fact]
    [Trait("kind", "long")]
    public void Silos_that_mark_a_cut_without_holding_are_caught() =>
        Caught(
            new BrokenCluster { Replica = ReplicaDefect.CutWithoutHold, Shows = 1 },
            seeds: 100,
            ClusterTrouble.Snapshots,
            "was acknowledged before"
        );

    [Fact]
    public void A_silo_that_saves_what_came_after_the_cut_is_caught() =>
        Caught(
            new BrokenCluster { Replica = ReplicaDefect.CutKeepsNothing, Shows = 1 },
            seeds: 100,
            ClusterTrouble.Snapshots,
            "was acknowledged before"
        );

    private static void Caught(BrokenCluster broken, int seeds, ClusterTrouble trouble, params string[] says) =>
        Caught(broken, seeds, trouble, OperationsOf(trouble), says);

    private static void Caught(
        BrokenCluster broken,
        int seeds,
        ClusterTrouble trouble,
        int operations,
        params string[] says
    )
    {
        foreach (int seed in SeedCount.Search(broken.Shows, seeds))
        {
            using var scenario = new ClusterScenario(seed, operations, trouble, broken);
            try
            {
                scenario.Run();
            }
            catch (Exception wrong) when (wrong is SimulationException or InvariantViolationException)
            {
                // Its own checker must speak up.
                if (!says.Any(wrong.Message.Contains))
                    continue;
                TestContext.Current.TestOutputHelper?.WriteLine(
                    $"caught at seed {seed}: {wrong.Message.Split('\n')[0]}"
                );
                return;
            }
        }
        Assert.Fail($"{seeds} seeds without a complaint: the checkers are blind");
    }

    private static int OperationsOf(ClusterTrouble trouble) =>
        trouble.HasFlag(ClusterTrouble.Snapshots) ? Flushes : Operations;

    private static ulong Hash(int seed, ClusterTrouble trouble)
    {
        using var scenario = new ClusterScenario(seed, OperationsOf(trouble), trouble);
        return scenario.Run();
    }

    /// <summary>Runs the seeds; <paramref name="mustHappen"/>: else they show nothing of what they are about.</summary>
    private static void RunAll(ClusterTrouble trouble, int seeds, params string[] mustHappen)
    {
        var story = new SortedDictionary<string, long>();
        int first = OnlySeed != 0 ? OnlySeed : 1,
            last = OnlySeed != 0 ? OnlySeed : seeds;
        int most = OnlySeed == 0 && trouble == ClusterTrouble.None && seeds == ShortSeeds ? EnoughSeeds : last;
        for (int seed = first; seed <= last || (seed <= most && !mustHappen.All(story.ContainsKey)); seed++)
        {
            using var scenario = new ClusterScenario(seed, OperationsOf(trouble), trouble);
            try
            {
                scenario.Run();
            }
            catch (Exception wrong)
            {
                Assert.Fail($"seed {seed} ({scenario}): {wrong.Message}\n{wrong.StackTrace}\n{scenario.Trace.Tail()}");
            }
            foreach ((string what, long times) in scenario.Story)
                story[what] = story.GetValueOrDefault(what) + times;
        }
        TestContext.Current.TestOutputHelper?.WriteLine(
            string.Join(", ", story.Select(static it => $"{it.Key} {it.Value}"))
        );
        foreach (string what in mustHappen)
            Assert.True(
                OnlySeed != 0 || most < EnoughSeeds || story.GetValueOrDefault(what) > 0,
                $"no {what} in {most} runs"
            );
    }
}
