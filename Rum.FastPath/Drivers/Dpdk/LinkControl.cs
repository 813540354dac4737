using System.Runtime.CompilerServices;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// The packets that a port exchanges for itself: MTU probes and, with <c>--ip</c>, ARP. A peer is probed from the first
/// <see cref="MtuTo"/> on, and only while frames are sent to it. Neither kind is authenticated: they choose a packet's
/// size and next hop, which a host on the path can disturb anyway. docs/internals/protocol.md, section 5.
/// </summary>
/// <remarks>
/// All engines of a port use one, each with its own send queue. They read without a lock: at worst a packet has the
/// size or next hop of an entry that is being replaced, and is lost.
/// </remarks>
internal sealed unsafe class LinkControl(DpdkPort port, DpdkLink link, EthernetFraming framing, DpdkOptions options)
{
    private const ushort Magic = 0x4D52; // "RM"
    private const int PacketBytesMin = 60,
        MtuMin = 512;
    private const long AskGatewayNs = 100_000_000,
        RefreshGatewayNs = 10_000_000_000;

    private readonly Lock _gate = new();
    private readonly Neighbors _neighbors = new(port.Mtu);
    private readonly uint _own = (uint)framing.Address.High;
    private ulong _gatewayMac = options.Gateway;
    private long _gatewayDueNs;

    // The send queue of the thread that holds the lock.
    private ushort _queue;

    // The coarse clock: it is read for each burst.
    private static long NowNs => Environment.TickCount64 * 1_000_000;

    /// <summary>The MTU of the path to a peer, as far as it is known.</summary>
    public int MtuTo(PeerAddress peer)
    {
        int index = _neighbors.Find(Neighbors.KeyOf(peer));
        if (index < 0)
        {
            lock (_gate)
                index = _neighbors.FindOrAdd(Neighbors.KeyOf(peer));
        }
        return MtuAt(index);
    }

    /// <summary>Before frames go to a peer: sends the probes that are due, and returns the path's MTU.</summary>
    public int Prepare(PeerAddress peer, ushort queue)
    {
        int index = _neighbors.Find(Neighbors.KeyOf(peer));
        if (IsGatewayDue(peer) || (index >= 0 && NowNs >= _neighbors[index].Mtu.DueNs))
            SendDue(peer, queue);
        return index < 0 ? port.Mtu : MtuAt(index);
    }

    /// <summary>
    /// A peer with the MAC to send to. Until ARP has an answer, that is the one it published or came from.
    /// </summary>
    public PeerAddress NextHop(PeerAddress peer)
    {
        if (_own == 0)
            return peer;
        ulong mac =
            IsRouted(peer) ? _gatewayMac
            : _neighbors.Find(Neighbors.KeyOf(peer)) is >= 0 and var index ? _neighbors[index].Mac
            : 0;
        return mac == 0 ? peer : peer with { Low = mac | EthernetFraming.LocalBits(peer) };
    }

    /// <summary>Updates the ARP caches of the link, where another NIC may have had this address before.</summary>
    public void Announce()
    {
        using Lock.Scope held = Enter(queue: 0);
        if (_own != 0)
            Ask(_own, default);
    }

    /// <summary>Takes an ARP packet; false: it concerns other hosts.</summary>
    public bool TakeArp(PeerAddress from, byte* at, int length, ushort queue)
    {
        if (ArpPacket.Read(at, length) is not { } arp || arp.Sender == _own)
            return false;
        using Lock.Scope held = Enter(queue);
        if (arp.Sender != 0 && arp.Sender == options.GatewayAddress)
            (_gatewayMac, _gatewayDueNs) = (arp.SenderMac, NowNs + RefreshGatewayNs);
        ulong local = EthernetFraming.LocalBits(from);
        if (_neighbors.Find(arp.Sender | local) is >= 0 and var index)
            _neighbors[index].Mac = arp.SenderMac;
        if (arp.IsRequest && arp.Target == _own)
            Send(
                arp.SenderMac | local,
                new ArpPacket(IsRequest: false, framing.MacFor(from), _own, arp.SenderMac, arp.Sender)
            );
        return arp.Target == _own;
    }

    /// <summary>Takes a packet if it is an MTU probe or its acknowledgement.</summary>
    public bool TakeProbe(PeerAddress from, byte* at, int length, ushort queue)
    {
        if (length < sizeof(Message) || ((Message*)at)->Magic != Magic)
            return false;
        using Lock.Scope held = Enter(queue);
        Message message = *(Message*)at;
        int index = _neighbors.Find(Neighbors.KeyOf(from));
        if (message.Mtu == 0)
        {
            if (message.Size <= port.Mtu && BytesIn(message.Size) <= length)
                Send(from, message with { Mtu = (uint)port.Mtu }, sizeof(Message));
            if (index >= 0)
                _neighbors[index].Mtu.Wake(NowNs);
        }
        else if (
            index >= 0
            && message.Nonce == _neighbors[index].Nonce
            && Math.Min(message.Size, message.Mtu) >= MtuMin
        )
        {
            _neighbors[index].Mtu.Acknowledge(message.Size, (ushort)Math.Min(message.Mtu, ushort.MaxValue), NowNs);
        }
        return true;
    }

