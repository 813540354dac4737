using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Rum.Client.Tests;

/// <summary>Objects in a RumDictionary come back as they were, or are refused.</summary>
public sealed partial class SerializationTests(Silo silo)
{
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Keys_whose_members_are_equal_are_one_key()
    {
        await using RumClient client = await silo.ConnectAsync();
        Quote first = new("a", 1.0m, 0.0, Noon, Noon),
            equal = new("a", 1.00m, -0.0, new(Noon.Ticks), first.Seen.ToOffset(TimeSpan.FromHours(9)));
        Assert.Equal(first, equal);
        foreach (IRumSerializer? serializer in (IRumSerializer?[])[null, new RumJsonSerializer(Json.Default.Options)])
        {
            await using var table = await RumDictionary<Quote, int>.CreateAsync(
                client,
                new RumDictionaryOptions<Quote> { Serializer = serializer }
            );
            (table[first], table[equal], table[first with { Price = 10m }]) = (1, 2, 3);
            Assert.Equal((2, 2), (table.Count, table[first]));
            Assert.Equal(1, table.Entries().Single(static it => it.Value == 2).Key.Price!.Value.Scale);
            Assert.True(table.Remove(equal));
        }
    }

    [Fact]
    public async Task Keys_whose_equality_cannot_be_stored_need_a_comparer()
    {
        await using RumClient client = await silo.ConnectAsync();
        await RefusedAsync<(int, Word)>(new(), "Word has an Equals of its own");
        await RefusedAsync<Uri>(new(), "Uri has an Equals of its own");
        await RefusedAsync<Quote>(new() { Serializer = new PublicJson() }, "Decimal has an Equals of its own");
        var ignoringCase = EqualityComparer<Word>.Create(static (a, b) => a == b, static it => it.Text.Length);
        await using var table = await RumDictionary<Word, int>.CreateAsync(
            client,
            new RumDictionaryOptions<Word> { Comparer = ignoringCase }
        );
        table[new("a")] = 1;
        Assert.Equal(1, table[new("A")]);

        async Task RefusedAsync<T>(RumDictionaryOptions<T> options, string why)
        {
            Task creating = RumDictionary<T, int>.CreateAsync(client, options).AsTask();
            Assert.Contains(why, (await Assert.ThrowsAsync<NotSupportedException>(() => creating)).Message);
        }
    }

