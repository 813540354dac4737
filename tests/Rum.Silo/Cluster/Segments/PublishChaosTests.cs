using System.Text.Json;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;
using static Rum.Cluster.Tests.Segments.VersionPrograms;

namespace Rum.Cluster.Tests.Segments;

/// <summary>Publications while writers, readers and silos are killed. RUM_SOAK=1 runs 200 on each plane.</summary>
public sealed class PublishChaosTests(ITestOutputHelper output)
{
    private const int Silos = 3;
    private const int Killed = 128 + 9;

    [Theory]
    [InlineData("orleans")]
    [SoakData("static")]
    [Trait("kind", "long")]
    public async Task Eight_readers_see_only_whole_versions_and_all_capacity_returns(string plane)
    {
        string[] snapshots = ["--snapshot-every", "5s", "--snapshot-keep", "2"];
        using var cluster = new TestCluster(Silos, ["--plane", plane, "--lease-grace", "0s", .. snapshots])
        {
            Seats = true,
            Memory = "2G",
            CouncilMemory = "2G",
        };
        using var programs = new VersionPrograms(cluster);
        programs.Environment["RUM_COPIES"] = "2";
        await cluster.StartAllAsync();
        await HealedAsync(cluster);
        NativeProgram writer = programs.Start("writer");
        NativeProgram[] readers = [.. Enumerable.Range(0, 8).Select(_ => programs.Start("reader"))];
        var random = new Random(1);
        (int writers, int readers, int silos) kills = default;
        for (int round = 0; round < Soak.Or(10, 200); round++)
        {
            NativeProgram? doomed = round % 4 == 1 ? programs.Start("doomed") : null;
            doomed?.Say($"{random.Next(1, 1_000_000)}");
            // 70 MiB lie in two shards.
            var publishing = PublishAsync(
                writer,
                round % 2 == 1 ? 0
                    : round % 50 == 30 ? 70
                    : random.Next(2, 5)
            );
            int silo = round % 25 == 6 ? kills.silos++ % Silos : -1;
            if (silo >= 0)
            {
                // By turns while the writer builds, and while the readers check.
                if (kills.silos % 2 == 0)
                    await publishing;
                await cluster.Silo(silo).KillAsync();
            }

            ulong version = (await publishing).Version;
            if (round % 3 == 2)
            {
                int victim = kills.readers++ % readers.Length;
                await KillAsync(readers[victim]);
                readers[victim] = programs.Start("reader");
            }

            if (doomed is not null)
            {
                Assert.True(await doomed.ExitAsync() == Killed, doomed.Output);
                kills.writers++;
            }

            await Task.WhenAll(readers.Select(it => ReachesAsync(it, version)));
            if (silo >= 0)
            {
                cluster.Start(silo);
                await cluster.Silo(silo).JoinsAsync();
            }

            // Publications go on while a restarted silo catches up.
            if (round % 25 == 5)
                await HealedAsync(cluster);
        }

        // Programs that go on running keep nothing but the last version.
        ulong last = (await PublishAsync(writer, 2)).Version;
        await Task.WhenAll(readers.Select(it => ReachesAsync(it, last)));
        await AwaitStatusAsync(cluster, "one version is left", static it => it is { Sessions: 9, Segments: 1 });
        await cluster.AskAsync(ReportJson.Default.DoneReport, "segment", "delete", "prices");
        await Task.WhenAll(readers.Select(KillAsync));
        Assert.Equal(0, await writer.EndAsync());
        await AwaitStatusAsync(cluster, "all capacity is free", static it =>
            it.Segments == 0 && it.Members.All(static silo => silo.Charged == 0)
        );
        for (int silo = 0; silo < Silos; silo++)
            await Eventually.Async(() => IsEmptyAsync(cluster, silo), $"silo {silo} stores no page");

        var digests = programs.Started.SelectMany(ReportsOf).Distinct().ToLookup(static it => it.Version);
        Assert.All(digests, static it => Assert.Single(it));
        Assert.All(programs.Started, static it => Assert.DoesNotContain("FAILED", it.Output));
        int reads = programs.Started.Sum(static it => it.Lines.Count(static line => line.Split(' ')[0] == "read"));
        output.WriteLine($"{plane}: {digests.Count} versions, {reads} reads; killed (writers, readers, silos) {kills}");
    }

    private static async Task KillAsync(NativeProgram program) =>
        Assert.True(await program.KillAsync() == Killed, program.Output);

    private static Task HealedAsync(TestCluster cluster) =>
        AwaitStatusAsync(cluster, "all silos vote and have their copies", static status =>
            status is { Learning: 0, Incomplete: 0 }
            && status.Members.Count(static it => it.Member.State == MemberState.Up) == Silos
            && ReportMapper
                .Report(status)
                .Council.Count(static it => it is { Role: not "candidate", AnsweredMs: < 1000 }) == Silos
        );

    private static async Task AwaitStatusAsync(TestCluster cluster, string what, Func<ClusterStatus, bool> holds)
    {
        using RemoteCouncil council = cluster.Council();
        CouncilAnswer? last = null;
        await Eventually.Async(
            async () => (last = await council.AskAsync(new Describe(), default)) is StatusAnswer it && holds(it.Status),
            what,
            () => $"{last}"
        );
    }

    private static async Task<bool> IsEmptyAsync(TestCluster cluster, int silo) =>
        (await cluster.GetAsync(silo, "/stats")).Text is { Length: > 0 } json
        && JsonSerializer.Deserialize(json, ReportJson.Default.StatsReport)!.Counters["rum.silo.pages"] == 0;
}
