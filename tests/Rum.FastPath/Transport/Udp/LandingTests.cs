using System.Net;
using Rum.Tests.Simulated;
using Rum.Transport.Tests.Simulated;
using static Rum.Transport.Tests.Udp.KeyedPages;

namespace Rum.Transport.Tests.Udp;

/// <summary>Pages are decrypted to where they will stay, also if they come in several packets.</summary>
public sealed class LandingTests
{
    [Theory]
    [InlineData(4096, false), InlineData(1344, false), InlineData(1344, true)]
    public void A_silo_receives_pages_into_the_frames_that_they_live_in(int payload, bool isReleased)
    {
        using var pages = new KeyedPages(new UdpPair(IPAddress.Loopback, payload), isReleased);
        pages.WriteAll(seed: 1);
        Assert.True(pages.Server.Counters.PagesWritten >= Pages);
        // The first burst shows that pages come; all others find frames lent to the driver.
        Assert.InRange(pages.Server.Counters.PagesCopied, 1, Run);
        long copied = pages.Server.Counters.PagesCopied;
        pages.WriteAll(seed: 2);
        Assert.Equal(copied, pages.Server.Counters.PagesCopied);
        Assert.True(pages.Server.Counters.PagesWritten >= 2 * Pages);
        Assert.Equal(Pages, pages.ReadAll(seed: 2));
        Assert.Equal(Pages, pages.Server.PoolStatistics.PagesStored);
    }

    [Theory]
    [InlineData(4096, false), InlineData(1344, false), InlineData(1344, true)]
    public void Altered_and_repeated_packets_never_change_a_verified_page(int payload, bool isReleased)
    {
        var link = new LinkSettings
        {
            Corruption = 0.1,
            Duplication = 0.3,
            Loss = 0.01,
            Reordering = 0.01,
        };
        var pair = new SimulatedPair(new SimulatedNetworkOptions { MaxPayload = payload, UsesLanding = false });
        using var pages = new KeyedPages(pair, isReleased);
        pages.WriteAll(seed: 1);
        pair.SetLinkToClient(link);
        Assert.InRange(pages.ReadAll(seed: 1), Pages / 4, Pages - 1);
        Assert.InRange(pages.ClientDriver.Seals.Refused[(int)FastPath.Keys.SealFault.Broken], 100, long.MaxValue);
    }
}
