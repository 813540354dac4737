using System.Diagnostics;
using Rum.Collections;

namespace Rum.Client.Tests;

/// <summary>RumDictionary with types that change, or whose serialized form varies.</summary>
public sealed class DictionaryTypeTests(Silo silo)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Values_whose_bytes_vary_are_updated_atomically(bool salted)
    {
        await using RumClient client = await silo.ConnectAsync();
        RumDictionaryOptions<int> options = new() { Serializer = salted ? new SaltedSerializer() : null };
        await using var visits = await RumDictionary<int, Visit>.CreateAsync(client, options);
        Parallel.For(0, 200, _ => visits.AddOrUpdate(1, new Visit { Pages = 1 }, static (_, visit) =>
            {
                visit.Pages++;
                return visit;
            }));
        Assert.False(visits.TryUpdate(1, new(), new() { Pages = 199 }));
        Assert.True(visits.TryUpdate(1, new(), new() { Pages = 200 }));
        Assert.True(visits.TryRemove(new(1, visits[1])));
    }

    [Fact]
    public async Task Keys_are_found_by_their_state_or_are_refused()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using var visits = await RumDictionary<Visit, int>.CreateAsync(client);
        visits[new() { Tags = ["a", "b"], Path = [1, 2] }] = 1;
        visits[new() { Tags = ["b", "a"], Path = [1, 2] }]++;
        visits.Add(new() { Tags = ["a", "b"], Path = [2, 1] }, 5);
        Assert.Equal([2, 5], visits.Values.Order());

        RumDictionaryOptions<Visit> options = new() { Serializer = new SaltedSerializer() };
        await using var salted = await RumDictionary<Visit, int>.CreateAsync(client, options);
        Assert.Contains("Comparer", Assert.Throws<ArgumentException>(() => salted[new()] = 1).Message);
        Assert.Empty(salted);
    }

    [Fact]
    public async Task A_struct_with_other_fields_is_refused()
    {
        await using RumClient client = await silo.ConnectAsync();
        string name = $"layout-{Guid.NewGuid():N}";
        await using (var stock = await RumDictionary<Item, Item>.OpenOrCreateAsync(client, name))
            stock[new(1, 2, 3)] = new(4, 5, 6);
        await OpenAsync<SameItem, SameItem>(renamed: false);
        await OpenAsync<Item, SwappedNames>(renamed: true);
        await Assert.ThrowsAsync<InvalidDataException>(() => OpenAsync<Item, SwappedNames>(renamed: false));
        await Assert.ThrowsAsync<InvalidDataException>(() => OpenAsync<Item, SwappedTypes>(renamed: true));
        await Assert.ThrowsAsync<InvalidDataException>(() => OpenAsync<SwappedTypes, Item>(renamed: true));
        Assert.NotEqual(StructLayoutId.Of<(int, Item?)>(), StructLayoutId.Of<(int, SwappedTypes?)>());

        async Task OpenAsync<TKey, TValue>(bool renamed)
        {
            RumDictionaryOptions<TKey> options = new() { AllowRenamedTypes = renamed };
            await using var stock = await RumDictionary<TKey, TValue>.OpenAsync(client, name, options);
            Assert.Single(stock);
        }
    }

    [Fact]
    public void The_hashed_forms_do_not_change()
    {
        Assert.Equal(
            """{4:Path=[2,1],4:Tags=["a","b"],5:Pages=0}"""u8,
            RumJsonSerializer.Default.StateOf(new Visit { Tags = ["b", "a"], Path = [2, 1] })
        );
        Assert.Equal(new StructLayoutId(192750518, 1682659242), StructLayoutId.Of<(int, Item?)>());
    }

    [Fact]
    public async Task It_is_a_read_only_dictionary()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using var table = await RumDictionary<int, string>.CreateAsync(client);
        (table[1], table[2]) = ("a", "b");
        Assert.Equal(new Dictionary<int, string> { [1] = "a", [2] = "b" }, table.ToDictionary());
        Assert.Equal((3, "none"), (table.Keys.Sum(), table.GetValueOrDefault(3, "none")));
        Assert.Equal(2, ((IReadOnlyDictionary<int, string>)table).Count);
    }

    private readonly record struct Item(long Count, long Reserved, double Price);

    private readonly record struct SameItem(long Count, long Reserved, double Price);

    private readonly record struct SwappedNames(long Reserved, long Count, double Price);

    private readonly record struct SwappedTypes(double Price, long Count, long Reserved);

    private sealed class Visit
    {
        public int Pages { get; set; }

        public HashSet<string> Tags { get; set; } = [];

        public int[] Path { get; set; } = [];

        public long Age => Stopwatch.GetTimestamp() - Pages;
    }

    private sealed class SaltedSerializer : IRumSerializer
    {
        public byte[] Serialize<T>(T value) =>
            [.. Guid.NewGuid().ToByteArray(), .. RumJsonSerializer.Default.Serialize(value)];

        public T Deserialize<T>(ReadOnlySpan<byte> bytes) => RumJsonSerializer.Default.Deserialize<T>(bytes[16..]);
    }
}
