namespace Rum.Tests;

/// <summary>
/// A few random commands at a time, and between them checkpoints, evictions and starts in any order: so each of these
/// finds the log as another has just left it, which under load is rare.
/// </summary>
[Collection("session of the test process")]
public sealed class ShortLivesTests(SharedSilo silo)
{
    private const int Batch = 20;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Soak.Or(1, 30))];

    [Theory, MemberData(nameof(Seeds))]
    [Trait("kind", "long")]
    public async Task Replies_are_those_of_Redis_whatever_happens_between_few_commands(int seed)
    {
        using var directory = new TemporaryDirectory();
        using RedisServer redis = await RedisServer.StartAsync(directory.Path);
        using var twin = new RedisTwin(redis);
        var commands = new RandomCommands(seed);
        var random = new Random(seed);
        List<string> events = [];
        for (int life = 0; life < 15; life++)
        {
            await using HostedServer hosted = await HostedServer.StartAsync(silo, $"short lives {seed}", 32 << 20);
            using var client = new RespConnection(hosted.Port);
            events.Add("start");
            for (int step = random.Next(25); step > 0; step--)
            {
                switch (random.Next(7))
                {
                    case 0:
                        events.Add("checkpoint");
                        Assert.Equal("+OK\n", client.Ask("SAVE"));
                        break;
                    case 1:
                        events.Add("eviction");
                        hosted.Server.EvictAll();
                        break;
                    case 2:
                        events.Add("flush");
                        hosted.Server.Database.Store.Log.Flush(wait: true);
                        break;
                    case 3:
                        await CompareAsync([
                            ["DBSIZE"],
                        ]);
                        foreach (string[][] reads in commands.Reads.Values.Chunk(Batch).ToList())
                            await CompareAsync(reads);
                        break;
                    case 4 when random.Next(4) == 0:
                        events.Add("FLUSHDB");
                        await CompareAsync([
                            ["FLUSHDB"],
                        ]);
                        break;
                    default:
                        int count = 1 << random.Next(7);
                        events.Add($"{count} commands");
                        await CompareAsync([.. Enumerable.Range(0, count).SelectMany(_ => commands.Next())]);
                        break;
                }
            }
            if (random.Next(2) == 0)
            {
                events.Add("kill within a checkpoint");
                WhenStored.Kill(hosted.Server, client);
            }

            Task CompareAsync(string[][] batch) =>
                twin.CompareAsync(client, batch, () => $"after {string.Join(", ", events.TakeLast(20))}");
        }
    }
}
