using Rum.FastPath.Drivers;

namespace Rum.FastPath.Keys;

/// <summary>A peer with which a sealed driver has completed a handshake.</summary>
internal sealed class SealedPeer(PeerAddress address)
{
    public PeerAddress Address => address;

    /// <summary>Seals what is sent there; null once it has expired.</summary>
    public FrameKey? Key { get; set; }

    /// <summary>The key that it has shown on a private connection; the proof outlasts it.</summary>
    public FrameKey? Proof { get; set; }

    /// <summary>Whether it has sent plain frames since that proof: it gets plain ones, too.</summary>
    public bool IsPlain { get; set; }

    /// <summary>When the last sealed frame came from there.</summary>
    public long ReceivedNs { get; set; }
}
