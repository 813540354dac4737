namespace Rum.Tests;

/// <summary>
/// Random commands to Redis and to a server with less memory than data, which saves and is killed now and then. What
/// the engine does with a key depends on where its record is just then, so tables of commands don't find this.
/// </summary>
public sealed class RandomTests
{
    private const int Batch = 20;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Soak.Or(1, 5))];

    [Theory, MemberData(nameof(Seeds))]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task Replies_are_those_of_Redis_across_checkpoints_and_kills(int seed)
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path);
        using var twin = new RedisTwin(redis);
        using var cluster = new TestCluster(1) { CouncilMemory = "2G" };
        await cluster.StartAllAsync();
        var commands = new RandomCommands(seed);
        for (int start = 0; start < Soak.Or(2, 8); start++)
        {
            using KvsProcess server = await KvsProcess.ServeAsync(cluster, "--memory", "32M");
            using var client = new RespConnection(server.Port);
            foreach (string[][] reads in commands.Reads.Values.Chunk(Batch).ToList())
                await CompareAsync(reads);
            for (int part = 0; part < 3; part++)
            {
                if (part > 0)
                    Assert.Equal("+OK\n", client.Ask("SAVE"));
                for (int batch = 0; batch < (part < 2 && (start == 0 || Soak.Runs) ? 500 : 100); batch++)
                    await CompareAsync([.. Enumerable.Range(0, Batch).SelectMany(_ => commands.Next())]);
            }
            Assert.Equal(":0\n", client.Ask("WAIT", "0", "0"));
            await server.KillAsync();

            Task CompareAsync(string[][] batch) =>
                twin.CompareAsync(client, batch, () => $"after {start} kills. {server.Errors}");
        }
    }
}
