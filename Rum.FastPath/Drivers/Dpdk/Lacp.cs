namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// Active LACP (IEEE 802.1AX) for one aggregator: the packets and the selection logic. It does no I/O, and time is an
/// argument. Sets of ports are bit masks. Not thread-safe.
/// </summary>
/// <remarks>
/// <code>
/// LACPDU:  |subtype 1|version 1| 1|20|actor 15|0 0 0| 2|20|partner 15|0 0 0| 3|16|delay 2|zeros up to 110|
/// </code>
/// </remarks>
internal sealed class Lacp(ulong system, int ports)
{
    public const ushort EtherType = 0x8809;
    public const ulong Multicast = 0x02_00_00_C2_80_01;
    public const int Bytes = 110;

    private const int ActorAt = 4,
        PartnerAt = 24;

    // A partner may attach only after we have, and it waits 2 s before that.
    private const long TurnMs = 5_000;

    private readonly LacpPort[] _ports = [.. Enumerable.Range(1, ports).Select(number => new LacpPort(system, number))];

    // The port whose partner the others must share, and until when it keeps that role without carrying traffic.
    private int _reference;
    private long _turnEndsMs;

    /// <summary>Takes a slow-protocols packet. True: it was a marker, and has been turned into the response.</summary>
    public bool Take(int index, Span<byte> packet, long nowMs)
    {
        if (packet.Length < Bytes)
            return false;
        if (packet is [2, _, 1, 16, ..])
        {
            packet[2] = 2;
            return true;
        }
        if (packet is [1, _, 1, 20, ..])
            _ports[index].Receive(packet.Slice(ActorAt, LacpPort.EndBytes), packet[PartnerAt..], nowMs);
        return false;
    }

    /// <summary>Returns the ports that may carry traffic, given those that have a link.</summary>
    public uint Select(uint links, long nowMs)
    {
        uint known = 0,
            inSync = 0,
            usable = 0;
        for (int i = 0; i < _ports.Length; i++)
        {
            _ports[i].RunTimer((links >> i & 1) != 0, nowMs);
            known |= _ports[i].HasPartner ? 1u << i : 0;
            inSync |= _ports[i].IsPartnerInSync ? 1u << i : 0;
        }
        ChooseReference(known, inSync, nowMs);
        uint selected = known & Group();
        for (int i = 0; i < _ports.Length; i++)
        {
            _ports[i].Attach((selected >> i & 1) != 0);
            usable |= _ports[i].IsDistributing ? 1u << i : 0;
        }
        if (usable != 0)
            (_reference, _turnEndsMs) = ((int)uint.TrailingZeroCount(usable), nowMs + TurnMs);
        return usable;
    }

    /// <summary>Writes a port's LACPDU of <see cref="Bytes"/> if one is due. After <see cref="Select"/>.</summary>
    public bool TryWrite(int index, Span<byte> packet, long nowMs)
    {
        packet.Clear();
        (packet[0], packet[1], packet[2], packet[3]) = (1, 1, 1, 20);
        (packet[22], packet[23], packet[42], packet[43]) = (2, 20, 3, 16);
        return _ports[index].TryTransmit(packet[ActorAt..], packet[PartnerAt..], nowMs);
    }

    // The aggregate stays while it works. Otherwise a partner that is in sync comes first, and then each has a turn.
    private void ChooseReference(uint known, uint inSync, long nowMs)
    {
        uint group = known & Group(),
            others = inSync != 0 && (inSync & group) == 0 ? inSync
            : group == 0 || nowMs >= _turnEndsMs ? known & ~group
            : 0;
        if (others != 0)
            _reference = (_reference + (int)uint.TrailingZeroCount(uint.RotateRight(others, _reference))) % 32;
        if (others != 0 || known == 0)
            _turnEndsMs = nowMs + TurnMs;
    }

    private uint Group()
    {
        uint group = 0;
        for (int i = 0; i < _ports.Length; i++)
            group |= _ports[i].SharesPartner(_ports[_reference]) ? 1u << i : 0;
        return group;
    }
}
