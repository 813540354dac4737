using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;
using Rum.Silo.Reporting;
using Rum.Simulation.Cluster;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Fleet;

/// <summary>What <c>rum status</c> promises holds when the failure comes.</summary>
public sealed class FleetSimulationTests
{
    [Fact]
    public void A_failure_that_the_status_calls_survivable_is_survived_and_writes_resume()
    {
        int failures = 0;
        List<string> broken = [];
        foreach (int seed in SeedCount.Only != 0 ? [SeedCount.Only] : Enumerable.Range(1, SeedCount.Or(4, 100)))
        {
            var random = new Random(~seed);
            string[] places =
            [
                .. "ab"
                    .Concat(random.GetItems<char>("abcc", random.Next(1, 5)))
                    .Order()
                    .Select(it => $"{it}{random.Next(2)}"),
            ];
            // Copies must be apart, so the largest rack may stay partly empty.
            int usable = Math.Min(
                places.Length * 50,
                (places.Length - places.CountBy(static it => it[0]).Max(static it => it.Value)) * 100
            );
            using var fleet = new FleetCluster(seed, string.Join(' ', places), acrossRacks: random.Next(4) > 0);
            Exception? wrong = Record.Exception(() =>
                fleet.Run(FleetCluster.SiloPages * usable * random.Next(15, 70) / 10_000, async () =>
                {
                    for (int round = 0; round < 3; round++)
                    {
                        await DisturbAsync(fleet, random);
                        failures += await FailAsPromisedAsync(fleet, random) ? 1 : 0;
                    }
                    await fleet.Program.VerifyAsync();
                })
            );
            if (wrong is not null)
                broken.Add(
                    $"seed {seed} ({string.Join(' ', places)}): "
                        + (broken.Count == 0 ? $"{wrong}\n{fleet}\n{fleet.World.Trace.Tail()}" : wrong.Message)
                );
        }
        Assert.True(broken.Count == 0, string.Join('\n', broken));
        Assert.True(failures > 0 || SeedCount.Only != 0);
    }

    [Fact]
    public void Voters_leave_a_crowded_rack_and_the_status_names_a_rack_that_must_not_fail()
    {
        using var fleet = new FleetCluster(1, "a1 a2 b1 b2 c1");
        fleet.Run(64, async () =>
        {
            await fleet.UntilAsync("safe racks", static it => it.Survivable.Contains("any one rack may fail"));
            fleet.Machines[4].Kill();
            await fleet.UntilAsync("a needed rack", static it => it.Survivable.Contains("(quorum)"));
        });
    }

    [Fact]
    public void Repair_leaves_capacity_for_writes() => LoseOneOfThreeFullSilos(BrokenCluster.Nothing);

    [Fact]
    public void A_repair_that_fills_the_survivors_is_caught() =>
        Assert.Contains(
            "a write fails",
            Assert
                .Throws<SimulationException>(static () =>
                    LoseOneOfThreeFullSilos(new() { Council = static it => new NeverDeclines(it) })
                )
                .Message
        );

    [Fact]
    public void A_silo_that_paused_fetches_only_what_changed() => PauseOneSilo(BrokenCluster.Nothing);

    [Fact]
    public void A_silo_that_trusts_its_kept_pages_is_caught() =>
        Assert.Contains(
            "wrong data",
            Assert
                .Throws<SimulationException>(static () =>
                    PauseOneSilo(new() { Replica = ReplicaDefect.TrustsKeptPages })
                )
                .Message
        );

    [Theory, InlineData(0), InlineData(3)]
    public void A_slow_silo_is_named_and_can_be_bypassed(int number)
    {
        using var fleet = new FleetCluster(1, "a1 b1 c1 d1");
        fleet.Run(64, async () =>
        {
            SiloMachine slow = fleet.Machines[number];
            Core.SiloId id = slow.Process!.Id;
            await fleet.WaitAsync(2000);
            fleet.Delay(slow, 60);
            await fleet.WaitAsync(8000);
            Assert.EndsWith($"rum silo drain {slow.Name} --now", Assert.Single(Problems.Of(await fleet.StatusAsync())));

            await fleet.Program.DecideAsync(new Drain(id, true));
            await fleet.Program.DecideAsync(new BypassSilo(id));
            Assert.DoesNotContain(fleet.Truth.Machine.View.Shards.SelectMany(static it => it.Replicas), it =>
                it.Silo == id
            );
            await fleet.Program.OverwriteAsync();
            await fleet.HealAsync();
            await fleet.Program.VerifyAsync();
        });
    }

    [Theory]
    [InlineData("a1 b1 w1", 2, 0, 5)]
    [InlineData("w1 a1 b1", 0, 0, 5)]
    [InlineData("a1 b1 c1", 2, 300, 320)]
    public void The_hold_of_a_snapshot_follows_the_silos_with_pages(string places, int far, int leastMs, int mostMs)
    {
        using var fleet = new FleetCluster(1, places, snapshots: true);
        fleet.Run(64, async () =>
        {
            fleet.Delay(fleet.Machines[far], 100);
            ulong before = (await fleet.StatusAsync()).LastSnapshot?.Id ?? 0;
            await fleet.UntilAsync("new snapshots", it => it.LastSnapshot?.Id > before + 1);
            Assert.InRange((await fleet.StatusAsync()).LastSnapshot!.HeldMs, leastMs, mostMs);
        });
    }

