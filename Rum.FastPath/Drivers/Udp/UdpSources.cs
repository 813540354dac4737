namespace Rum.FastPath.Drivers.Udp;

/// <summary>
/// For a socket that listens on all addresses: the one to which each recent peer has sent. Replies must come from it,
/// or stateful firewalls drop them. A peer that is evicted returns with its next packet.
/// </summary>
internal sealed class UdpSources
{
    private const int SetBits = 10,
        Ways = 4;
    private const ulong Mix = 0x9E3779B97F4A7C15;

    private readonly (PeerAddress Peer, UInt128 Local)[] _entries = new (PeerAddress, UInt128)[Ways << SetBits];
    private uint _evictions;

    /// <summary>As <see cref="Linux.PacketInfo"/> has it; 0: the kernel chooses.</summary>
    public UInt128 Of(in PeerAddress peer) => Find(peer) is >= 0 and int i ? _entries[i].Local : UInt128.Zero;

    public void Set(in PeerAddress peer, UInt128 local) =>
        _entries[Find(peer) is >= 0 and int i ? i : FirstOf(peer) + (int)(_evictions++ % Ways)] = (peer, local);

    private static int FirstOf(in PeerAddress peer) =>
        (int)(((((peer.High ^ peer.Low) * Mix) + peer.Extra) * Mix) >> (64 - SetBits)) * Ways;

    private int Find(in PeerAddress peer)
    {
        for (int i = FirstOf(peer), end = i + Ways; i < end; i++)
        {
            ref PeerAddress known = ref _entries[i].Peer;
            if (known.Low == peer.Low && known.Extra == peer.Extra && known.High == peer.High)
                return i;
        }
        return -1;
    }
}
