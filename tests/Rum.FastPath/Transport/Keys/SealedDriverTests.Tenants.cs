using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.Tests.Simulated;

namespace Rum.Transport.Tests.Keys;

/// <content>The tenant directory, key generations and refusals.</content>
public sealed unsafe partial class SealedDriverTests
{
    [Fact]
    public void A_new_tenant_waits_for_its_number_and_is_not_refused()
    {
        var arrived = new List<string>();
        var policy = new SealPolicy(TestKeys.Root, SealRule.Require) { TenantArrived = arrived.Add };
        var own = new SealPolicy(TestKeys.Tenant, SealRule.Require);
        (SealedDriver silo, SealedDriver program) = (Silo(policy), Program(own));
        foreach (TenantDirectory directory in new[] { TenantDirectory.Unknown, new([]) })
        {
            policy.Tenants = directory;
            Assert.Empty(Exchange(program, silo));
        }
        Assert.Equal(["web"], arrived);
        Assert.False(own.IsRefused);

        policy.Tenants = WebAt(generation: 0);
        Assert.NotEmpty(Exchange(program, silo));
        Send(program, FrameType.Read, 1, static header => header->Segment = KeyOwner.OfTenant("web"u8).Mark(1));
        Send(program, FrameType.Read, 2, static header => header->Segment = new KeyOwner(7).Mark(1));
        Assert.Equal([2u], Received(program, silo));
    }

    [Fact]
    public void A_revocation_holds_from_the_next_packet_on_and_a_reloaded_key_is_used_at_once()
    {
        var policy = new SealPolicy(TestKeys.Root, SealRule.Require) { Tenants = WebAt(generation: 0) };
        var own = new SealPolicy(TestKeys.Tenant, SealRule.Require);
        (SealedDriver silo, SealedDriver program) = (Silo(policy), Program(own));
        Assert.NotEmpty(Exchange(program, silo));

        policy.Tenants = WebAt(generation: 1);
        Assert.Empty(Exchange(program, silo));
        Assert.True(own.IsRefused);

        own.Keys = TestKeys.Read(TestKeys.Root.OfTenantNamed("web", 1));
        Exchange(program, silo);
        Assert.NotEmpty(Exchange(program, silo));
        Assert.False(own.IsRefused);
    }

    [Fact]
    public void A_forged_refusal_is_ignored()
    {
        var own = new SealPolicy(TestKeys.Tenant, SealRule.Require);
        SealedDriver program = Program(own);
        Send(program, FrameType.Read, 1);
        int address = ((SimulatedDriver)program.Inner).Number;
        Send(_place, FrameType.KeysAnswer, 0, static header => header->Token = 12345, to: address);
        Assert.Equal([1u], Received(program, _silo));
        Assert.False(own.IsRefused);
    }

    [Fact]
    public void A_silo_lists_who_uses_an_old_root_key()
    {
        string old = "root " + new string('1', 64),
            young = "root " + new string('2', 64);
        var policy = new SealPolicy(TestKeys.Read($"{old}\n{young}"), SealRule.Require);
        SealedDriver silo = Silo(policy),
            behind = Program(TestKeys.Read(TestKeys.Read(old).OfTenantNamed("web"))),
            current = Program(TestKeys.Read(TestKeys.Read(young).OfTenantNamed("shop")));
        foreach (SealedDriver program in new[] { behind, current, behind, current })
            Assert.NotEmpty(Exchange(program, silo));
        Assert.Equal(["tenant web"], policy.OldKeyUsers.List(9));
    }

    private static TenantDirectory WebAt(uint generation) =>
        new([new("web", new KeyOwner(7), generation, Quota.Unlimited)]);

    // A second later, so that a handshake that got no answer is repeated.
    private List<uint> Exchange(SealedDriver program, SealedDriver silo)
    {
        _network.AdvanceTo(_network.NowNs + Second);
        Send(program, FrameType.Read, 9);
        return Received(program, silo);
    }

    private SealedDriver Silo(SealPolicy policy) =>
        new(
            _place,
            policy.Keys,
            new()
            {
                Answers = true,
                AnswersAside = false,
                Policy = policy,
                ClockNs = () => _network.NowNs,
            }
        );

    private SealedDriver Program(SealPolicy policy) =>
        new(_network.CreateEndpoint(), policy.Keys, new() { Policy = policy, ClockNs = () => _network.NowNs });
}
