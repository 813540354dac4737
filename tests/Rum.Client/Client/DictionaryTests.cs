using System.Runtime.CompilerServices;
using Rum.Collections;

namespace Rum.Client.Tests;

/// <summary>RumDictionary against what Dictionary and ConcurrentDictionary do.</summary>
public sealed class DictionaryTests(Silo silo)
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Random_operations_flushes_and_reopenings_agree_with_a_Dictionary(int seed)
    {
        await AgreesAsync(seed, 40_000, static random => (long)random.Next(20_000), static random => random.Next());
        await AgreesAsync(
            seed,
            6_000,
            static random => $"key \ud800{random.Next(3000)}"[random.Next(6)..],
            static random => random.Next(50) == 0 ? null : new string('x', random.Next(1 << random.Next(15)))
        );
    }

    [Fact]
    public async Task It_grows_through_either_of_two_handles()
    {
        await using RumClient client = await silo.ConnectAsync(),
            other = await silo.ConnectAsync();
        var first = await RumDictionary<int, int>.CreateAsync(client, 0, Fresh("twice", out string name));
        await using var second = await RumDictionary<int, int>.OpenAsync(other, name);
        await using RumSegment plain = await client.OpenAsync(name, RumAccess.Read);
        long before = plain.Length;
        for (int key = 0; key < 40_000; key++)
        {
            if (key == 20_000)
                await first.DisposeAsync();
            (key < 20_000 && key % 2 == 0 ? first : second)[key] = key;
        }
        Assert.Equal(Enumerable.Range(0, 40_000), second.Entries().Select(static entry => entry.Value).Order());
        Assert.True(plain.Length > before);
        plain.Read<byte>(plain.Length - 1);
    }

    [Fact]
    public async Task Keys_are_equal_as_they_are_in_a_Dictionary()
    {
        await using RumClient client = await silo.ConnectAsync();
        var noon = new DateTime(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);
        var local = DateTime.SpecifyKind(noon, DateTimeKind.Local);
        await SameAsync(null, 1.5m, 1.50m, 15m, 0m, -0.000m, 150m, 150.00m, decimal.MaxValue);
        await SameAsync(null, noon, local, noon.AddTicks(1));
        await SameAsync<DateTimeOffset>(
            null,
            noon,
            new DateTimeOffset(noon).ToOffset(TimeSpan.FromHours(9)),
            noon.AddHours(9)
        );
        await SameAsync(null, 0.0, -0.0, double.NaN, BitConverter.Int64BitsToDouble(-1), 1, -1, double.Epsilon);
        await SameAsync<(byte, long)>(null, Padded(1, 2), (1, 2), (2, 1), Padded(2, 3));
        await SameAsync<Order>(null, new(1, 2.0m, (local, 0f)), new(1, 2m, (noon, -0f)), new(2, 2m, (noon, 0f)));
        await SameAsync<(int?, byte)>(null, (null, 1), (0, 1), (5, 1), (256, 1));
        await SameAsync(null, "a", "A", "", "\ud800", "\ud801", "\ufffd");
        await SameAsync(null, ("a", 1), ("a", 2), ("b", 1), ("a", 1));
        await SameAsync(StringComparer.OrdinalIgnoreCase, "straße", "STRAßE", "Ж", "ж", "b");
        await SameAsync(EqualityComparer<int>.Create(static (a, b) => a % 9 == b % 9, static a => a % 3), 1, 10, 4, 2);

        async Task SameAsync<T>(IEqualityComparer<T>? comparer, params T[] keys)
            where T : notnull
        {
            await using var table = await RumDictionary<T, int>.CreateAsync(
                client,
                new RumDictionaryOptions<T> { Comparer = comparer }
            );
            Dictionary<T, int> model = new(comparer);
            foreach ((int i, T key) in keys.Index())
                model[key] = table[key] = i;
            Assert.Equal(keys.Select(key => model[key]), keys.Select(key => table[key]));
            Assert.Equal(Texts(model), Texts(table.Entries()));
        }

        static IEnumerable<string> Texts<T>(IEnumerable<KeyValuePair<T, int>> entries) =>
            entries.Select(static entry => entry.ToString()).Order(StringComparer.Ordinal);

        static (byte, long) Padded(byte first, long second)
        {
            (byte, long) pair = Unsafe.BitCast<Int128, (byte, long)>(-1);
            (pair.Item1, pair.Item2) = (first, second);
            return pair;
        }
    }

    [Fact]
    public async Task Threads_count_atomically_and_read_right_values_while_it_grows_and_is_flushed()
    {
        const int rounds = 6_000;
        await using RumClient client = await silo.ConnectAsync();
        await using var table = await RumDictionary<long, long>.CreateAsync(client, 0, Fresh("threads"));
        await using var texts = await RumDictionary<int, string>.CreateAsync(client);
        for (int key = 0; key < 100; key++)
            (table[key], texts[key]) = (key, $"{key}:");
        Task writers = Task.WhenAll(Enumerable.Range(1, 3).Select(thread => Start(() => Write(thread))));
        Task[] readers = [Start(Read), Start(Read)];
        while (!writers.IsCompleted)
            await table.FlushAsync();
        await Task.WhenAll([writers, .. readers]);
        Assert.Equal((3L * rounds, 101 + 3L * rounds), (table[-1], table.Count));

        void Write(int thread)
        {
            for (int i = 0; i < rounds; i++)
            {
                table.AddOrUpdate(-1, 1, static (_, count) => count + 1);
                Assert.Equal(i, table.GetOrAdd(thread * 100_000 + i, i));
                texts[i % 100] = $"{i % 100}:".PadRight(i % 200, 'x');
            }
        }

        void Read()
        {
            for (int i = 0; !writers.IsCompleted; i = (i + 1) % 100)
                Assert.True(table[i] == i && texts[i].TrimEnd('x') == $"{i}:");
        }

        static Task Start(Action work) => Task.Factory.StartNew(work, TaskCreationOptions.LongRunning);
    }

    [Fact]
    public async Task Objects_and_byte_arrays_are_compared_by_their_contents()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using var table = await RumDictionary<byte[], List<string>>.CreateAsync(client);
        table[[1, 2]] = ["a"];
        Assert.False(table.TryUpdate([1, 2], ["c"], ["b"]));
        Assert.True(table.TryUpdate([1, 2], ["b"], ["a"]));
        table.AddOrUpdate([1, 2], [], static (_, list) =>
        {
            list.Add("c");
            return list;
        });
        Assert.True(table.TryRemove([1, 2], out List<string>? removed));
        Assert.Equal(["b", "c"], removed);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_lookup_fetches_one_page_and_allocates_nothing()
    {
        const int entries = 400_000,
            lookups = 500;
        await using RumClient client = await silo.ConnectAsync();
        // With a fixed seed, each run puts a key on the same page.
        DictionaryHeader header = HashTable<long, long>.NewHeader(new(), 0);
        await using RumSegment segment = await client.AllocateAsync(HashTable<long, long>.BytesFor(header));
        (header with { Fields = header.Fields with { Seed = 1 } }).Write(segment);
        var table = RumDictionary<long, long>.Open(segment);
        for (long key = 0; key < entries; key++)
            table[key] = -key;
        long[] keys = [.. Enumerable.Range(0, lookups).Select(static i => i * 853L)];
        (bool, long)[] expected = [.. keys.Select(static key => key < entries ? (true, -key) : (false, 0))];
        Assert.Equal(expected, await table.GetManyAsync(keys));
        Assert.Equal(expected[5], await table.TryGetValueAsync(keys[5]));
        long fetched = client.GetStatistics().PagesFetched,
            allocated = 0;
        foreach (long key in keys)
        {
            // Which pages the cache keeps depends on timing. Without any, every lookup misses.
            segment.DropCachedPages();
            long before = GC.GetAllocatedBytesForCurrentThread();
            table.ContainsKey(key + 1);
            allocated += GC.GetAllocatedBytesForCurrentThread() - before;
        }
        Assert.Equal(0, allocated);
        Assert.InRange(client.GetStatistics().PagesFetched - fetched, lookups, lookups * 12 / 10);
    }

    [Fact]
    public async Task What_is_beyond_its_limits_is_refused_and_changes_nothing()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using var table = await RumDictionary<string, byte[]>.CreateAsync(client);
        byte[] large = new byte[5 << 20];
        new Random(1).NextBytes(large);
        table["large"] = large;
        Assert.Throws<ArgumentNullException>(() => table[null!] = []);
        Assert.Contains("at most 65536", Assert.Throws<ArgumentException>(() => table[new('k', 65537)] = []).Message);
        Assert.Equal(large, (await table.TryGetValueAsync("large")).Value);
        Assert.Equal(1, table.Count);

        var constant = EqualityComparer<int>.Create(static (a, b) => a == b, static _ => 1);
        await using var crowded = await RumDictionary<int, int>.CreateAsync(
            client,
            new RumDictionaryOptions<int> { Comparer = constant }
        );
        int added = 0;
        Assert.Throws<InvalidOperationException>(() =>
        {
            while (crowded.TryAdd(added, added))
                added++;
        });
        Assert.Equal(Enumerable.Range(0, added), crowded.Entries().Select(static entry => entry.Value).Order());
    }

    [Fact]
    public async Task Other_types_another_comparer_and_other_segments_are_refused()
    {
        await using RumClient client = await silo.ConnectAsync();
        RumAllocation named = Fresh("comparer", out string name);
        await using var table = await RumDictionary<int, long>.CreateAsync(client, By(1), 0, named);
        table[1] = 1;
        await RefusedAsync(
            "maps Int32 to Int64, not Int32 to Double",
            RumDictionary<int, double>.OpenAsync(client, name)
        );
        await RefusedAsync("a comparer of its own", RumDictionary<int, long>.OpenAsync(client, name));
        await RefusedAsync("the same in every process", RumDictionary<int, long>.OpenAsync(client, name, By(2)));
        await using (var second = await RumDictionary<int, long>.OpenAsync(client, name, By(1)))
            second[2] = second[1];
        Assert.Equal(1, table[2]);

        await using RumSegment zeros = await client.AllocateAsync(1 << 20, Fresh("zeros", out name));
        await RefusedAsync("holds no RumDictionary", RumDictionary<int, long>.OpenOrCreateAsync(client, name));
        Assert.Equal(0, zeros.Read<long>(0));

        static RumDictionaryOptions<int> By(int salt) =>
            new() { Comparer = EqualityComparer<int>.Create(static (a, b) => a == b, key => key + salt) };

        static async Task RefusedAsync<T>(string why, ValueTask<T> opening) =>
            Assert.Contains(why, (await Assert.ThrowsAsync<InvalidDataException>(opening.AsTask)).Message);
    }

    private static RumAllocation Fresh(string purpose) => Fresh(purpose, out _);

    private static RumAllocation Fresh(string purpose, out string name) =>
        RumAllocation.Named(name = $"{purpose} {Guid.NewGuid()}");

    private async Task AgreesAsync<TKey, TValue>(
        int seed,
        int steps,
        Func<Random, TKey> keyOf,
        Func<Random, TValue> valueOf
    )
        where TKey : notnull
    {
        await using RumClient client = await silo.ConnectAsync();
        var table = await RumDictionary<TKey, TValue>.CreateAsync(client, 500, Fresh("model", out string name));
        Dictionary<TKey, TValue> model = [];
        var random = new Random(seed);
        for (int step = 1; step <= steps; step++)
        {
            (TKey key, TValue value) = (keyOf(random), valueOf(random));
            switch (random.Next(5))
            {
                case 0:
                    Assert.Equal((model.Remove(key, out TValue? was), was), (table.TryRemove(key, out was), was));
                    break;
                case 1:
                    Assert.Equal(model.TryAdd(key, value), table.TryAdd(key, value));
                    break;
                case 2:
                    model[key] = table[key] = value;
                    break;
                default:
                    Assert.Equal((model.TryGetValue(key, out was), was), await table.TryGetValueAsync(key));
                    break;
            }
            if (step == steps / 5)
            {
                model.Clear();
                table.Clear();
            }
            if (random.Next(200) == 0)
                await table.FlushAsync();
            if (step % (steps / 4) != 0)
                continue;
            await table.DisposeAsync();
            table = await RumDictionary<TKey, TValue>.OpenAsync(client, name);
            Assert.Equal(model.Count, table.Count);
            Assert.True(model.ToHashSet().SetEquals(table.Entries()));
        }
        await table.DisposeAsync();
        await client.DeleteAsync(name);
    }

    private readonly record struct Order(byte Kind, decimal Price, (DateTime, float) Place);
}
