using Rum.Core;
using Rum.Pager.Paging;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Client;

public sealed class ClientSimulationTests
{
    private static readonly int Seeds = SeedCount.Or(40, 1000);
    private static readonly int OnlySeed = SeedCount.Only;

    [Fact]
    public void Every_load_sees_what_was_stored() => RunAll(Trouble.Pauses, Seeds);

    [Fact]
    [Trait("kind", "long")]
    public void What_a_silo_forgot_is_lost_and_never_zeros() => RunAll(Trouble.Pauses | Trouble.Restarts, Seeds / 8);

    [Fact]
    public void A_client_away_longer_than_its_lease_harms_nobody() =>
        RunAll(Trouble.Pauses | Trouble.Expiry, Seeds / 4);

    [Fact]
    public void What_late_writes_leave_at_a_silo_that_restarted_is_found() =>
        RunAll(Trouble.Pauses | Trouble.Restarts | Trouble.Expiry, Seeds / 16);

    [Fact]
    public void What_late_writes_leave_behind_the_end_of_a_segment_is_found() =>
        RunAll(Trouble.Pauses | Trouble.Expiry | Trouble.Cut, Seeds / 8);

    [Fact]
    [Trait("kind", "long")]
    public void Readers_beside_their_writer_see_no_page_of_two_versions()
    {
        long mixed = 0;
        RunAll(Trouble.Pauses | Trouble.Duel, Seeds / 8, ran => mixed += ran.MixedFragments);
        TestContext.Current.TestOutputHelper?.WriteLine($"fragments of two versions met {mixed} times");
        Assert.True(mixed > 0 || OnlySeed != 0, "no fragments of two versions met: what this is about did not happen");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Scans_see_what_was_stored(bool losses)
    {
        Trouble trouble = Trouble.Pauses | Trouble.Scans | (losses ? Trouble.Restarts | Trouble.Expiry : 0);
        long prefetched = 0;
        RunAll(trouble, Seeds / 40, ran => prefetched += ran.Prefetched);
        Assert.True(prefetched > 0 || OnlySeed != 0, "nothing was fetched ahead");
    }

    [Fact]
    public void Readers_that_refresh_see_the_last_flush()
    {
        int grown = 0;
        RunAll(Trouble.Pauses | Trouble.Refreshes, Seeds / 2, ran => grown += ran.GrownReaders);
        Assert.True(grown > 0 || OnlySeed != 0, "no reader followed a resize");
    }

    [Fact]
    public void A_refresh_that_skips_held_pages_is_caught() =>
        Caught(
            new Broken { RefreshSkipsHeld = true, Shows = 7 },
            seeds: 100,
            Trouble.Refreshes,
            "since the last flush"
        );

    [Fact]
    public void A_seed_replays() => Assert.Equal(Hash(5), Hash(5));

    /// <summary>
    /// Empty shards move at once; who uses what the council gave him by an older view may write to a silo that is as
    /// far behind.
    /// </summary>
    [Fact]
    public void A_client_that_maps_before_it_has_the_view_is_caught() =>
        Caught(new Broken { MapsBeforeView = true, Shows = 218 }, seeds: 400);

    [Fact]
    public void A_page_that_is_absent_before_its_write_is_acknowledged_is_caught() =>
        Caught(new Broken { Defect = PagerDefect.AbsentAtMoveOut }, seeds: 20);

    [Fact]
    public void A_short_dirty_hash_is_caught() => Caught(new Broken { Defect = PagerDefect.ShortHash }, seeds: 20);

    [Fact]
    public void A_rescue_that_returns_the_slot_is_caught() =>
        Caught(
            new Broken
            {
                Pager = p =>
                {
                    var broken = new RescuesWithTheSlot(p.Memory, p.World, p.Name, p.Pages);
                    return (broken, broken);
                },
            },
            seeds: 100
        );

    [Fact]
    public void A_server_that_applies_older_writes_is_caught() =>
        Caught(
            new Broken
            {
                Silo = driver => new AppliesOlderWrites(driver),
                Shows = 2,
                WholePages = true,
            },
            seeds: 200
        );

    /// <summary>
    /// By such a view a client reaches silos that joined after its memory was freed: they know nothing of it, and
    /// answer zeros.
    /// </summary>
    [Fact]
    public void A_council_that_gives_views_to_ended_sessions_is_caught() =>
        Caught(
            new Broken { ViewsForTheEnded = true, Shows = 27 },
            seeds: 400,
            Trouble.Pauses | Trouble.Restarts | Trouble.Expiry
        );

    [Fact]
    public void Silos_that_never_ask_what_was_freed_are_caught() =>
        Caught(
            new Broken
            {
                NeverAudits = true,
                ViewsForTheEnded = true,
                Shows = 30,
            },
            seeds: 200,
            Trouble.Pauses | Trouble.Restarts | Trouble.Expiry,
            "everything is freed, and silos keep pages"
        );

    [Fact]
    public void Silos_that_never_ask_what_was_cut_off_are_caught() =>
        Caught(
            new Broken { NeverAuditsExtents = true, Shows = 5 },
            seeds: 600,
            Trouble.Pauses | Trouble.Expiry | Trouble.Cut
        );

    [Fact]
    public void A_client_that_joins_mixed_fragments_is_caught() =>
        Caught(
            new Broken { Client = driver => new BlindToVersions(driver), Shows = 2 },
            seeds: 40,
            Trouble.Pauses | Trouble.Duel
        );

    /// <summary>
    /// The checker that is meant for the variant speaks up: one whose words these are, where there are several.
    /// </summary>
    private static void Caught(Broken broken, int seeds, Trouble trouble = Trouble.Pauses, string says = "")
    {
        foreach (int seed in SeedCount.Search(broken.Shows, seeds))
        {
            using var scenario = new Scenario(seed, trouble, 400, broken);
            try
            {
                scenario.Run();
            }
            catch (SimulationException hang) when (hang.Message.StartsWith("hangs", StringComparison.Ordinal))
            {
                // Not what the variant is for: its own checker must speak up.
            }
            catch (Exception wrong) when (wrong is SimulationException or InvariantViolationException)
            {
                if (!wrong.Message.Contains(says))
                    continue;
                TestContext.Current.TestOutputHelper?.WriteLine($"caught at seed {seed}: {wrong.Message}");
                return;
            }
        }
        Assert.Fail($"{seeds} seeds without a complaint: the checkers are blind");
    }

    private static ulong Hash(int seed)
    {
        using var scenario = new Scenario(seed, Trouble.Pauses, 200);
        return scenario.Run();
    }

    private static void RunAll(Trouble trouble, int seeds, Action<Scenario>? ran = null)
    {
        foreach (int seed in OnlySeed != 0 ? [OnlySeed] : Enumerable.Range(1, seeds))
            Run(seed, trouble, ran);
    }

    private static void Run(int seed, Trouble trouble, Action<Scenario>? ran)
    {
        using var scenario = new Scenario(seed, trouble, trouble.HasFlag(Trouble.Scans) ? 120 : 400);
        try
        {
            scenario.Run();
            ran?.Invoke(scenario);
        }
        catch (Exception wrong) when (wrong is SimulationException or InvariantViolationException)
        {
            Assert.Fail($"seed {seed} ({scenario}): {wrong.Message}\n{wrong.StackTrace}\n{scenario.Trace.Tail()}");
        }
    }
}
