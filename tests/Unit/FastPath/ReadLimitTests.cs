using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>
/// One request is answered with as much as clients and learners ask for at once, never with a whole extent.
/// </summary>
public sealed unsafe class ReadLimitTests
{
    [Theory]
    [InlineData(PageClient.ReadPagesMax, FrameFlags.None, PageStatus.Ok, PageClient.ReadPagesMax)]
    [InlineData(PageClient.ReadPagesMax + 1, FrameFlags.None, PageStatus.Malformed, 1)]
    [InlineData(Layout.PagesPerExtent, FrameFlags.None, PageStatus.Malformed, 1)]
    [InlineData(Layout.PagesPerExtent, FrameFlags.Copy, PageStatus.Malformed, 1)]
    internal void A_read_of_more_pages_than_programs_ask_for_is_refused(
        int count,
        FrameFlags flags,
        PageStatus expected,
        int answers
    )
    {
        using var cluster = new Cluster(network: new SimulatedNetworkOptions());
        SimulatedDriver driver = cluster.Network.CreateEndpoint();
        cluster.Step();
        FrameHeader header;
        FrameCodec.Start(&header, FrameType.Read);
        header.Flags = flags;
        header.Generation = Cluster.FrameGeneration;
        header.Epoch = 1;
        header.Incarnation = cluster.Server.Incarnation.Value;
        header.Session = 1;
        header.Segment = 1;
        header.Count = (ushort)count;
        FrameCodec.Seal(&header, null, checksummed: true);
        var frame = new TxFrame { Peer = cluster.Drivers[0].Address, Header = (byte*)&header };
        Assert.Equal(1, driver.Send(new ReadOnlySpan<TxFrame>(ref frame)));
        int came = 0;
        var rx = new RxFrame[16];
        for (int i = 0; i < 200; i++)
        {
            cluster.Step();
            int got = driver.Receive(rx);
            for (int k = 0; k < got; k++)
                Assert.Equal(expected, (PageStatus)((FrameHeader*)rx[k].Header)->Status);
            came += got;
            driver.Release();
        }
        Assert.Equal(answers, came);
    }
}
