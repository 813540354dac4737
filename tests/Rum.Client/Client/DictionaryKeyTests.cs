using Rum.Collections;

namespace Rum.Client.Tests;

/// <summary>RumDictionary with key types that change, or that have an equality of their own.</summary>
public sealed class DictionaryKeyTests(Silo silo)
{
    private readonly string _name = $"keys-{Guid.NewGuid():N}";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_changed_key_type_finds_its_keys_or_is_refused(bool isReleased)
    {
        await using RumClient client = await silo.ConnectAsync();
        await StoreAsync(client, isReleased, Enumerable.Range(0, 100).Select(static i => new Account($"a{i}", i)));
        await using (var reordered = await OpenAsync<Reordered>(client))
            Assert.True(reordered.ContainsKey(new(7, "a7")));
        await RefusesAsync<WithRegion>(client);
        await RefusesAsync<WithoutBranch>(client);
        await RefusesAsync<Retyped>(client);

        await using var old = await OpenAsync<WithRegion>(client, allowsChange: true);
        Assert.Equal(100, old.Keys.Distinct().Count());
        Assert.Throws<InvalidDataException>(() => old.ContainsKey(new("a7", 7, null)));
        Assert.Throws<InvalidDataException>(() => old[new("a7", 7, null)] = 1);
    }

    [Fact]
    public async Task A_change_that_affects_one_key_of_many_is_refused()
    {
        await using RumClient client = await silo.ConnectAsync();
        await StoreAsync(
            client,
            isReleased: false,
            Enumerable.Range(0, 5000).Select(static i => new Order<Account>(i, i == 7 ? new("a", 1) : null))
        );
        await RefusesAsync<Order<WithRegion>>(client);
    }

    [Fact]
    public async Task A_struct_whose_Equals_would_be_ignored_needs_a_comparer()
    {
        await using RumClient client = await silo.ConnectAsync();
        await NeedsComparerAsync<Letter>();
        await NeedsComparerAsync<(int, Letter?)>();
        await NeedsComparerAsync<(int, decimal?)>();
        var comparer = EqualityComparer<Letter>.Create(static (a, b) => a.Equals(b), static it => it.GetHashCode());
        await using var letters = await RumDictionary<Letter, int>.CreateAsync(
            client,
            new RumDictionaryOptions<Letter> { Comparer = comparer }
        );
        letters[new('a')] = 1;
        Assert.Equal(1, letters[new('A')]);

        Task NeedsComparerAsync<TKey>() =>
            Assert.ThrowsAsync<NotSupportedException>(async () => await RumDictionary<TKey, int>.CreateAsync(client));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_released_dictionary_opens_with_such_a_struct(bool isReleased)
    {
        await using RumClient client = await silo.ConnectAsync();
        await StoreAsync<PlainLetter>(client, isReleased, [new('a'), new('A')]);
        if (!isReleased)
        {
            await Assert.ThrowsAsync<NotSupportedException>(() => OpenAsync<Letter>(client));
            return;
        }
        await using var letters = await OpenAsync<Letter>(client);
        Assert.Equal(2, letters.Keys.Count(letters.ContainsKey));
    }

    [Fact]
    public async Task A_released_dictionary_is_refused_for_one_key_in_thousands_and_then_gets_its_shape()
    {
        await using RumClient client = await silo.ConnectAsync();
        IEnumerable<Order<Account>> orders = Enumerable
            .Range(0, 20_000)
            .Select(static it => new Order<Account>(it, null));
        await StoreAsync(client, isReleased: true, orders.Append(new(-1, new("ann", 1))));
        await RefusesAsync<Order<WithRegion>>(client);
        await (await OpenAsync<Order<Account>>(client)).DisposeAsync();
        await using RumSegment segment = await client.OpenAsync(_name);
        Assert.NotEqual(KeyShape.Unrecorded, DictionaryHeader.Read(segment).KeyShape);
    }

    private async Task StoreAsync<TKey>(RumClient client, bool isReleased, IEnumerable<TKey> keys)
    {
        await using (var table = await RumDictionary<TKey, int>.OpenOrCreateAsync(client, _name))
        {
            foreach (TKey key in keys)
                table[key] = 1;
        }
        if (!isReleased)
            return;
        await using RumSegment segment = await client.OpenAsync(_name);
        (DictionaryHeader.Read(segment) with { KeyShape = KeyShape.Unrecorded }).Write(segment);
    }

    private async Task<RumDictionary<TKey, int>> OpenAsync<TKey>(RumClient client, bool allowsChange = false) =>
        await RumDictionary<TKey, int>.OpenAsync(
            client,
            _name,
            new RumDictionaryOptions<TKey> { AllowRenamedTypes = true, AllowChangedKeys = allowsChange }
        );

    private async Task RefusesAsync<TKey>(RumClient client) =>
        Assert.Contains(
            "would not find",
            (await Assert.ThrowsAsync<InvalidDataException>(() => OpenAsync<TKey>(client))).Message
        );

    private sealed record Account(string Name, int Branch);

    private sealed record Reordered(int Branch, string Name)
    {
        public int Length => Name.Length;
    }

    private sealed record WithRegion(string Name, int Branch, string? Region);

    private sealed record WithoutBranch(string Name);

    private sealed record Retyped(string Name, string Branch);

    private sealed record Order<T>(int Number, T? Payer)
        where T : class;

    private readonly record struct PlainLetter(char Value);

    private readonly record struct Letter(char Value)
    {
        public bool Equals(Letter other) => GetHashCode() == other.GetHashCode();

        public override int GetHashCode() => char.ToUpperInvariant(Value);
    }
}
