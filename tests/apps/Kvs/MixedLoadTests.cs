namespace Rum.Tests;

/// <summary>
/// All at once: clients in two databases with more data than the memory, so that reads from the silos, evictions,
/// cleaning and checkpoints meet; and kills and flushes.
/// </summary>
public sealed class MixedLoadTests(ITestOutputHelper output)
{
    // Commands between two kills, and about as many as are answered during a checkpoint.
    private const int Step = 1000,
        CheckpointStep = 64;

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task Every_reply_is_right_and_the_server_ends_only_when_it_is_killed()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "2G" };
        await cluster.StartAllAsync();
        ModelClient[] clients = [new(0, database: 0), new(1, database: 0), new(2, database: 0), new(3, database: 1)];
        var random = new Random(0);
        for (int kill = 0; kill < Soak.Or(3, 120); kill++)
        {
            using KvsProcess server = await ServeAsync();
            using var saver = new RespConnection(server.Port);
            saver.Ask("SELECT", $"{random.Next(2)}");
            Task[] running =
            [
                .. clients.Select(client =>
                    Task.Factory.StartNew(() => client.Run(server.Port), TaskCreationOptions.LongRunning)
                ),
            ];
            int until = Commands() + Step;
            await Eventually.Async(() => Commands() > until || HasEnded(), "more commands", () => server.Said);
            // Half of them come within a checkpoint, whose steps are too short to be met by chance.
            if (random.Next(2) == 0 && !HasEnded())
            {
                saver.Send("SAVE");
                until = Commands() + random.Next(CheckpointStep);
                Assert.True(SpinWait.SpinUntil(() => Commands() > until || HasEnded(), Eventually.Patience));
            }
            bool hasEnded = HasEnded();
            await server.KillAsync();
            await Task.WhenAll(running);
            Assert.False(hasEnded, server.Said);

            bool HasEnded() => running.Any(static one => one.IsCompleted);
        }
        using KvsProcess last = await ServeAsync();
        output.WriteLine($"{Commands()} commands, {clients.Sum(client => client.Check(last.Port))} values, all right");

        int Commands() => clients.Sum(static client => client.Commands);

        // The JSON log has the stacks of exceptions.
        Task<KvsProcess> ServeAsync() =>
            KvsProcess.ServeAsync(cluster, "--memory", "32M", "--commit", "each", "--log-format", "json");
    }

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task Flushes_may_meet_evictions_checkpoints_and_cleaning_at_any_moment()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "2G" };
        await cluster.StartAllAsync();
        using KvsProcess server = await KvsProcess.ServeAsync(cluster, "--memory", "32M");
        using var client = new RespConnection(server.Port);
        var random = new Random(0);
        string value = new('v', 30_000);
        for (int flush = 0; flush < Soak.Or(20, 500); flush++)
        {
            // Now and then a log that is long enough to be cleaned.
            int keys = flush % 10 == 9 ? random.Next(2500, 3500) : random.Next(600);
            for (int key = 0; key < keys; key++)
                Expect("+OK\n", "SET", $"{key}", value);
            if (random.Next(2) == 0)
                client.Ask("BGSAVE");
            Expect("+OK\n", "FLUSHDB");
            Expect(":0\n", "DBSIZE");
        }
        Assert.DoesNotContain("housekeeping", server.Errors, StringComparison.Ordinal);

        void Expect(string right, params ReadOnlySpan<string> command)
        {
            if (client.Ask(command) is var reply && reply != right)
                Assert.Fail($"{command[0]}: {reply} {server.Said}");
        }
    }
}