    [Fact]
    public void A_snapshot_completes_while_a_distant_silo_joins()
    {
        using var fleet = new FleetCluster(1, "a1 b1 c1 d1", snapshots: true);
        fleet.Run(1200, async () =>
        {
            fleet.Machines[3].Kill();
            fleet.Delay(fleet.Machines[3], 100);
            await fleet.StartAllAsync();
            ClusterReport joined = await fleet.StatusAsync();
            ulong before = (joined.Snapshot ?? joined.LastSnapshot)?.Id ?? 0;
            await fleet.UntilAsync("a snapshot amid copies", it =>
                it.LastSnapshot?.Id > before && it.Shards.Learning > 0
            );
        });
    }

    private static void LoseOneOfThreeFullSilos(BrokenCluster broken)
    {
        using var fleet = new FleetCluster(1, "a1 b1 c1") { Broken = broken };
        fleet.Run(1120, async () =>
        {
            await fleet.UntilAsync("the lack of capacity", static it =>
                it.Survivable.StartsWith("the loss of any one silo", StringComparison.Ordinal)
                && it.Survivable.Contains("without silo0 or silo")
            );
            fleet.Machines[2].Kill();
            await fleet.WaitAsync(5000);
            await fleet.Program.OverwriteAsync();
            await fleet.Program.GrowAsync(32);

            ClusterReport degraded = await fleet.StatusAsync();
            Assert.Equal(2 * fleet.Machines[0].Capacity, degraded.CapacityBytes);
            Assert.Contains(
                "only 1 of their 2 copies",
                Problems.CopiesAfterDrain(degraded, fleet.Machines[0].Process!.Id.Value)
            );
            await fleet.StartAllAsync();
            await fleet.HealAsync();
            await fleet.Program.VerifyAsync();
        });
    }

    private static void PauseOneSilo(BrokenCluster broken)
    {
        using var fleet = new FleetCluster(1, "a1 b1 c1") { Broken = broken };
        fleet.Run(640, async () =>
        {
            await fleet.PauseAsync(fleet.Machines[2]);
            await fleet.WaitAsync(3000);
            await fleet.HealAsync();
            await fleet.Program.VerifyAsync();
            SiloProcess silo = fleet.Machines[2].Process!;
            Assert.InRange(silo.PagesFetched, 1, silo.Pool.Statistics.PagesStored / 4);
        });
    }

    private static async Task DisturbAsync(FleetCluster fleet, Random random)
    {
        SiloMachine machine = fleet.Machines[random.Next(fleet.Machines.Count)];
        switch (random.Next(4))
        {
            case 0:
                await fleet.PauseAsync(machine);
                break;
            case 1:
                fleet.Delay(machine, random.Next(2) * random.Next(80));
                break;
            case 2:
                await fleet.Program.DecideAsync(
                    new LimitSilo(machine.Process!.Id, machine.Capacity * random.Next(1, 5) / 4)
                );
                break;
        }
        await fleet.WaitAsync(1 << random.Next(5, 13));
    }

    // It takes the promises from the text, as an operator does. False if there was none.
    private static async Task<bool> FailAsPromisedAsync(FleetCluster fleet, Random random)
    {
        ClusterReport status = await fleet.StatusAsync();
        string claim = status.Survivable,
            silos = claim.Split('(', ';')[0];
        SiloMachine[] up =
        [
            .. fleet.Machines.Where(it => status.Silos.Any(silo => silo.Name == it.Name && silo.State == "up")),
        ];
        IEnumerable<SiloMachine>[] losses =
        [
            .. up.Where(it => silos.Contains("any one silo") || silos.Contains(it.Name)).Chunk(1),
            .. up.GroupBy(static it => it.Host).Where(_ => claim.Contains("and of any one machine")),
            .. up.GroupBy(static it => it.Rack)
                .Where(it =>
                    claim.Contains("any one rack")
                    || (claim.Contains("not the loss of rack") && !claim.Contains($"rack {it.Key} ("))
                ),
        ];
        if (losses.Length == 0)
            return false;
        fleet.World.Headline("status", claim);
        foreach (SiloMachine machine in losses[random.Next(losses.Length)])
            machine.Kill();
        await fleet.WaitAsync(random.Next(1, 4000));
        await fleet.Program.OverwriteAsync();
        await fleet.Program.OpenAsync();
        await fleet.StartAllAsync();
        return true;
    }

    private sealed class NeverDeclines(ICouncil inner) : ICouncil
    {
        public bool LeadsHere => inner.LeadsHere;

        public Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation) =>
            inner.AskAsync(
                request is CommandRequest { Command: DeclineRepairs it } asked
                    ? asked with
                    {
                        Command = it with { On = false },
                    }
                    : request,
                cancellation
            );
    }
}
