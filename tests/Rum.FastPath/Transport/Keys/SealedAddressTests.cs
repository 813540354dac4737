using System.Net;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Transport.Tests.Conformance;

namespace Rum.Transport.Tests.Keys;

public sealed unsafe class SealedAddressTests
{
    /// <summary>
    /// An older silo at all addresses answers by the one that the way back begins with, which needn't be the one that
    /// was asked. A client's socket does the same, and stands in for it.
    /// </summary>
    [Fact]
    public void A_silo_may_answer_by_another_address_than_it_was_asked_at()
    {
        UdpDriver place = UdpDriver.Toward([new IPEndPoint(IPAddress.Loopback, 7400)]);
        using var silo = new SealedDriver(
            place,
            TestKeys.Root,
            new SealedDriverOptions { Answers = true, AnswersAside = false }
        );
        var asked = new IPEndPoint(IPAddress.Parse("127.0.0.2"), place.LocalEndPoint.Port);
        using var program = new SealedDriver(UdpDriver.Toward([asked]), TestKeys.Root);
        using var frames = new TestFrames(1);
        var rx = new RxFrame[4];
        for (uint number = 1; number <= 2; number++)
        {
            frames.Fill(0, UdpPeer.From(asked), number, 100);
            Assert.Equal(1, program.Send(frames.Tx));
            PeerAddress from = Await(silo, program, number);
            frames.Fill(0, from, number + 10, 200);
            Assert.Equal(1, silo.Send(frames.Tx));
            Assert.NotEqual(UdpPeer.From(asked), Await(program, silo, number + 10));
        }
        Assert.Equal(1, program.Seals.Handshakes);

        PeerAddress Await(SealedDriver to, SealedDriver other, uint number)
        {
            for (long end = MonotonicClock.NowNs + 60_000_000_000; MonotonicClock.NowNs < end; )
            {
                // It has a part in the handshake, and nothing else comes to it.
                Assert.Equal(0, other.Receive(rx));
                int count = to.Receive(rx);
                if (count == 0)
                    continue;
                Assert.Equal((1, number), (count, TestFrames.Verify(rx[0])));
                PeerAddress from = rx[0].Peer;
                to.Release();
                return from;
            }
            Assert.Fail($"frame {number} didn't come within a minute");
            return default;
        }
    }
}
