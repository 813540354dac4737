using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Transport.Tests.Dpdk;

/// <summary>The headers of Ethernet, IP and UDP, without a port.</summary>
public sealed unsafe class EthernetFramingTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("-- --ip 10.77.0.1/24", "-- --ip 10.77.0.2/24")]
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
