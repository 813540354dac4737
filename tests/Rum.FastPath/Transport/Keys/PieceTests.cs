using System.Net;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Keys;
using Rum.FastPath.Memory;
using Rum.Tests.Simulated;
using Rum.Transport.Tests.Conformance;
using Rum.Transport.Tests.Simulated;
using Rum.Transport.Tests.Udp;

namespace Rum.Transport.Tests.Keys;

/// <summary>Sealed frames of a whole page on paths whose MTU is smaller.</summary>
public sealed class PieceTests
{
    private const int Ethernet = 1344;

    [Theory]
    [InlineData(Ethernet, false, Layout.PageSize), InlineData(Ethernet, true, Ethernet)]
    [InlineData(944, false, Layout.PageSize), InlineData(943, false, 943)]
    public void Both_ends_use_them_only_if_both_can_and_the_path_carries_them(
        int payload,
        bool isReleased,
        int expected
    )
    {
        using var pair = new SealedPair(Simulated(payload), aside: false, isReleased: isReleased);
        using var frames = new TestFrames(1);
        frames.Fill(0, pair.ServerAddress, 1, 0);
        Assert.Equal(1, pair.Client.Send(frames.Tx));
        pair.Flow();
        var received = new RxFrame[1];
        Assert.Equal(1, pair.Server.Receive(received));
        Assert.Equal(expected, pair.Client.MaxPayloadTo(pair.ServerAddress));
        Assert.Equal(expected, pair.Server.MaxPayloadTo(received[0].Peer));
    }

    [Theory]
    [InlineData(false, 1), InlineData(true, KeyedPages.Run)]
    public void A_write_of_several_pages_has_one_acknowledgment(bool isReleased, int acknowledgments)
    {
        using var pages = new KeyedPages(new UdpPair(IPAddress.Loopback, Ethernet), isReleased);
        pages.WriteAll(seed: 1);
        long before = pages.Counters.FramesReceived;
        pages.WriteAll(seed: 2, together: true);
        Assert.Equal(acknowledgments * KeyedPages.Pages / KeyedPages.Run, pages.Counters.FramesReceived - before);
        Assert.Equal(KeyedPages.Pages, pages.ReadAll(seed: 2));
    }

    [Theory]
    [InlineData(0.0, true), InlineData(0.0, false), InlineData(0.05, true), InlineData(0.05, false)]
    public void Frames_of_any_length_arrive_whole_and_once_or_not_at_all(double loss, bool usesLanding)
    {
        const int Bursts = 200,
            Burst = 12;
        var link = new LinkSettings
        {
            Duplication = 0.2,
            Reordering = 0.3,
            Loss = loss,
            Corruption = loss,
            Truncation = loss,
        };
        using var pair = new SealedPair(Simulated(Ethernet, usesLanding), aside: false);
        ((SimulatedPair)pair.Plain).SetLinkToServer(link);
        using var frames = new TestFrames(Burst);
        using var landing = new NativeRegion(Burst * Layout.PageSize);
        RxFrame[] received = WithLanding(landing, Burst);
        var random = new Random(1);
        HashSet<uint> arrived = [];
        for (uint number = 0; number < Bursts * Burst; )
        {
            for (int i = 0; i < Burst; i++)
                frames.Fill(
                    i,
                    pair.ServerAddress,
                    number++,
                    i % 2 == 0 ? Layout.PageSize : random.Next(Layout.PageSize)
                );
            Assert.Equal(Burst, pair.Client.Send(frames.Tx));
            pair.Flow();
            for (; !pair.Server.PrepareWait(); pair.Server.Release())
            {
                int count = pair.Server.Receive(received.AsSpan(0, 1 + random.Next(Burst)));
                foreach (RxFrame frame in received.AsSpan(0, count))
                    Assert.True(arrived.Add(TestFrames.Verify(frame)));
            }
        }
        Assert.InRange(
            arrived.Count,
            loss == 0 ? Bursts * Burst : Bursts * Burst / 2,
            Bursts * Burst - (loss == 0 ? 0 : 1)
        );
    }

    [Fact]
    public void A_piece_under_an_unknown_key_is_refused_like_a_frame()
    {
        using var pair = new SealedPair(Simulated(Ethernet), aside: false);
        var options = new SealedDriverOptions
        {
            Answers = true,
            AnswersAside = false,
            Borrows = true,
        };
        using var restarted = new SealedDriver(pair.Plain.Server, TestKeys.Root, options);
        using var frames = new TestFrames(1);
        frames.Fill(0, pair.ServerAddress, 1, Layout.PageSize);
        Assert.Equal(1, pair.Client.Send(frames.Tx));
        foreach (IDriver end in (IDriver[])[restarted, pair.Client, restarted, pair.Client])
        {
            pair.Flow();
            Assert.Equal(0, end.Receive(new RxFrame[8]));
        }
        Assert.Equal(4, restarted.Seals.Refused[(int)SealFault.UnknownKey]);
        Assert.Equal(2, ((SealedDriver)pair.Client).Seals.Handshakes);
    }

    private static SimulatedPair Simulated(int payload, bool usesLanding = false) =>
        new(new SimulatedNetworkOptions { MaxPayload = payload, UsesLanding = usesLanding });

    private static unsafe RxFrame[] WithLanding(NativeRegion pages, int count)
    {
        var frames = new RxFrame[count];
        for (int i = 0; i < frames.Length; i++)
            frames[i].Landing = pages.Start + (i * Layout.PageSize);
        return frames;
    }
}
