using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>Voters must reach the same state, whatever their release and whenever they read a checkpoint.</summary>
public sealed class ReplayTests
{
    // The digests come from RandomLog, compiled against Rum.Core.dll of release a914b0a0.
    [Theory]
    [InlineData(FeatureLevel.Released, "B66C3D41E82A0C5D")]
    [InlineData(FeatureLevel.V03, "A035A3719E848366")]
    public void A_log_gives_the_states_that_the_release_computed(int level, string digest) =>
        Assert.Equal(digest, RandomLog.Digest(new RaiseLevel(level), Verified));

    // The digest comes from Rum.Core of release f305667e.
    [Fact]
    public void Offers_and_expiries_at_level_3_give_the_states_that_the_release_computed() =>
        Assert.Equal("4FB9BF1B807206AA", RandomLog.Digest(new RaiseLevel(FeatureLevel.V04), Verified, OfferOrExpiry));

    [Fact]
    public void The_indexes_that_are_rebuilt_from_a_checkpoint_change_no_result()
    {
        var newest = new RaiseLevel(FeatureLevel.Supported);
        Assert.Equal(RandomLog.Digest(newest, Verified), RandomLog.Digest(newest, Reread));
        Assert.Equal(
            RandomLog.Digest(newest, Verified, OfferOrExpiry),
            RandomLog.Digest(newest, Reread, OfferOrExpiry)
        );
    }

    private static Command? OfferOrExpiry(Member silo, Random random) =>
        random.Next(500) switch
        {
            < 40 => new LimitSilo(silo.Id, random.Next(2) * silo.Capacity),
            < 60 => new OfferMemory(new(silo.Id, silo.Incarnation), random.Next(2) * silo.Capacity, false),
            60 => new Expire(new SessionId(1), 0),
            _ => null,
        };

    private static CouncilMachine Verified(CouncilMachine machine)
    {
        machine.Verify();
        return machine;
    }

    private static CouncilMachine Reread(CouncilMachine machine)
    {
        if (machine.Decree % 7 != 0)
            return machine;
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(machine), out CouncilMachine? read));
        return Verified(read);
    }
}
