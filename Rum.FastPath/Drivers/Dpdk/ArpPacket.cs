using System.Buffers.Binary;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>ARP for IPv4 over Ethernet (RFC 826), after the Ethernet header.</summary>
internal readonly record struct ArpPacket(bool IsRequest, ulong SenderMac, uint Sender, ulong TargetMac, uint Target)
{
    public const int Bytes = 28;

    // Hardware Ethernet, protocol IPv4, their lengths, and the high byte of the operation.
    private static ReadOnlySpan<byte> Start => [0, 1, 8, 0, 6, 4, 0];

    /// <summary>Null: it is malformed, or for other protocols.</summary>
    public static unsafe ArpPacket? Read(byte* at, int length)
    {
        var bytes = new ReadOnlySpan<byte>(at, length);
        if (length < Bytes || !bytes.StartsWith(Start) || at[7] is not (1 or 2) || (at[8] & 1) != 0)
            return null;
        return new ArpPacket(
            at[7] == 1,
            MacAddress.Read(at + 8),
            BinaryPrimitives.ReadUInt32BigEndian(bytes[14..]),
            MacAddress.Read(at + 18),
            BinaryPrimitives.ReadUInt32BigEndian(bytes[24..])
        );
    }

    public unsafe void Write(byte* at)
    {
        var bytes = new Span<byte>(at, Bytes);
        Start.CopyTo(bytes);
        at[7] = (byte)(IsRequest ? 1 : 2);
        MacAddress.Write(at + 8, SenderMac);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[14..], Sender);
        MacAddress.Write(at + 18, TargetMac);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[24..], Target);
    }
}
