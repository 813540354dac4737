using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>Congestion control on a simulated switch port between one client and its silos, in virtual time.</summary>
public sealed unsafe class CongestionTests : IDisposable
{
    private const long Gigabit = 1_000_000_000,
        Ms = 1_000_000;
    private const int Segments = 8,
        Run = 64,
        Fragments = 4;

    private readonly NativeRegion _image = new(Layout.PageSize);
    private Cluster _cluster = null!;

    [Theory]
    [InlineData(8, 10_000, true)]
    [InlineData(1, 10_000, true)]
    [InlineData(8, 500_000, true)]
    [InlineData(8, 10_000, false)]
    [InlineData(8, 500_000, false)]
    public void A_short_queue_is_kept_busy_with_few_packets_sent_again(int silos, long delayNs, bool read)
    {
        const int Pages = 16_384;
        Start(silos, delayNs);
        SimulatedQueue queue = Narrow(64 << 10, incoming: read);
        long ns = Transfer(Pages, read);
        Assert.InRange((double)NsOnTheWire(Pages) / ns, 0.9, 1);
        Assert.InRange((queue.Passed + queue.Dropped) / (double)(Pages * Fragments), 1, 1.02);
        Assert.InRange(_cluster.Client.Counters.CongestionEvents, 1, queue.Dropped);
    }

    [Fact]
    public void A_long_queue_is_not_filled_and_a_read_on_demand_overtakes_the_others()
    {
        Start(Segments, 10_000);
        SimulatedQueue queue = Narrow(16 << 20, incoming: true);
        Transfer(4_096, read: true);
        for (int i = 0; i < 32; i++)
            Assert.True(_cluster.Client.TryRead(Segment(i), 0, Run, 1));
        long begun = _cluster.Network.NowNs,
            came = 0;
        Assert.True(_cluster.Client.TryReadOnDemand(Segment(0), 0, 1, 2, null));
        Finish(end => came = end.Cookie == 2 ? _cluster.Network.NowNs : came);
        // The credits of the silos alone would allow 1,024 pages in the queue.
        Assert.InRange(came - begun, 1, NsOnTheWire(64));
        Assert.InRange((double)NsOnTheWire(32 * Run) / (_cluster.Network.NowNs - begun), 0.95, 1);
        Assert.Equal(0, queue.Dropped);
    }

    [Fact]
    public void Pacing_fills_a_long_path_whose_queue_is_shorter_than_the_window()
    {
        const int Pages = 32_768;
        Start(Segments, 2 * Ms);
        SimulatedQueue queue = Narrow(64 << 10, incoming: true);
        long ns = Transfer(Pages, read: true);
        Assert.InRange((double)NsOnTheWire(Pages) / ns, 0.7, 1);
        Assert.InRange(queue.Dropped, 0, Pages * Fragments / 50);
    }

