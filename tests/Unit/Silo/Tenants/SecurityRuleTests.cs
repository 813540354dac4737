using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// What becomes of who has no key is decreed for all silos, and told to each with its next heartbeat.
/// </summary>
public sealed class SecurityRuleTests
{
    private readonly CouncilBench _council = new();

    [Fact]
    public void A_decree_reaches_every_silo_and_outlives_the_leader()
    {
        SiloId silo = _council.Join("a", CouncilBench.Extent);
        byte[] before = CouncilSnapshot.Encode(_council.Machine);
        ulong view = _council.Machine.ViewDecree;
        Assert.Equal(SecurityRule.AsStarted, Told());
        _council.Say(new Secure(SecurityRule.Require));
        Assert.Equal(SecurityRule.Require, Told());
        Assert.True(_council.Machine.ViewDecree > view, "nobody would ask");

        byte[] state = CouncilSnapshot.Encode(_council.Machine);
        Assert.Equal((4, 12), (before[4], state[4]));
        Assert.True(CouncilSnapshot.TryDecode(state, out CouncilMachine? machine));
        _council.Machine = machine;
        Assert.Equal(SecurityRule.Require, Told());
        Assert.Equal(state, CouncilSnapshot.Encode(machine));
        // As silos of before read it.
        _council.Say(new Secure(SecurityRule.AsStarted));
        Assert.Equal(4, CouncilSnapshot.Encode(machine)[4]);

        SecurityRule Told() =>
            Assert
                .IsType<SiloHeartbeatAnswer>(_council.Machine.Query(new SiloHeartbeat(silo, _council.Life(silo), 0)))
                .Security;
    }
}
