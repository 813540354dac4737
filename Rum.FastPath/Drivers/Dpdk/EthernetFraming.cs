using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// The bytes in front of a frame's own header. Raw: destination, source, EtherType. Encapsulated: the same with IPv4's,
/// then 20 bytes of IPv4 (no options, never fragmented) and 8 of UDP (no checksum: the frame carries its own).
/// </summary>
internal sealed unsafe class EthernetFraming
{
    private const ushort Ipv4Type = 0x0800;
    private const int IpAt = DpdkPort.EthernetHeader,
        UdpAt = IpAt + 20;
    private const ulong ChecksumsBad = (1UL << 3) | (1UL << 4);

    private readonly DpdkOptions _options;
    private readonly ulong _mac;
    private readonly uint _ownAddress;
    private readonly bool _encapsulated;
    private readonly ushort _typeOnWire;
    private ushort _identification;

    public EthernetFraming(ulong mac, DpdkOptions options)
    {
        (_mac, _options, _encapsulated) = (mac, options, options.Address is not null);
        if (_encapsulated)
            Invariant.Check(DpdkPeer.Number(options.Address!, out _ownAddress));
        _typeOnWire = BinaryPrimitives.ReverseEndianness(_encapsulated ? Ipv4Type : _options.EtherType);
    }

    /// <summary>Bytes of these headers.</summary>
    public int Length => DpdkPort.EthernetHeader + (_encapsulated ? DpdkPort.IpUdpHeaders : 0);

    public PeerAddress Address =>
        _encapsulated ? DpdkPeer.From(_mac, _ownAddress, (ushort)_options.UdpPort) : DpdkPeer.From(_mac);

    public PeerAddress Broadcast =>
        _encapsulated
            ? DpdkPeer.From(MacAddress.Broadcast, uint.MaxValue, (ushort)_options.UdpPort)
            : DpdkPeer.From(MacAddress.Broadcast);

    /// <summary>Writes the headers for so many bytes behind them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(byte* at, PeerAddress peer, int bytes)
    {
        *(ulong*)at = peer.Low & MacAddress.Broadcast;
        *(ulong*)(at + 6) = _mac | ((ulong)_typeOnWire << 48);
        if (_encapsulated)
            WriteIp(at, peer, bytes);
    }

    private void WriteIp(byte* at, PeerAddress peer, int bytes)
    {
        Unsafe.InitBlockUnaligned(at + IpAt, 0, DpdkPort.IpUdpHeaders);
        uint to = (uint)peer.High;
        if (_options.Gateway != 0 && to != uint.MaxValue && (to ^ _ownAddress) >> (32 - _options.PrefixLength) != 0)
            MacAddress.Write(at, _options.Gateway);
        byte* ip = at + IpAt;
        ip[0] = 0x45;
        ip[6] = 0x40; // Don't fragment.
        ip[8] = 64;
        ip[9] = 17;
        *(ushort*)(ip + 2) = BinaryPrimitives.ReverseEndianness((ushort)(bytes + DpdkPort.IpUdpHeaders));
        *(ushort*)(ip + 4) = BinaryPrimitives.ReverseEndianness(_identification++);
        *(uint*)(ip + 12) = BinaryPrimitives.ReverseEndianness(_ownAddress);
        *(uint*)(ip + 16) = BinaryPrimitives.ReverseEndianness(to);
        *(ushort*)(ip + 10) = (ushort)~Sum(ip);
        ushort port = (ushort)(peer.High >> 32);
        *(ushort*)(at + UdpAt) = BinaryPrimitives.ReverseEndianness((ushort)_options.UdpPort);
        *(ushort*)(at + UdpAt + 2) = BinaryPrimitives.ReverseEndianness(port == 0 ? (ushort)_options.UdpPort : port);
        *(ushort*)(at + UdpAt + 4) = BinaryPrimitives.ReverseEndianness((ushort)(bytes + 8));
    }

    /// <summary>
    /// What a received frame is. Ours: <paramref name="at"/> and <paramref name="length"/> are then those of the
    /// frame's own header and what follows.
    /// </summary>
    public Verdict Parse(ref byte* at, ref int length, ulong flags, out PeerAddress peer)
    {
        peer = default;
        if (length < DpdkPort.EthernetHeader)
            return Verdict.Broken;
        ulong to = MacAddress.Read(at),
            from = MacAddress.Read(at + 6);
        if (*(ushort*)(at + 12) != _typeOnWire || (to != _mac && to != MacAddress.Broadcast))
            return Verdict.Foreign;
        // A frame from a group, or from ourselves, was made up.
        if ((from & 1) != 0 || from == _mac)
            return Verdict.Broken;
        peer = DpdkPeer.From(from);
        byte* start = at;
        at += DpdkPort.EthernetHeader;
        length -= DpdkPort.EthernetHeader;
        if (!_encapsulated)
            return Verdict.Ours;
        if (length < DpdkPort.IpUdpHeaders || at[0] != 0x45)
            return Verdict.Foreign;
        ushort port = BinaryPrimitives.ReverseEndianness(*(ushort*)(start + UdpAt + 2));
        uint destination = BinaryPrimitives.ReverseEndianness(*(uint*)(at + 16));
        if (at[9] != 17 || (destination != _ownAddress && destination != uint.MaxValue) || port != _options.UdpPort)
            return Verdict.Foreign;
        int whole = BinaryPrimitives.ReverseEndianness(*(ushort*)(at + 2));
        bool fragment = (BinaryPrimitives.ReverseEndianness(*(ushort*)(at + 6)) & 0x3FFF) != 0;
        int datagram = BinaryPrimitives.ReverseEndianness(*(ushort*)(start + UdpAt + 4));
        if (
            fragment
            || whole > length
            || datagram != whole - 20
            || datagram < 8
            || (flags & ChecksumsBad) != 0
            || (ushort)~Sum(at) != 0
        )
            return Verdict.Broken;
        peer = DpdkPeer.From(
            from,
            BinaryPrimitives.ReverseEndianness(*(uint*)(at + 12)),
            BinaryPrimitives.ReverseEndianness(*(ushort*)(start + UdpAt))
        );
        at += DpdkPort.IpUdpHeaders;
        // A short frame is padded on the wire.
        length = datagram - 8;
        return Verdict.Ours;
    }

    private static ushort Sum(byte* header)
    {
        uint sum = 0;
        for (int i = 0; i < 10; i++)
            sum += ((ushort*)header)[i];
        sum = (sum & 0xFFFF) + (sum >> 16);
        return (ushort)(sum + (sum >> 16));
    }

    public enum Verdict
    {
        Ours,
        Foreign,
        Broken,
    }
}
