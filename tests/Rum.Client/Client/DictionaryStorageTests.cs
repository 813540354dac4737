using System.IO.Compression;
using Rum.Collections;

namespace Rum.Client.Tests;

/// <summary>What other processes and later releases find of a RumDictionary.</summary>
public sealed class DictionaryStorageTests(Silo silo)
{
    private readonly string _name = $"dictionary {Guid.NewGuid()}";

    [Fact]
    [Trait("kind", "long")]
    public async Task Readers_and_the_successor_of_a_killed_writer_find_it_as_of_a_flush()
    {
        for (int kill = 1, round = 0; kill <= Soak.Or(2, 30); kill++)
        {
            using Child writer = Start("write-ledger", _name);
            await writer.SaysAsync("flushed ");
            await PassesAsync("check-ledger", _name, $"{round += 8}");
            await writer.KillAsync();
            round = Last(writer, "flushed");
            using Child check = await PassesAsync("check-ledger", _name, "1");
            Assert.InRange(Last(check, "consistent as of"), round, Last(writer, "flushing"));
            await Eventually.Async(IsReleased, "the killed writer's session ends");
        }

        static int Last(Child child, string word) =>
            int.Parse(child.Said.Split('\n').Last(line => line.StartsWith(word))[word.Length..].TrimEnd('.'));
    }

    [Fact]
    public async Task A_reader_with_two_handles_follows_the_growth()
    {
        (await PassesAsync("write-ledger", _name, "once")).Dispose();
        await Eventually.Async(IsReleased, "the writer's session ends");
        using Child reader = Start("check-ledger", _name, "3");
        await reader.SaysAsync("consistent as of 1.");
        using Child writer = Start("write-ledger", _name);
        Assert.True(await reader.ExitAsync() == 0, reader.Said);
    }

    [Fact]
    public async Task A_program_that_exits_without_a_flush_keeps_its_changes()
    {
        (await PassesAsync("write-ledger", _name, "once")).Dispose();
        (await PassesAsync("check-ledger", _name, "1")).Dispose();
    }

    [Fact]
    public async Task A_dictionary_whose_creator_was_killed_before_it_wrote_anything_opens_empty()
    {
        await using RumClient client = await silo.ConnectAsync();
        long bytes = HashTable<int, int>.BytesFor(HashTable<int, int>.NewHeader(new(), 0));
        await (await client.AllocateAsync(bytes, RumAllocation.Named(_name))).DisposeAsync();
        await using var table = await RumDictionary<int, int>.OpenOrCreateAsync(client, _name);
        Assert.True(table.TryAdd(1, 2));
    }

    [Theory]
    [InlineData("fe1bac8")]
    [InlineData("5ae6d45e")]
    public async Task A_released_dictionary_compares_bytes_until_it_is_migrated(string release)
    {
        await using RumClient client = await silo.ConnectAsync();
        var stored = new MemoryStream();
        using (FileStream file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, release, "dictionary.gz")))
            new GZipStream(file, CompressionMode.Decompress).CopyTo(stored);
        await using (RumSegment segment = await client.AllocateAsync(stored.Length, RumAllocation.Named(_name)))
            await segment.WriteAsync(0, stored.ToArray());

        (decimal first, decimal second) = Assert.Single(await RumDictionary<decimal, int>.MigrateAsync(client, _name));
        Assert.Equal((1m, 1m, 1), (first, second, first.Scale + second.Scale));
        await using (var table = await RumDictionary<decimal, int>.OpenAsync(client, _name))
        {
            Assert.Equal((true, 1001, -1), (table.NeedsMigration, table.Count, table[1.0m]));
            Assert.False(table.ContainsKey(2.0m));
            Assert.True(table.Remove(1.0m));
            await using var twin = await RumDictionary<decimal, int>.OpenAsync(client, _name);
            for (int i = 1500; i < 6000; i++)
                Assert.True(i % 3 == 0 || (i % 2 == 0 ? table : twin).TryAdd(i, i * 7));
            await Assert.ThrowsAsync<SegmentBusyException>(async () =>
                await RumDictionary<decimal, int>.MigrateAsync(client, _name)
            );
            await HasAllAsync(table);
        }
        Assert.Empty(await RumDictionary<decimal, int>.MigrateAsync(client, _name));
        await using (var table = await RumDictionary<decimal, int>.OpenAsync(client, _name))
        {
            Assert.Equal((false, 14), (table.NeedsMigration, table[2.0m]));
            for (int i = 0; i < 6000; i += 100)
                table.TryUpdate(i, i * 7, i * 7);
            await HasAllAsync(table);
        }

        static async Task HasAllAsync(RumDictionary<decimal, int> table)
        {
            decimal[] keys =
            [
                .. Enumerable.Range(0, 6000).Where(static i => i % 3 != 0).Select(static i => (decimal)i),
            ];
            Assert.Equal(keys, table.Entries().Select(static entry => entry.Key).Order());
            Assert.Equal(keys.Select(static key => (true, (int)key * 7)), await table.GetManyAsync(keys));
        }
    }

    private async Task<bool> IsReleased()
    {
        await using RumClient client = await silo.ConnectAsync();
        try
        {
            await (await client.OpenAsync(_name)).DisposeAsync();
            return true;
        }
        catch (SegmentBusyException)
        {
            return false;
        }
    }

    private async Task<Child> PassesAsync(params string[] arguments)
    {
        Child child = Start(arguments);
        Assert.True(await child.ExitAsync() == 0, child.Said);
        return child;
    }

    private Child Start(params string[] arguments) =>
        new(new Dictionary<string, string> { ["RUM_MACHINES"] = silo.Machines, ["RUM_CACHE"] = "1M" }, arguments);
}