    /// <summary>The bytes that a packet of an MTU has left after the headers.</summary>
    public int BytesIn(int mtu) => mtu + DpdkPort.EthernetHeader - framing.Length;

    private bool IsRouted(PeerAddress peer) =>
        _own != 0 && (uint)peer.High != uint.MaxValue && ((uint)peer.High ^ _own) >> (32 - options.PrefixLength) != 0;

    private bool IsGatewayDue(PeerAddress peer) =>
        options.GatewayAddress != 0 && IsRouted(peer) && NowNs >= _gatewayDueNs;

    // An entry that is being replaced may read as 0.
    private int MtuAt(int index) => _neighbors[index].Mtu.Limit is > 0 and var limit ? limit : port.Mtu;

    private Lock.Scope Enter(ushort queue)
    {
        Lock.Scope held = _gate.EnterScope();
        _queue = queue;
        return held;
    }

    private void SendDue(PeerAddress peer, ushort queue)
    {
        using Lock.Scope held = Enter(queue);
        if (IsGatewayDue(peer))
        {
            _gatewayDueNs = NowNs + AskGatewayNs;
            Ask(options.GatewayAddress, peer);
        }
        if (_neighbors.Find(Neighbors.KeyOf(peer)) is >= 0 and var index && NowNs >= _neighbors[index].Mtu.DueNs)
            Probe(ref _neighbors[index], peer);
    }

    private void Probe(ref Neighbor neighbor, PeerAddress peer)
    {
        Span<int> sizes = stackalloc int[PathMtu.ProbesMax];
        int count = neighbor.Mtu.BeginRound(NowNs, sizes);
        // A slow peer answers a round after the next has begun, so the nonce stays until there is an answer.
        if (!neighbor.Mtu.IsSilent)
            neighbor.Nonce = (uint)Random.Shared.Next();
        if (IsRouted(peer) && neighbor.Mtu.IsSilent)
            _gatewayDueNs = 0;
        else if (_own != 0 && !IsRouted(peer) && (neighbor.Mac == 0 || neighbor.Mtu.IsSilent))
            Ask((uint)peer.High, peer);
        foreach (int size in sizes[..count])
            Send(peer, new Message(Magic, (ushort)size, neighbor.Nonce, Mtu: 0), BytesIn(size));
    }

    private void Ask(uint address, PeerAddress peer) =>
        Send(MacAddress.Broadcast | peer.Low, new ArpPacket(IsRequest: true, framing.MacFor(peer), _own, 0, address));

    private void Send(ulong to, ArpPacket arp)
    {
        if (!TryAllocate(DpdkPeer.From(to), framing.LinkLength + ArpPacket.Bytes, out void* buffer))
            return;
        framing.WriteLink(new Mbuf(buffer).Data, to, EthernetFraming.ArpType);
        arp.Write(new Mbuf(buffer).Data + framing.LinkLength);
        Transmit(DpdkPeer.From(to), buffer);
    }

    private void Send(PeerAddress to, Message message, int bytes)
    {
        if (!TryAllocate(to, framing.Length + bytes, out void* buffer))
            return;
        framing.Write(new Mbuf(buffer).Data, NextHop(to), bytes);
        *(Message*)(new Mbuf(buffer).Data + framing.Length) = message;
        Transmit(to, buffer);
    }

    // Zeroed: a buffer still holds the pages that it carried before.
    private bool TryAllocate(PeerAddress to, int bytes, out void* buffer)
    {
        void* taken = null;
        bool has = NativeMethods.rum_dpdk_alloc(link.PortTo(to).SendPool, &taken, 1) == 0;
        buffer = taken;
        if (!has)
            return false;
        bytes = Math.Max(bytes, PacketBytesMin);
        Unsafe.InitBlockUnaligned(new Mbuf(buffer).Data, 0, (uint)bytes);
        new Mbuf(buffer).SetLength(bytes);
        return true;
    }

    private void Transmit(PeerAddress to, void* buffer)
    {
        if (link.PortTo(to).Send(_queue, &buffer, 1) == 0)
            NativeMethods.rum_dpdk_free(&buffer, 1);
    }

    /// <summary>A probe, padded to <paramref name="Size"/>; its acknowledgement adds the port's MTU.</summary>
    private readonly record struct Message(ushort Magic, ushort Size, uint Nonce, uint Mtu);
}
