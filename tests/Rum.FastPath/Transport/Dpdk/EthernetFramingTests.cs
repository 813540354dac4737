using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Transport.Tests.Dpdk;

/// <summary>The headers of Ethernet, IP and UDP, without a port.</summary>
public sealed unsafe class EthernetFramingTests
{
    [Theory]
    [InlineData("--vlan 7", "--vlan 8", 0, "Foreign")]
    [InlineData("--vlan 7", "", 0, "Foreign")]
    [InlineData("", "--vlan 7", 0, "Foreign")]
    [InlineData("", "--vlan 7", 0x40, "Ours")] // the NIC has stripped the tag
    [InlineData("", "", 0x10, "Broken")] // IP_CKSUM_BAD
    [InlineData("", "", 0x08, "Broken")] // L4_CKSUM_BAD
    [InlineData("", "", 0x198, "Ours")] // IP_CKSUM_NONE and L4_CKSUM_NONE
    public void The_tag_and_the_NIC_s_flags_decide(string one, string other, ulong flags, string verdict)
    {
        EthernetFraming sender = new(0x0102, DpdkOptions.Parse($"-- --ip 10.77.0.1 {one}")),
            receiver = new(0x0202, DpdkOptions.Parse($"-- --ip 10.77.0.2 {other}"));
        int length = sender.Length;
        byte* at = stackalloc byte[length];
        sender.Write(at, receiver.Address, 0);
        Assert.Equal(verdict, receiver.Parse(ref at, ref length, flags, out _).ToString());
    }

    [Fact]
    public void Each_flow_has_its_own_source_port_and_its_replies_come_from_one_address()
    {
        EthernetFraming client = new(0x0102, DpdkOptions.Parse("-- --ip 10.77.0.1")),
            silo = new(0x0202, DpdkOptions.Parse("-- --ip 10.77.0.2"));
        HashSet<PeerAddress> flows =
        [
            .. Enumerable.Range(0, 64).Select(i => Pass(client, silo, silo.Address with { Engine = i })),
        ];
        Assert.Equal(64, flows.Count);
        Assert.All(flows, flow => Assert.Equal(silo.Address, Pass(silo, client, flow)));

        static PeerAddress Pass(EthernetFraming sender, EthernetFraming receiver, PeerAddress to)
        {
            int length = sender.Length;
            byte* at = stackalloc byte[length];
            sender.Write(at, to, 0);
            Assert.Equal(EthernetFraming.Verdict.Ours, receiver.Parse(ref at, ref length, 0, out PeerAddress from));
            return from;
        }
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("-- --ip 10.77.0.1/24", "-- --ip 10.77.0.2/24")]
    [InlineData("-- --vlan 7", "-- --vlan 7")]
    [InlineData("-- --ip 10.77.0.1/24 --vlan 4094", "-- --ip 10.77.0.2/24 --vlan 4094")]
    [Trait("kind", "fuzz")]
    public void What_is_written_is_read_and_damage_never_leads_outside_the_frame(string one, string other)
    {
        var random = new Random(Fuzz.Seed(1));
        EthernetFraming sender = new(0x0102, DpdkOptions.Parse(one)),
            receiver = new(0x0202, DpdkOptions.Parse(other));
        for (int i = 0; i < 50_000; i++)
        {
            int bytes = random.Next(40);
            byte[] frame = new byte[sender.Length + bytes];
            fixed (byte* start = frame)
                sender.Write(start, receiver.Address, bytes);
            Assert.Equal((sender.Address, bytes), Parse(frame));
            Parse(Fuzz.Mutate(frame, random));
        }

        (PeerAddress, int)? Parse(byte[] frame)
        {
            fixed (byte* start = frame)
            {
                byte* at = start;
                int length = frame.Length;
                if (receiver.Parse(ref at, ref length, 0, out PeerAddress peer) != EthernetFraming.Verdict.Ours)
                    return null;
                Assert.True(at == start + receiver.Length && length >= 0 && length <= frame.Length - receiver.Length);
                return (peer, length);
            }
        }
    }
}
