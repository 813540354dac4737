using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

public sealed class InitiationVerifierTests : IDisposable
{
    private readonly InitiationVerifier _verifier = new();
    private readonly Random _random = new(1);

    public void Dispose() => _verifier.Dispose();

    [Fact]
    public void A_key_is_derived_once_for_authentic_and_forged_initiations()
    {
        for (int i = 0; i < 10; i++)
        {
            Assert.True(Accepts(TestKeys.Tenant));
            Assert.False(Accepts(TestKeys.OtherRoot, named: TestKeys.Tenant));
        }
        Assert.Equal(1, _verifier.Derivations);
    }

    [Fact]
    public void A_cached_key_is_refused_for_another_owner_generation_or_root()
    {
        Assert.True(Accepts(TestKeys.Tenant));
        Assert.False(Accepts(TestKeys.Tenant, named: Tenant(0)));
        Assert.False(Accepts(TestKeys.Tenant, named: TestKeys.Root));
        Assert.False(Accepts(TestKeys.Tenant, root: TestKeys.OtherRoot));
        Assert.False(Accepts(TestKeys.Tenant, generation: 1));
        Assert.True(Accepts(TestKeys.Read(TestKeys.Root.OfTenantNamed("web", 1)), generation: 1));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Only_authentic_initiations_evict_a_key(bool authentic, int derivations)
    {
        Assert.True(Accepts(TestKeys.Tenant));
        for (int i = 0; i < InitiationVerifier.CachedMax; i++)
            Assert.Equal(authentic, Accepts(authentic ? Tenant(i) : TestKeys.OtherRoot, named: Tenant(i)));
        long before = _verifier.Derivations;
        Assert.True(Accepts(TestKeys.Tenant));
        Assert.Equal(derivations, _verifier.Derivations - before);
    }

    private static ClusterKeys Tenant(int number) => TestKeys.Read(TestKeys.Root.OfTenantNamed($"tenant{number}"));

    private bool Accepts(ClusterKeys sender, ClusterKeys? named = null, ClusterKeys? root = null, uint generation = 0)
    {
        byte[] ephemeral = new byte[Noise.KeySize],
            message = new byte[Noise.Overhead + sizeof(uint)];
        _random.NextBytes(ephemeral);
        using Noise initiator = HandshakeFrames.Start(sender.Secret, sender.Card);
        initiator.WriteFirst(ephemeral, BitConverter.GetBytes(7u), message);
        ReadOnlySpan<byte> card = (named ?? sender).Card;
        using Noise? responder = _verifier.Verify(root ?? TestKeys.Root, card, generation, message, out uint number);
        if (responder is null)
            return false;
        Assert.Equal(7u, number);
        return true;
    }
}
