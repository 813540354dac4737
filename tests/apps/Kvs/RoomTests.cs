using Rum.Kvs;

namespace Rum.Tests;

/// <summary>How much of the silos a store takes, and what happens when they have no more.</summary>
public sealed class RoomTests(ITestOutputHelper output)
{
    private const int ValueBytes = 16_000,
        LargeBytes = 1 << 20,
        Batch = 32;

    // More than the server keeps free for a checkpoint.
    private const int ReserveMiB = 104;
    private const string Ok = "+OK\n",
        Oom = "-OOM command not allowed when used memory > 'maxmemory'.\n";

    private static readonly string s_brief = new('b', 4 * ValueBytes);

    /// <summary>
    /// The command, the bytes of a value, and of how many keys one is written again: the others lie in the way of
    /// whoever cleans the log. Hashes and large strings lie beside the log, not in it.
    /// </summary>
    public static TheoryData<string, int, int> Overwrites =>
        Soak.Runs
            ? [("SET", ValueBytes, 1), ("SET", ValueBytes, 4), ("HSET", ValueBytes, 2), ("SET", LargeBytes, 2)]
            : [("SET", ValueBytes, 2)];

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task Full_silos_refuse_writes_and_serve_reads_until_keys_are_deleted()
    {
        int capacity = Soak.Or(240, 600);
        using var cluster = new TestCluster(1) { CouncilMemory = $"{capacity}M" };
        await cluster.StartAllAsync();
        using KvsProcess server = await KvsProcess.ServeAsync(cluster, "--memory", "32M");
        using var client = new RespConnection(server.Port);
        int keys = 0;
        while (await TrySetAsync(keys))
            Assert.True(++keys < ((long)capacity << 20) / ValueBytes, "more was taken than the silo has room for");
        output.WriteLine($"refused after {(long)keys * ValueBytes >> 20} of {capacity} MiB");
        Check(server, 0, keys);

        int deleted = keys * 7 / 8,
            until = keys + (keys / 2);
        foreach (int[] some in Enumerable.Range(0, deleted).Chunk(Batch))
            Assert.Equal($":{some.Length}\n", client.Ask(["DEL", .. some.Select(static key => $"k{key}")]));
        for (int key = keys; key < until; key++)
            await Eventually.Async(() => IsTaken(key), "writes are taken again", () => server.Said);
        Check(server, deleted, until);

        bool IsTaken(int key)
        {
            string reply = client.Ask("SET", $"k{key}", Value(key));
            Assert.Contains(reply, (string[])[Ok, Oom]);
            return reply == Ok;
        }

        // While a silo fills quickly, writes are refused for a moment long before it is full.
        async Task<bool> TrySetAsync(int key)
        {
            bool isTaken = false;
            await Eventually.Async(
                async () =>
                    (isTaken = IsTaken(key))
                    || await SiloMemory.UsedAsync(cluster) > (long)(capacity - ReserveMiB) << 20,
                "a write is taken, or the silo is full",
                () => server.Said
            );
            return isTaken;
        }
    }

    [Theory]
    [InlineData(1, 1400 - 128, 200, 400, 800)]
    [InlineData(2, 600 - 64, 200, 400, 800)]
    [InlineData(3, 200, 200, 400, 800)]
    [InlineData(1, 100 - 64, 0, 0, 100)]
    [InlineData(2, 0, 0, 60, 800)]
    public void An_extent_may_stay_unused_on_every_silo_but_one(int copies, long usableMiB, params int[] freeMiB) =>
        Assert.Equal(usableMiB << 20, RoomWatch.Usable([.. freeMiB.Select(static it => (long)it << 20)], copies));

    [Theory]
    [SoakData("32M")]
    [InlineData("512M")]
    [Trait("kind", "long")]
    public async Task Neither_a_small_silo_nor_much_local_memory_stops_a_store_that_fits(string memory)
    {
        const int Keys = (160 << 20) / ValueBytes;
        using var cluster = new TestCluster(2) { Sizes = ["512M", "32M"] };
        await cluster.StartAllAsync();
        using KvsProcess server = await KvsProcess.ServeAsync(cluster, "--memory", memory);
        using var client = new RespConnection(server.Port);
        for (int key = 0; key < Keys; key++)
            await Eventually.Async(
                () => client.Ask("SET", $"k{key}", Value(key)) == Ok,
                "a write is taken",
                () => server.Said
            );
        Check(server, 0, Keys);
    }

    [Theory, MemberData(nameof(Overwrites))]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task Data_that_is_written_over_and_over_takes_less_than_twice_its_room(
        string command,
        int bytes,
        int share
    )
    {
        long live = (long)Soak.Or(128, 256) << 20,
            most = 0;
        int keys = (int)(live / bytes);
        string[] field = command == "HSET" ? ["field"] : [];
        using var cluster = new TestCluster(1) { CouncilMemory = $"{Soak.Or(2, 4)}G" };
        await cluster.StartAllAsync();
        using KvsProcess server = await KvsProcess.ServeAsync(cluster, "--memory", "32M");
        using var client = new RespConnection(server.Port);
        var random = new Random(share);
        int batches = 0,
            written = 0;
        foreach (
            int[] some in Enumerable
                .Range(0, (1 + Soak.Or(2, 10)) * keys)
                .Select(i => i < keys ? i : random.Next(keys / share))
                .Chunk(Math.Max(Batch * ValueBytes / bytes, 1))
        )
        {
            // Keys that expire at once, and that nobody asks for again, are no data either.
            client.Send("SET", $"brief{batches}", s_brief, "PX", "1");
            foreach (int key in some)
                client.Send([command, $"k{key}", .. field, Value(key, bytes)]);
            Expect(Ok);
            // HSET says whether the field is new.
            foreach (int _ in some)
                Expect(
                    command == "SET" ? Ok
                    : written++ < keys ? ":1\n"
                    : ":0\n"
                );
            if (++batches % 8 == 0)
                most = Math.Max(most, await SiloMemory.UsedAsync(cluster));
        }
        string said = $"{live >> 20} MiB took at most {most >> 20} MiB";
        output.WriteLine(said);
        Assert.True(most < 2 * live, said);
        // Nothing stays of what was given back: tables are a 170th of what they describe.
        Assert.InRange(await SiloMemory.TablesAsync(cluster), 0, live / 32);

        // Nothing was given back that a start needs.
        Assert.Equal(":0\n", client.Ask("WAIT", "0", "0"));
        await server.KillAsync();
        using KvsProcess again = await KvsProcess.ServeAsync(cluster, "--memory", "32M");
        Check(again, 0, keys, bytes, field);

        void Expect(string reply)
        {
            if (client.Read() is var got && got != reply)
                Assert.Fail($"{got} instead of {reply} in batch {batches}, write {written}. {server.Said}");
        }
    }

    private static string Value(int key, int bytes = ValueBytes) => $"{key, 10}".PadRight(bytes, 'v');

    private static void Check(KvsProcess server, int from, int until, int bytes = ValueBytes, params string[] field)
    {
        using var client = new RespConnection(server.Port);
        IEnumerable<int> keys = Enumerable.Range(from, until - from);
        IEnumerable<string[]> reads = keys.Select(key =>
            (string[])[field.Length > 0 ? "HGET" : "GET", $"k{key}", .. field]
        );
        foreach ((int key, string got) in keys.Zip(client.AskAll(reads)))
        {
            if (got != $"${bytes}\n{Value(key, bytes)}\n")
                Assert.Fail($"k{key} is {got[..Math.Min(got.Length, 30)]}. {server.Said}");
        }
    }
}
