using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

public sealed class NumberedTableTests
{
    /// <summary>
    /// Beside a dictionary, whatever is added and removed; more is removed in some rounds and more added in others, so
    /// that gaps come and are closed.
    /// </summary>
    [Fact]
    public void It_has_what_a_dictionary_has_in_the_order_of_the_numbers()
    {
        var random = new Random(7);
        var table = new NumberedTable<string>();
        var model = new SortedDictionary<ulong, string>();
        ulong next = 0;
        for (int i = 0; i < 20_000; i++)
        {
            if (random.Next(100) < (i / 2000 % 2 == 0 ? 70 : 25))
            {
                next += (ulong)random.Next(1, 4);
                table.Add(next, $"{next}");
                model.Add(next, $"{next}");
            }
            else
            {
                // Also what was never there, and what is gone.
                ulong number = (ulong)random.NextInt64((long)next + 2);
                bool there = model.Remove(number, out string? expected);
                Assert.Equal((there, expected), (table.Remove(number, out string? removed), removed));
            }
            Assert.Equal(model.Count, table.Count);
            ulong asked = (ulong)random.NextInt64((long)next + 2);
            Assert.Equal(model.GetValueOrDefault(asked), table.GetValueOrDefault(asked));
            if (i % 500 == 0)
                Assert.Equal(
                    model.Where(it => it.Key > asked).Select(static it => (it.Key, it.Value)),
                    table.After(asked)
                );
        }
        Assert.Equal(model.Keys, table.Keys);
        Assert.Equal(model.Values, table.Values);
    }

    [Fact]
    public void A_number_that_does_not_rise_is_refused()
    {
        var table = new NumberedTable<string>();
        Assert.True(table.TryAdd(5, "five"));
        Assert.False(table.TryAdd(5, "again"));
        Assert.False(table.TryAdd(4, "four"));
        Assert.Equal(["five"], table.Values);
    }
}
