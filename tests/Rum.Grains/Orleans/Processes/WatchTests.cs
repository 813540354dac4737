using System.Text.Json;
using Rum.FastPath.Keys;
using Rum.Silo.Reporting;

namespace Rum.Grains.Tests.Processes;

/// <summary>Tenants' programs in C and .NET watch a name on two silos with keys.</summary>
public sealed class WatchTests
{
    private const int Silos = 2;

    [Theory]
    [InlineData("orleans")]
    [SoakData("static")]
    [Trait("kind", "long")]
    public async Task Programs_hear_of_each_change_of_their_own_tenants_name(string plane)
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("watch", directory);
        string root = directory.File("root");
        ClusterKeys.Create(root);
        foreach (string tenant in (string[])["web", "other"])
            File.WriteAllText(directory.File(tenant), ClusterKeys.Read(root).OfTenantNamed(tenant));
        using var cluster = new TestCluster(Silos, "--plane", plane) { KeyFile = root };
        await cluster.StartAllAsync();
        // Consecutive sessions watch at different silos.
        using NativeProgram first = await StartAsync("web", "follow", "0 0 0");
        using NativeProgram second = await StartAsync("web", "follow", "0 0 0");
        using NativeProgram other = await StartAsync("other", "follow", "0 0 0");
        using NativeProgram alone = await StartAsync("web", "alone", "ok alone");
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = cluster.Machines, KeyFile = directory.File("web") }
        );
        RumSegmentState state = default;
        Task<RumSegmentState> next = client.WaitForChangeAsync("prices").AsTask();

        RumSegment made = await client.AllocateAsync(4096, RumAllocation.Named("prices"));
        await AllHearAsync($"{made.Id.Value} 4096 0");
        await made.ResizeAsync(8192);
        await AllHearAsync($"{made.Id.Value} 8192 0");
        await made.DisposeAsync();
        await client.DeleteAsync("prices");
        await AllHearAsync("0 0 0");

        // A clone passes no grain. It is so large that each silo has a part of it.
        await using (RumSegment draft = await client.AllocateAsync(1 << 30, new RumAllocation { Sparse = true }))
            await (made = await draft.CloneAsync("prices")).DisposeAsync();
        await AllHearAsync($"{made.Id.Value} {1 << 30} 0");
        await Eventually.Async(
            async () => (await SumAsync(cluster, "rum.grains.segment.notify") > 0) == (plane == "orleans"),
            "grains notify where there are any"
        );
        await Eventually.Async(
            async () =>
            {
                long before = await SumAsync(cluster, "rum.silo.watch.queries");
                using var limit = new CancellationTokenSource(Core.Council.WatchName.RenewEvery * 1.2);
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                    client.WaitForChangeAsync("prices", state, limit.Token).AsTask()
                );
                return before > 0 && await SumAsync(cluster, "rum.silo.watch.queries") == before;
            },
            "all watchers renew without a query to the leader"
        );

        await cluster.RestartAsync(1);
        await AllHearAsync($"{made.Id.Value} {1 << 30} 1");
        Assert.Equal(["0 0 0"], States(other));
        Assert.Equal(6, States(first).Length);
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => next);

        async Task<NativeProgram> StartAsync(string tenant, string test, string line)
        {
            var started = NativeProgram.Start(
                program,
                new() { ["RUM_MACHINES"] = cluster.Machines, ["RUM_KEY_FILE"] = directory.File(tenant) },
                test
            );
            await started.WaitForAsync(line);
            return started;
        }

        async Task AllHearAsync(string expected)
        {
            state = await next.WaitAsync(Eventually.Patience);
            Assert.Equal(expected, $"{state.Version} {state.Length} {(state.IsLost ? 1 : 0)}");
            next = client.WaitForChangeAsync("prices", state).AsTask();
            foreach (NativeProgram watcher in (NativeProgram[])[first, second])
                await Eventually.Async(() => States(watcher)[^1] == expected, expected, () => watcher.Output);
        }
    }

    private static string[] States(NativeProgram watcher) =>
        Array.FindAll(watcher.Lines, static it => !it.StartsWith("rum:", StringComparison.Ordinal));

    private static async Task<long> SumAsync(TestCluster cluster, string counter)
    {
        long sum = 0;
        for (int silo = 0; silo < Silos; silo++)
        {
            string json = (await cluster.GetAsync(silo, "/stats")).Text;
            sum += JsonSerializer
                .Deserialize(json, ReportJson.Default.StatsReport)!
                .Counters.GetValueOrDefault(counter);
        }
        return sum;
    }
}
