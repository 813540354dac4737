using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.Tests.Simulated;

namespace Rum.Transport.Tests.Keys;

public sealed unsafe partial class SealedDriverTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void A_silo_accepts_the_ciphers_that_a_program_offers(int aegisLanes)
    {
        Cipher.RequireAegis(Math.Max(aegisLanes, 1));
        KeyFeatures offered = Cipher.UpTo(aegisLanes);
        SimulatedDriver wire = _network.CreateEndpoint();
        using var program = new SealedDriver(
            wire,
            TestKeys.Tenant,
            new SealedDriverOptions { ClockNs = () => _network.NowNs, Ciphers = offered }
        );
        Send(program, FrameType.Read, 1);
        Received(_silo, _silo);

        Assert.Equal(1, wire.Receive(_rx));
        Assert.Equal(offered, ((KeysFrame*)_rx[0].Header)->Features & ~KeyFeatures.Pieces);
        wire.Release();
    }

    // Each worker of a pager has such a driver, and all of them count their packets from the same number.
    [Fact]
    public void Drivers_with_one_key_file_encrypt_with_different_keys()
    {
        HashSet<ulong> numbers = [];
        HashSet<string> texts = [];
        for (int i = 0; i < 8; i++)
        {
            SealedDriver worker = Program(TestKeys.Tenant);
            Send(worker, FrameType.Read, 1);
            Assert.Equal([1u], Received(worker, _silo));
            byte[] frame = worker.SealAside(SimulatedNetwork.AddressOf(0), Frame(FrameType.Write, 2, payload: 64));
            fixed (byte* start = frame)
                numbers.Add(((FrameHeader*)start)->PacketNumber);
            texts.Add(Convert.ToHexString(frame.AsSpan(FrameHeader.Size)));
        }

        Assert.Single(numbers);
        Assert.Equal(8, texts.Count);
    }
}
