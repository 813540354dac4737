using System.Buffers.Binary;
using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Transport.Tests.Dpdk;

/// <summary>The key against a model of RSS: the Toeplitz hash, and a table that names the queues in turn.</summary>
public sealed class FlowSteeringTests
{
    // The first IPv4 example of Microsoft's "Verifying the RSS hash calculation".
    [Fact]
    public void The_model_computes_the_published_hash() =>
        Assert.Equal(
            0x51ccc178u,
            Toeplitz(Convert.FromHexString("6d5a56da255b0ec24167253d43a38fb0"), 0x420995bb, 0xa18e6450, 2794, 1766)
        );

    [Theory]
    [InlineData(2), InlineData(4), InlineData(8), InlineData(16), InlineData(64)]
    public void Each_flow_arrives_at_its_engine_from_any_address_and_through_an_agent(int engines)
    {
        var random = new Random(engines);
        var key = new byte[40];
        uint bit = FlowSteering.KeyBit(engines);
        key[bit / 8] = (byte)(0x80 >> (int)(bit % 8));
        for (int i = 0; i < 1000; i++)
        {
            int engine = random.Next(engines),
                flow = FlowSteering.FlowOf(i % 2 * random.Next(0x7FFF), engine, engines);
            (uint from, uint to) = ((uint)random.NextInt64(), (uint)random.NextInt64());
            uint hash = Toeplitz(key, from, to, EthernetFraming.FlowPorts + flow, random.Next(1 << 16));
            Assert.Equal(FlowSteering.QueuesOf(engine, engines).First, (int)(hash % 128 % engines));
        }
    }

    [Theory]
    [InlineData(1), InlineData(3), InlineData(8)]
    public void Each_queue_has_one_engine(int engines) =>
        Assert.Equal(
            Enumerable.Range(0, engines),
            Enumerable.Range(0, engines).Select(engine => (int)FlowSteering.QueuesOf(engine, engines).First).Order()
        );

    [Fact]
    public void An_agent_uses_all_flows_for_silos_with_one_engine() =>
        Assert.Equal(
            64,
            Enumerable.Range(0, 64).Select(static tag => FlowSteering.FlowOf(tag, 0, 1)).ToHashSet().Count
        );

    private static uint Toeplitz(byte[] key, uint from, uint to, int sourcePort, int destinationPort)
    {
        var input = new UInt128((ulong)from << 32 | to, (ulong)(sourcePort << 16 | destinationPort) << 32);
        UInt128 window = BinaryPrimitives.ReadUInt128BigEndian(key);
        uint hash = 0;
        for (; input != 0; input <<= 1, window <<= 1)
            hash ^= input >> 127 == 0 ? 0 : (uint)(window >> 96);
        return hash;
    }
}
