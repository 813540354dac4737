using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>A handshake that a peer has begun with an authentic initiation. One thread at a time.</summary>
internal sealed class IncomingHandshake(Noise noise, long bornNs) : IDisposable
{
    private int _responses;
    private long _quietUntilNs = long.MinValue;

    public required InitiationId Id { get; init; }

    public required PeerAddress Peer { get; init; }

    public required KeyOwner Owner { get; init; }

    public required ulong Root { get; init; }

    public required TenantEntry? Tenant { get; init; }

    /// <summary>The initiator's number for the key.</summary>
    public required uint Theirs { get; init; }

    /// <summary>Where this side's number for the key must lie; null for anywhere.</summary>
    public IKeyNumberRange? Numbers { get; init; }

    public required KeyFeatures Features { get; init; }

    public byte[] Response { get; } = new byte[HandshakeFrames.ResponseBytes];

    /// <summary>After <see cref="Agree"/>; null where the initiator's point was of small order.</summary>
    public FrameKey? Key { get; private set; }

    /// <summary>The expensive part, two X25519 multiplications: makes response and key.</summary>
    public void Agree(HandshakeRandom random)
    {
        Span<byte> ephemeral = stackalloc byte[Noise.KeySize];
        random.Fill(ephemeral);
        uint number = random.NextKeyNumber(Numbers);
        if (noise.WriteSecond(ephemeral, BitConverter.GetBytes(number), Response))
            Key = Memory.CacheLines.Apart(() =>
                new FrameKey(noise, number, Theirs, initiated: false, Owner, bornNs)
                {
                    Root = Root,
                    Tenant = Tenant,
                    UsesPieces = Features.HasFlag(KeyFeatures.Pieces),
                }
            );
        ephemeral.Clear();
        noise.Dispose();
    }

    /// <summary>Whether the response may go now: at most twice as often as an honest initiator asks.</summary>
    public bool TryRespond(long nowNs)
    {
        if (nowNs < _quietUntilNs)
            return false;
        _quietUntilNs = nowNs + (HandshakeInitiator.BackOffNs(_responses++) / 2);
        return true;
    }

    /// <summary>For a handshake whose key nobody has taken over.</summary>
    public void Dispose()
    {
        noise.Dispose();
        Key?.Dispose();
    }
}
