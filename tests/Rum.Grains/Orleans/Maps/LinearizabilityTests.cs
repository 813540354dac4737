using static Rum.Grains.Tests.Maps.Operation;

namespace Rum.Grains.Tests.Maps;

/// <summary>The checker itself, on histories whose verdict is known.</summary>
public sealed class LinearizabilityTests
{
    [Fact]
    public void Overlapping_calls_take_effect_in_any_order()
    {
        Assert.True(Holds(Set(1, 10, 1), Set(2, 9, 2), Get(3, 4, 2), Get(5, 6, 1), Get(11, 12, 1)));
        Assert.False(Holds(Set(1, 10, 1), Set(2, 9, 2), Get(3, 4, 2), Get(5, 6, 1), Get(11, 12, 2)));
    }

    [Fact]
    public void A_stale_read_and_a_lost_write_are_found()
    {
        Assert.False(Holds(Set(1, 2, 1), Set(3, 4, 2), Get(5, 6, 1)));
        Assert.False(Holds(Set(1, 2, 1), Get(3, 4, 0)));
        Assert.False(Holds(Set(1, 2, 1), Remove(3, 4, existed: false)));
    }

    [Fact]
    public void Only_one_of_two_swaps_succeeds()
    {
        Assert.True(Holds(Swap(1, 4, 0, 1, swapped: false), Swap(2, 3, 0, 2, swapped: true)));
        Assert.False(Holds(Swap(1, 4, 0, 1, swapped: true), Swap(2, 3, 0, 2, swapped: true)));
    }

    [Fact]
    public void A_write_with_an_unknown_outcome_happens_late_or_never_but_not_twice()
    {
        Assert.True(Holds(Set(1, Never, 1), Get(2, 3, 0)));
        Assert.True(Holds(Set(1, Never, 1), Set(2, 3, 2), Get(4, 5, 1)));
        Assert.False(Holds(Set(1, Never, 1), Get(2, 3, 1), Set(4, 5, 2), Get(6, 7, 1)));
    }

    private static bool Holds(params Operation[] history) => Linearizability.FindViolation(history) is null;
}
