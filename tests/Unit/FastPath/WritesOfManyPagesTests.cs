using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>
/// Consecutive pages by one request, and what becomes of it where frames get lost or a silo knows single pages only.
/// </summary>
public sealed unsafe class WritesOfManyPagesTests : IDisposable
{
    private const int Pages = 32;

    private static readonly SegmentHandle Segment = Cluster.Handle(2, 5);

    private readonly byte* _images = (byte*)NativeMemory.Alloc(Pages * Layout.PageSize);

    public void Dispose() => NativeMemory.Free(_images);

    [Fact]
    public void They_have_one_acknowledgement()
    {
        using Cluster cluster = Make(writePages: Pages);
        // This opens the congestion window.
        Write(cluster, 100, 1);
        Assert.Equal(Pages, cluster.Client.PagesPerWrite(Segment, 0));
        long answers = cluster.ClientDriver.Counters.FramesReceived;
        Write(cluster, 7, 1);
        Assert.Equal(answers + 1, cluster.ClientDriver.Counters.FramesReceived);
        Assert.Equal(2 * Pages, cluster.Server.Counters.PagesWritten);
        Check(cluster, 7, 1);
    }

    [Fact]
    public void Pages_that_get_lost_are_sent_again()
    {
        using Cluster cluster = Make(
            writePages: Pages,
            new LinkSettings
            {
                Loss = 0.2,
                Reordering = 0.2,
                Duplication = 0.1,
                DelayNsMin = 5_000,
                DelayNsMax = 20_000,
                ReorderDelayNs = 50_000,
            }
        );
        for (byte round = 1; round < 40; round++)
        {
            Write(cluster, round * 3, round);
            Check(cluster, round * 3, round);
        }
        Assert.True(cluster.Client.Counters.Resends > 0, "nothing was lost");
    }

    [Fact]
    public void A_silo_that_knows_single_pages_only_gets_them_one_by_one()
    {
        using Cluster cluster = Make(writePages: 1);
        Assert.Equal(1, cluster.Client.PagesPerWrite(Segment, 0));
        // Begun while another silo had the shard, which knew more.
        long answers = cluster.ClientDriver.Counters.FramesReceived;
        Write(cluster, 7, 1);
        Assert.True(
            cluster.ClientDriver.Counters.FramesReceived >= answers + Pages,
            "pages without an answer of their own"
        );
        Check(cluster, 7, 1);
    }

    [Fact]
    public void Where_a_page_takes_several_frames_they_go_one_by_one()
    {
        using Cluster cluster = Make(writePages: Pages, payload: 1344);
        Assert.Equal(1, cluster.Client.PagesPerWrite(Segment, 0));
        Write(cluster, 7, 1);
        Check(cluster, 7, 1);
    }

    [Fact]
    public void A_later_writer_is_told_as_one()
    {
        using Cluster cluster = Make(writePages: Pages);
        Write(cluster, 0, 1);
        Assert.Equal(PageStatus.Ok, cluster.Write(Cluster.Handle(2, 6), 0, 9));
        Fill(2);
        Assert.True(cluster.Client.TryWrite(Segment, 0, Pages, _images, 3));
        var ends = new List<PageCompletion>();
        cluster.Until(() => cluster.Client.Outstanding == 0, "the writes end", each: ends.Add);
        PageCompletion end = Assert.Single(ends);
        Assert.Equal((PageStatus.Fenced, 3UL), (end.Status, end.Cookie));
        Assert.Equal((PageStatus.Ok, (byte)9), cluster.Read(Cluster.Handle(2, 6), 0));
    }

    private static Cluster Make(int writePages, LinkSettings? link = null, int payload = Layout.PageSize)
    {
        var cluster = new Cluster(
            network: new SimulatedNetworkOptions { MaxPayload = payload, Link = link ?? new LinkSettings() },
            views: false
        )
        {
            WritePages = writePages,
        };
        cluster.SetView(cluster.View(1));
        cluster.Step();
        return cluster;
    }

    private void Write(Cluster cluster, long page, byte round)
    {
        Fill(round);
        Assert.True(cluster.Client.TryWrite(Segment, page, Pages, _images, round));
        var ends = new List<PageCompletion>();
        cluster.Until(() => cluster.Client.Outstanding == 0, "the pages are written", each: ends.Add);
        cluster.Client.CheckInvariants();
        PageCompletion end = Assert.Single(ends);
        Assert.Equal((PageStatus.Ok, page, round), (end.Status, end.Page, end.Cookie));
    }

    private void Fill(byte round)
    {
        for (int i = 0; i < Pages; i++)
            new Span<byte>(_images + (i * Layout.PageSize), Layout.PageSize).Fill((byte)(round + i));
    }

    private static void Check(Cluster cluster, long page, byte round)
    {
        for (int i = 0; i < Pages; i++)
            Assert.Equal((PageStatus.Ok, (byte)(round + i)), cluster.Read(Segment, page + i));
    }
}
