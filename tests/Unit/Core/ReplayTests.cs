using Rum.Core.Council;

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

    [Fact]
    public void The_indexes_that_are_rebuilt_from_a_checkpoint_change_no_result()
    {
        var newest = new RaiseLevel(FeatureLevel.Supported);
        Assert.Equal(RandomLog.Digest(newest, Verified), RandomLog.Digest(newest, Reread));
    }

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