    [Fact]
    public void A_silo_that_is_merely_late_gets_one_probe_and_shrinks_no_window()
    {
        Start(1, 10_000);
        Transfer(1_024, read: true);
        long received = _cluster.ClientDriver.Counters.FramesReceived;
        _cluster.Network.SetLink(0, 1, new LinkSettings { DelayNsMin = Ms, DelayNsMax = Ms });
        Transfer(Run, read: true);
        _cluster.Network.AdvanceTo(_cluster.Network.NowNs + (10 * Ms));
        for (int i = 0; i < 100; i++)
            _cluster.Step();
        Assert.Equal((0, 0), (_cluster.Client.Counters.CongestionEvents, _cluster.Client.Counters.Resends));
        Assert.InRange(
            _cluster.ClientDriver.Counters.FramesReceived - received,
            (Run + 1) * Fragments,
            (Run + 8) * Fragments
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_silo_that_pauses_gets_few_probes_and_is_as_fast_afterwards(bool read)
    {
        Start(1, 100_000);
        Transfer(4_096, read);
        long before = Transfer(1_024, read);
        AskMany(read);
        PollOnlyTheClient(50 * Ms);
        Finish(static _ => { });
        Assert.InRange(_cluster.Client.Counters.Resends, 1, 3);
        Assert.Equal(0, _cluster.Client.Counters.CongestionEvents);
        Assert.InRange(Transfer(1_024, read), 0, before * 1.05);
    }

    [Fact]
    public void After_an_outage_the_lost_writes_are_sent_again_in_slow_start()
    {
        Start(1, 100_000);
        Transfer(4_096, read: false);
        _cluster.Network.Block(0, 1);
        AskMany(read: false);
        PollOnlyTheClient(100 * Ms);
        _cluster.Network.Unblock(0, 1);
        SimulatedQueue queue = Narrow(16 << 10, incoming: false);
        _cluster.Until(() => _cluster.Client.Outstanding <= (4 * Run) - 4, "the first writes end");
        Assert.Equal(0, queue.Dropped);
        Finish(static _ => { });
    }

    [Fact]
    public void Timeouts_ask_for_a_view_again_and_again_but_a_short_pause_does_not()
    {
        Start(1, 10_000);
        long before = _cluster.Client.StaleViewReports;
        AskMany(read: false);
        PollOnlyTheClient(50 * Ms);
        Assert.Equal(before, _cluster.Client.StaleViewReports);
        PollOnlyTheClient(5_000 * Ms);
        Assert.InRange(_cluster.Client.StaleViewReports - before, 5, 10);
    }

    [Fact]
    public void A_dead_silo_does_not_keep_the_window_from_the_others()
    {
        Start(2, 10_000);
        _cluster.Network.Block(0, 1);
        _cluster.Network.Block(2, 1);
        int dead = _cluster.Client.SiloOf(Segment(0), 0) == 0 ? 0 : 1;
        for (int i = 0; i < 8; i++)
            Assert.True(_cluster.Client.TryRead(Segment(dead), 0, Run, 1));
        for (int i = 0; i < 8; i++)
            Assert.True(_cluster.Client.TryRead(Segment(1 - dead), 0, Run, 2));
        int came = 0;
        _cluster.Until(
            () => came == 8 * Run,
            "the other silo's pages come",
            30 * Ms,
            end => came += (int)end.Cookie - 1
        );
        _cluster.Client.CheckInvariants();
    }

    [Fact]
    public void A_read_that_was_split_is_cancelled_whole()
    {
        Start(1, 10_000);
        Narrow(16 << 10, incoming: true);
        Transfer(1_024, read: true);
        Assert.True(_cluster.Client.TryRead(Segment(0), 0, Run, 7));
        Assert.Equal(2, _cluster.Client.Cancel(7));
        var pages = new List<long>();
        _cluster.Until(
            () => _cluster.Client.Outstanding == 0,
            "the read ends",
            each: end =>
            {
                Assert.Equal((7ul, PageStatus.TimedOut), (end.Cookie, end.Status));
                pages.Add(end.Page);
            }
        );
        Assert.Equal(Enumerable.Range(0, Run).Select(static page => (long)page), pages.Order());
        _cluster.Client.CheckInvariants();
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _image.Dispose();
    }

    private static SegmentHandle Segment(int number) => Cluster.Handle((ulong)(number % Segments) + 1, 5);

    private static long NsOnTheWire(int pages) =>
        pages * (Layout.PageSize + (Fragments * FrameHeader.Size)) * 8L * 1_000_000_000 / Gigabit;

    /// <summary>Each segment begins with a run of pages that are filled with their number.</summary>
    private void Start(int silos, long delayNs)
    {
        var link = new LinkSettings { DelayNsMin = delayNs, DelayNsMax = delayNs };
        // The wire and the silo's buffer hold as many pages as a silo gives credits for.
        var network = new SimulatedNetworkOptions
        {
            MaxPayload = 1344,
            Link = link,
            InFlightMax = 2_048 * Fragments,
            InboxMax = 2_048 * Fragments,
        };
        _cluster = new Cluster(silos, network: network);
        for (int page = 0; page < Segments * Run; page++)
            Assert.Equal(PageStatus.Ok, _cluster.Write(Segment(page / Run), page % Run, (byte)(page % Run + 1)));
    }

    private SimulatedQueue Narrow(int bytes, bool incoming)
    {
        var queue = new SimulatedQueue(Gigabit, bytes);
        for (int silo = 1; silo <= _cluster.Servers.Count; silo++)
            _cluster.Network.SetQueue(incoming ? silo : 0, incoming ? 0 : silo, queue);
        return queue;
    }

    /// <summary>Reads runs or writes pages, as many at a time as the client takes. Returns how long it took.</summary>
    private long Transfer(int pages, bool read)
    {
        long begun = _cluster.Network.NowNs;
        int asked = 0,
            ended = 0;
        bool TryAsk() =>
            read
                ? _cluster.Client.TryRead(Segment(asked / Run), 0, Run, 1)
                : _cluster.Client.TryWrite(Segment(asked), Run + (asked / Segments), _image.Start, 1);
        _cluster.Until(
            () =>
            {
                while (asked < pages && TryAsk())
                    asked += read ? Run : 1;
                _cluster.Client.Submit();
                return ended == pages;
            },
            "all pages are transferred",
            each: end =>
            {
                Verify(end);
                ended++;
            }
        );
        _cluster.Client.CheckInvariants();
        return _cluster.Network.NowNs - begun;
    }

    private void AskMany(bool read)
    {
        PageClient client = _cluster.Client;
        for (int i = 0; i < 4 * Run; i++)
            Assert.True(
                read ? client.TryRead(Segment(0), 0, 1, 1) : client.TryWrite(Segment(0), Run + i, _image.Start, 1)
            );
    }

    private void PollOnlyTheClient(long ns)
    {
        var none = new PageCompletion[1];
        for (long now = _cluster.Network.NowNs, end = now + ns; now < end; _cluster.Network.AdvanceTo(now += Ms / 10))
            Assert.Equal(0, _cluster.Client.Poll(now, none));
    }

    private void Finish(Action<PageCompletion> each) =>
        _cluster.Until(
            () => _cluster.Client.Outstanding == 0,
            "all reads end",
            each: end =>
            {
                Verify(end);
                each(end);
            }
        );

    private static void Verify(PageCompletion end)
    {
        Assert.Equal(PageStatus.Ok, end.Status);
        if (end.Operation == PageOperation.Read)
            Assert.Equal(-1, new ReadOnlySpan<byte>(end.Image, Layout.PageSize).IndexOfAnyExcept((byte)(end.Page + 1)));
    }
}
