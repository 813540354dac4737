namespace Rum.Tests;

/// <summary>Checkpoints that are made while clients write.</summary>
public sealed class CheckpointTests(SharedSilo silo)
{
    // Garnet can't start again from a checkpoint that holds a collection beside what was written while it began.
    [Fact]
    [Trait("kind", "long")]
    public async Task What_is_written_while_checkpoints_begin_is_there_after_each_start()
    {
        const int writers = 4;
        KvsProcess server = await silo.ServeAsync("checkpoint writers");
        try
        {
            int[] written = new int[writers];
            for (int startsLeft = Soak.Or(2, 20); startsLeft > 0; startsLeft--)
            {
                // No key is written twice, so the last start finds any older one that was lost on the way.
                int[] checkFrom = startsLeft == 1 ? new int[writers] : [.. written];
                using (var saver = new RespConnection(server.Port))
                {
                    bool ends = false;
                    Task[] writing =
                    [
                        .. Enumerable
                            .Range(0, writers)
                            .Select(writer =>
                                Task.Factory.StartNew(
                                    () =>
                                    {
                                        using var client = new RespConnection(server.Port);
                                        for (; !Volatile.Read(ref ends); written[writer]++)
                                            Write(client, writer, written[writer]);
                                    },
                                    TaskCreationOptions.LongRunning
                                )
                            ),
                    ];
                    // The first one after a start takes the longest, since the whole index belongs to it.
                    int before = written.Sum();
                    await Eventually.Async(
                        () => Task.FromResult(written.Sum() > before + 1000),
                        "1,000 writes",
                        () => server.Said
                    );
                    Assert.Equal("+OK\n", saver.Ask("SAVE"));
                    Volatile.Write(ref ends, true);
                    await Task.WhenAll(writing);
                }
                Assert.Equal(0, await server.StopAsync());
                server.Dispose();
                server = await silo.ServeAsync("checkpoint writers");
                using var reader = new RespConnection(server.Port);
                for (int writer = 0; writer < writers; writer++)
                    Check(reader, writer, checkFrom[writer], written[writer]);
            }
        }
        finally
        {
            server.Dispose();
        }
    }

    // They get their elements from a thread of the engine, which no checkpoint holds up.
    [Fact]
    [Trait("kind", "long")]
    public async Task Checkpoints_begin_while_clients_wait_for_elements()
    {
        const int queues = 3;
        int[] pushed = new int[queues],
            popped = new int[queues];
        using (KvsProcess server = await silo.ServeAsync("checkpoint queues"))
        {
            bool ends = false;
            Task[] pushing =
            [
                .. Enumerable
                    .Range(0, queues)
                    .Select(queue =>
                        Task.Factory.StartNew(
                            () =>
                            {
                                using var client = new RespConnection(server.Port);
                                for (; !Volatile.Read(ref ends); pushed[queue]++)
                                    Assert.StartsWith(":", client.Ask("RPUSH", $"queue{queue}", $"{pushed[queue]}"));
                            },
                            TaskCreationOptions.LongRunning
                        )
                    ),
            ];
            Task[] popping =
            [
                .. Enumerable
                    .Range(0, queues)
                    .Select(queue =>
                        Task.Factory.StartNew(
                            () =>
                            {
                                using var client = new RespConnection(server.Port);
                                for (; !Volatile.Read(ref ends); popped[queue]++)
                                    Assert.EndsWith($"\n{popped[queue]}\n", client.Ask("BLPOP", $"queue{queue}", "0"));
                            },
                            TaskCreationOptions.LongRunning
                        )
                    ),
            ];
            using (var saver = new RespConnection(server.Port))
            {
                for (int i = 0; i < 5; i++)
                    Assert.Equal("+OK\n", saver.Ask("SAVE"));
            }
            Volatile.Write(ref ends, true);
            await Task.WhenAll(pushing);
            // Whoever still waits gets one more.
            using (var client = new RespConnection(server.Port))
            {
                for (int queue = 0; queue < queues; queue++)
                    client.Ask("RPUSH", $"queue{queue}", $"{pushed[queue]++}");
            }
            await Task.WhenAll(popping);
            Assert.Equal(0, await server.StopAsync());
        }
        using KvsProcess again = await silo.ServeAsync("checkpoint queues");
        using var reader = new RespConnection(again.Port);
        for (int queue = 0; queue < queues; queue++)
        {
            Assert.Equal($":{pushed[queue] - popped[queue]}\n", reader.Ask("LLEN", $"queue{queue}"));
            if (pushed[queue] > popped[queue])
                Assert.EndsWith($"\n{popped[queue]}\n", reader.Ask("LINDEX", $"queue{queue}", "0"));
        }
    }

    // By turns a hash, a list, and a value that is too long to stand in the log itself.
    private static void Write(RespConnection client, int writer, int i)
    {
        string key = $"{writer}:{i}",
            value = Value(writer, i);
        switch (i % 3)
        {
            case 0:
                Assert.Equal(":1\n", client.Ask("HSET", key, "field", value));
                break;
            case 1:
                Assert.Equal(":1\n", client.Ask("RPUSH", key, value));
                break;
            default:
                Assert.Equal("+OK\n", client.Ask("SET", key, value));
                break;
        }
    }

    private static void Check(RespConnection client, int writer, int from, int until)
    {
        IEnumerable<int> numbers = Enumerable.Range(from, until - from);
        foreach ((int i, string found) in numbers.Zip(client.AskAll(numbers.Select(Read))))
        {
            string value = Value(writer, i);
            Assert.Equal($"${value.Length}\n{value}\n", found);
        }

        string[] Read(int i) =>
            (i % 3) switch
            {
                0 => ["HGET", $"{writer}:{i}", "field"],
                1 => ["LINDEX", $"{writer}:{i}", "0"],
                _ => ["GET", $"{writer}:{i}"],
            };
    }

    private static string Value(int writer, int i) =>
        $"{writer}-{i}-{new string((char)('a' + (i % 26)), i % 3 == 2 && i % 10 == 0 ? 10_000 : 100)}";
}
