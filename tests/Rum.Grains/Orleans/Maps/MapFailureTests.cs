using System.Diagnostics;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class MapFailureTests(MapCluster cluster, ITestOutputHelper output) : IDisposable
{
    private readonly RumSharedMap[] _clients = [.. Enumerable.Range(0, 6).Select(_ => cluster.Open("checked"))];

    public void Dispose() => Array.ForEach(_clients, static client => client.Dispose());

    [Theory]
    [InlineData(nameof(Recorder.Defect.StaleReads))]
    [InlineData(nameof(Recorder.Defect.SwapIsNotAtomic))]
    [InlineData(nameof(Recorder.Defect.LosesWrites))]
    public Task The_checker_finds_a_planted_defect(string defect) =>
        Eventually.Async(
            async () =>
            {
                var recorder = new Recorder(_clients, Enum.Parse<Recorder.Defect>(defect));
                await recorder.ContinuesAsync(50);
                return await recorder.CheckAsync() is not null;
            },
            $"the checker finds {defect}"
        );

    /// <summary>The first round kills the council's leader. In the long form, every third stalls a silo.</summary>
    [Fact]
    [Trait("kind", "long")]
    public async Task The_map_is_linearizable_and_loses_no_acknowledged_write_while_it_shrinks_and_silos_are_killed()
    {
        var written = new Dictionary<string, long>();
        for (int round = 0; round < Soak.Or(1, 12); round++)
        {
            int silo = (round + (round / 3)) % 3;
            bool stalls = round % 3 == 2;
            if (round > 0)
                await cluster.WholeAsync();
            // The kept entries come after these, so shrinking must move them.
            Dictionary<string, byte[]> ballast = Enumerable
                .Range(0, 2400)
                .ToDictionary(static i => $"ballast {i}", static i => new byte[i % 4 == 0 ? 16_000 : 1500]);
            await RepeatIfInterruptedAsync(() => _clients[0].SetManyAsync(ballast));
            for (int i = 0; i < 100; i++)
                written[$"kept {round} {i}"] = await _clients[0].SetAsync($"kept {round} {i}", new byte[i * 100]);
            var recorder = new Recorder(_clients);
            await recorder.ContinuesAsync(100);
            long full = await _clients[0].GetSizeAsync();
            // Partitions shrink before the failure, and their successors go on with it.
            await RemoveAsync(ballast.Keys.Skip(1000));
            await ShrinksAsync(full - 1);
            await RemoveAsync(ballast.Keys.Take(1000));
            var outage = Stopwatch.StartNew();
            using (stalls ? cluster.Silos.Silo(silo).Stall() : null)
            {
                if (!stalls)
                    await cluster.Silos.Silo(silo).KillAsync();
                await Task.WhenAll(written.Select(entry => CheckAsync(entry.Key, entry.Value)));
                outage.Stop();
                await ShrinksAsync(full - (10 << 20));
                await Task.WhenAll(written.Select(entry => CheckAsync(entry.Key, entry.Value)));
                await recorder.ContinuesAsync(100);
            }
            if (!stalls)
                cluster.Silos.Start(silo);
            // The long form also records while the silo returns and partitions move back to it.
            if (Soak.Runs)
                await cluster.WholeAsync();
            await recorder.ContinuesAsync(Soak.Or(1, 1000));
            Assert.Null(await recorder.CheckAsync());
            output.WriteLine(
                $"silo {silo} {(stalls ? "stalled" : "killed")}: "
                    + $"all keys after {outage.Elapsed.TotalSeconds:F1} s; {recorder.Summary}; "
                    + $"{full >> 10} KiB shrank to {await _clients[0].GetSizeAsync() >> 10}"
            );
        }
        await cluster.WholeAsync();

        Task RemoveAsync(IEnumerable<string> keys) =>
            RepeatIfInterruptedAsync(() => Task.WhenAll(keys.Select(key => _clients[0].RemoveAsync(key).AsTask())));

        Task ShrinksAsync(long bytes) =>
            Eventually.Async(
                async () => await _clients[0].GetSizeAsync() <= bytes,
                $"the map shrinks to {bytes} bytes"
            );

        async Task CheckAsync(string key, long version) =>
            Assert.Equal(version, (await _clients[0].GetAsync(key))?.Version);
    }

    // Soon after a silo has returned, a batch that takes a second is reported as interrupted.
    private static Task RepeatIfInterruptedAsync(Func<Task> write) =>
        Eventually.Async(
            async () =>
            {
                try
                {
                    await write();
                    return true;
                }
                catch (RumSharedMapException e) when (e.Error == RumSharedMapError.OutcomeUnknown)
                {
                    return false;
                }
            },
            "a batch is written without interruption"
        );
}