    [Fact]
    public async Task A_key_whose_state_the_serializer_omits_is_refused_by_every_operation()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using var table = await RumDictionary<Hidden, int>.CreateAsync(
            client,
            new RumDictionaryOptions<Hidden> { Serializer = new PublicJson() }
        );
        table[new()] = 1;
        var other = new Hidden { Id = 1 };
        foreach (Action use in (Action[])[() => table[other] = 2, () => _ = table[other], () => table.Remove(other)])
            Assert.Contains("could collide", Assert.Throws<ArgumentException>(use).Message);
        Assert.Equal(1, table[new()]);
    }

    [Fact]
    public async Task Private_setters_get_only_members_and_fields_are_stored()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using var table = await RumDictionary<Hidden, Account>.CreateAsync(client);
        var account = new Account { Label = "a", Scratch = 1 };
        account.Deposit(5);
        (table[new() { Id = 1 }], table[new() { Id = 2 }]) = (account, new());
        Account read = table[new() { Id = 1 }];
        Assert.Equal((5m, "a", 1, account.Id, 0), (read.Balance, read.Label, read.Deposits, read.Id, read.Scratch));
        Assert.Equal([5m], read.History);
    }

    [Fact]
    public void A_field_may_be_named_like_a_property_or_a_field_of_the_base()
    {
        IRumSerializer json = RumJsonSerializer.Default;
        Nickname read = json.Deserialize<Nickname>(json.Serialize(new Nickname("ann")));
        Assert.Equal(("ann", 3), (read.Name, read.Length));
    }

    [Fact]
    public void Collections_and_library_types_pass_the_check()
    {
        IEnumerable<KeyValuePair<string, int>> pairs = Enumerable.Range(0, 99).ToDictionary(static i => $"{i}");
        Passes(
            new ConcurrentDictionary<string, int>(1, 1000, null)
            {
                ["a"] = 1,
                ["b"] = 2,
                ["c"] = 3,
                ["d"] = 4,
            }
        );
        Passes(pairs.ToImmutableDictionary());
        Passes(new Dictionary<string, int>(pairs, StringComparer.Ordinal));
        Passes(pairs.Select(static it => it.Key).ToImmutableHashSet());
        Passes<IReadOnlyList<int>>([1, 2]);
        Passes((new Uri("http://a/b"), new Version(1, 2), Guid.NewGuid(), DateTime.Now, double.NaN, new byte[3]));
        Passes(JsonSerializer.Deserialize<Dictionary<string, object>>("""{ "a": [1, { "b": 2 }] }"""));

        static void Passes<T>(T value) => Assert.NotEmpty(RumJsonSerializer.Default.Serialize(value));
    }

    [Fact]
    public async Task A_value_that_would_come_back_changed_is_refused()
    {
        await using RumClient client = await silo.ConnectAsync();
        await RefusedAsync<List<Account>>([new(), new Savings()], "[1].");
        await RefusedAsync<(int, object)>((1, 2), ".Item2.");
        await RefusedAsync(new Stack<int>([1, 2]), "[0].");
        await RefusedAsync(new HashSet<string>(StringComparer.OrdinalIgnoreCase), ".Comparer.");
        await RefusedAsync(new SortedSet<int>([1, 2], Comparer<int>.Create(static (a, b) => b - a)), ".Comparer.");
        await RefusedAsync(ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase, "a"), ".Comparer.");
        await RefusedAsync(new Word("\ud800"), "Word.Text.");
        var account = new Account();
        account.Deposit(1);
        await RefusedAsync(account, "Account._deposits.", new RumJsonSerializer(Json.Default.Options));

        async Task RefusedAsync<T>(T value, string member, IRumSerializer? serializer = null)
        {
            await using var table = await RumDictionary<int, T>.CreateAsync(
                client,
                new RumDictionaryOptions<int> { Serializer = serializer }
            );
            Assert.Contains(member, Assert.Throws<ArgumentException>(() => table[1] = value).Message);
            Assert.Equal(0, table.Count);
        }
    }

    [Fact]
    public async Task Another_type_opens_it_only_as_a_renamed_one()
    {
        await using RumClient client = await silo.ConnectAsync();
        string name = $"objects {Guid.NewGuid()}";
        await using var table = await RumDictionary<int, List<Account>>.OpenOrCreateAsync(client, name);
        table[1] = [new() { Label = "a" }];
        var refused = await Assert.ThrowsAsync<InvalidDataException>(async () =>
            await RumDictionary<int, List<Savings>>.OpenAsync(client, name)
        );
        Assert.Matches("List<Account>, not .*List<Savings>.*AllowRenamedTypes", refused.Message);
        var renamed = new RumDictionaryOptions<int> { AllowRenamedTypes = true };
        await using var savings = await RumDictionary<int, List<Savings>>.OpenAsync(client, name, renamed);
        Assert.Equal("a", savings[1][0].Label);
        await Assert.ThrowsAsync<InvalidDataException>(async () =>
            await RumDictionary<int, string>.OpenAsync(client, name, renamed)
        );
    }

    private sealed record Quote(string Name, decimal? Price, double Change, DateTime Day, DateTimeOffset Seen);

    private sealed record Hidden
    {
        internal int Id { get; init; }
    }

    private sealed record Word(string Text)
    {
        public bool Equals(Word? other) => string.Equals(Text, other?.Text, StringComparison.OrdinalIgnoreCase);

        public override int GetHashCode() => StringComparer.OrdinalIgnoreCase.GetHashCode(Text);
    }

    private class Account
    {
        internal string? Label;
        private int _deposits;

        public Guid Id { get; } = Guid.NewGuid();

        public decimal Balance { get; private set; }

        public List<decimal> History { get; } = [];

        public int Deposits => _deposits;

        [JsonIgnore]
        public int Scratch { get; set; }

        public void Deposit(decimal amount)
        {
            (Balance, _deposits) = (Balance + amount, _deposits + 1);
            History.Add(amount);
        }
    }

    private sealed class Savings : Account;

    private class Person(string name)
    {
        public string Name => name;
    }

    private sealed class Nickname(string name) : Person(name.ToLowerInvariant())
    {
        public int Length => name.Length;
    }

    private sealed class PublicJson : IRumSerializer
    {
        public byte[] Serialize<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value);

        public T Deserialize<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize<T>(bytes)!;
    }

    [JsonSerializable(typeof(Quote))]
    [JsonSerializable(typeof(Account))]
    private sealed partial class Json : JsonSerializerContext;
}
