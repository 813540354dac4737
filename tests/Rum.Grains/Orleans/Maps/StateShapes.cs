using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization;
using Orleans.Concurrency;
using Orleans.Transactions;

namespace Rum.Grains.Tests.Maps;

/// <summary>
/// Generates state by nesting a value in classes, collections and wrappers. Each shape comes with a function that
/// prints all that a program could observe of it, without reflection.
/// </summary>
internal sealed class StateShapes(Random random, StateShapes.IVisitor visitor)
{
    internal interface IVisitor
    {
        void Visit<T>(T state, Func<T, string> print);
    }

    internal void Generate(int depth) =>
        Pick(
            () => Nest(Number, depth),
            () => Nest(() => $"text {Number()}", depth),
            () => Nest(() => Number() / 4m, depth, static it => $"{it:F2}"),
            () => Nest(() => BigInteger.Pow(Number(), 70), depth),
            () => Nest(() => (DayOfWeek?)Number(), depth),
            () => Nest(() => new DateTime(2026, 1, 1, 0, 0, 0, (DateTimeKind)Number()), depth, static it => $"{it:O}"),
            () => Nest(() => DateTimeOffset.UnixEpoch.ToOffset(new(Number(), 0, 0)), depth, static it => $"{it:O}"),
            () => Nest(() => new Uri($"http://a/{Number()}"), depth),
            () => Nest(() => new StringBuilder(99).Append(Number()), depth),
            () => Nest(() => GrainId.Create("type", $"{Number()}"), depth),
            () => Nest(() => new PrivateSetter<int>().With(Number()), depth, static it => $"{it.Value}"),
            () => Nest(() => new Initialized { Value = Number() }, depth, static it => $"{it.Value}"),
            () => Nest(() => new Cached { Value = Number() }, depth, static it => $"{it.Twice}")
        );

    private int Number() => random.Next(3);

    private void Pick(params Action[] choices) => choices[random.Next(choices.Length)]();

    private void Nest<T>(Func<T> make, int depth, Func<T, string>? print = null)
    {
        if (depth-- == 0)
        {
            visitor.Visit(make(), One);
            return;
        }
        Pick(
            () => Nest(() => new Plain<T> { Value = make() }, depth, it => One(it.Value)),
            () => Nest(() => new Positional<T>(make()), depth, it => One(it.Value)),
            () => Nest(() => new PrivateSetter<T>().With(make()), depth, it => One(it.Value)),
            () => Nest(() => new Conditional<T>().With(make()), depth, it => One(it.Value)),
            () => Nest(() => new StrongBox<T>(make()), depth, it => One(it.Value)),
            () => Nest(() => new Immutable<T>(make()), depth, it => One(it.Value)),
            () => Nest(() => (make(), Number()), depth, it => One(it.Item1) + it.Item2),
            () => Nest(() => Tuple.Create(make()), depth, it => One(it.Item1)),
            () => Nest(() => KeyValuePair.Create(1, make()), depth, it => it.Key + One(it.Value)),
            () => Nest(Some, depth, All),
            () => Nest(() => Some().ToList(), depth, All),
            () => Nest(() => new Queue<T>(Some()), depth, All),
            () => Nest(() => new Stack<T>(Some()), depth, All),
            () => Nest(() => new LinkedList<T>(Some()), depth, All),
            () => Nest(() => Some().ToImmutableList(), depth, All),
            () => Nest(() => (IReadOnlyList<T>)Some().AsReadOnly(), depth, All),
            () => Nest(() => new ReadOnlyMemory<T>([make(), .. Some()])[1..], depth, it => All(it.ToArray())),
            () => Nest(() => Some().ToHashSet(), depth, Sorted),
            () => Nest(() => new ConcurrentBag<T>(Some()), depth, Sorted),
            () => Nest(Table, depth, Pairs),
            () => Nest(() => new ReadOnlyDictionary<string, T>(Table()), depth, Pairs),
            () => Nest(() => new ConcurrentDictionary<string, T>(Table()), depth, Pairs),
            () => Nest(() => Table().ToImmutableSortedDictionary(), depth, Pairs),
            () => Nest(Waiting, depth, it => Sorted(it.UnorderedItems.Select(static item => item.Element))),
            () =>
                Nest(Committed, depth, it =>
                    All(it.PendingStates.Select(static p => p.State.Value).Append(it.CommittedState.Value))
                )
        );

        string One(T? value) => value is null ? "null" : $"({print?.Invoke(value) ?? value.ToString()})";
        string All(IEnumerable<T?> items) => string.Concat(items.Select(One));
        string Sorted(IEnumerable<T> items) => string.Concat(items.Select(One).Order(StringComparer.Ordinal));
        string Pairs(IReadOnlyDictionary<string, T> it) => $"{One(it["a"])}{One(it["b"])}{it.ContainsKey("A")}";
        T[] Some() => [.. Enumerable.Range(0, random.Next(4)).Select(_ => make())];
        PriorityQueue<T, int> Waiting() => new(Some().Select(static (item, i) => (item, i)));
        Dictionary<string, T> Table() =>
            new(Number() == 0 ? StringComparer.OrdinalIgnoreCase : null) { ["b"] = make(), ["a"] = make() };
        TransactionalStateRecord<Plain<T>> Committed() =>
            new()
            {
                CommittedState = { Value = make() },
                PendingStates =
                {
                    new()
                    {
                        TimeStamp = DateTime.UnixEpoch,
                        State = new() { Value = make() },
                    },
                },
                Metadata = { CommitRecords = { [Guid.AllBitsSet] = new() { WriteParticipants = [] } } },
            };
    }

    private sealed record Positional<T>(T Value);

    private sealed class Plain<T>
    {
        public T? Value { get; set; }
    }

    private sealed class PrivateSetter<T>
    {
        public T? Value { get; private set; }

        public PrivateSetter<T> With(T value)
        {
            Value = value;
            return this;
        }
    }

    private sealed class Conditional<T>
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public T? Value { get; private set; }

        public Conditional<T> With(T value)
        {
            Value = value;
            return this;
        }
    }

    private sealed class Initialized
    {
        public int Value { get; set; } = 1;
    }

    private sealed class Cached
    {
        private readonly Lock _lock = new();
        private readonly Random _jitter = new();
        private readonly Lazy<int> _twice;

        public Cached() => _twice = new(() => 2 * Value);

        public int Value { get; set; }

        public int Twice
        {
            get
            {
                lock (_lock)
                    return _twice.Value + _jitter.Next(1);
            }
        }
    }
}
