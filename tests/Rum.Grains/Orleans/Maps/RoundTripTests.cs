using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Newtonsoft.Json.Linq;
using Orleans.Storage;
using Rum.Core.Serialization;

namespace Rum.Grains.Tests.Maps;

/// <summary>The check by which grain storage refuses state.</summary>
public sealed class RoundTripTests
{
    [Fact]
    public void Generated_state_is_refused_exactly_if_it_comes_back_changed()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(static silo => silo.UseLocalhostClustering());
        using IHost host = builder.Build();
        var judge = new Judge(host.Services.GetRequiredService<IGrainStorageSerializer>());
        int seeds = Soak.Or(1000, 20_000);
        for (judge.Seed = 0; judge.Seed < seeds; judge.Seed++)
            new StateShapes(new Random(judge.Seed), judge).Generate(1 + judge.Seed % 3);
        TestContext.Current.TestOutputHelper?.WriteLine($"{judge.Kept} were kept, and {judge.Lost} changed");
        Assert.True(judge.Wrong is [], $"{judge.Wrong.Count} wrong:\n{string.Join('\n', judge.Wrong.Take(12))}");
        Assert.True(Math.Min(judge.Kept, judge.Lost) > seeds / 10, "one outcome hardly occurred");
    }

    [Fact]
    public void State_that_equality_and_enumeration_hide_is_compared()
    {
        Differs(static n => new Dictionary<Entity, int> { [new(n)] = 1 });
        Differs(static n => new JObject { ["a"] = n });
        Differs(static n => new int[n, 2 / n]);
        Differs(static n => new Random(n));
        Differs(static n => new MemoryStream([(byte)n]));
        Differs(static n => new System.Collections.DictionaryEntry(1, new List<int> { n }));
        Differs(static n => DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(n)));
        Differs(static n => DateTime.SpecifyKind(DateTime.UnixEpoch, (DateTimeKind)n));
        Differs(static n => new HashSet<string>(StringComparer.FromComparison((StringComparison)n + 1)));

        static void Differs(Func<int, object> make)
        {
            Assert.Null(RoundTrip.FindLoss(make(1), make(1)));
            Assert.NotNull(RoundTrip.FindLoss(make(1), make(2)));
        }
    }

    [Fact]
    public void Orleans_is_recognized_as_a_library() => Assert.Empty(TypeShape.Of(typeof(GrainId)).Fields);

    private sealed record Entity(int Detail)
    {
        public bool Equals(Entity? other) => other is not null;

        public override int GetHashCode() => 0;
    }

    private sealed class Judge(IGrainStorageSerializer serializer) : StateShapes.IVisitor
    {
        public int Seed { get; set; }

        public int Kept { get; private set; }

        public int Lost { get; private set; }

        public List<string> Wrong { get; } = [];

        public void Visit<T>(T state, Func<T, string> print)
        {
            T copy = default!;
            // Storage refuses these without comparing.
            if (Record.Exception(() => copy = serializer.Deserialize<T>(serializer.Serialize(state))!) is not null)
                return;
            string? loss = RoundTrip.FindLoss(state, copy);
            bool isKept = print(state) == print(copy);
            _ = isKept ? Kept++ : Lost++;
            if (isKept != loss is null)
                Wrong.Add($"seed {Seed}, {typeof(T)}: {print(state)} became {print(copy)}; the loss found: {loss}");
        }
    }
}
