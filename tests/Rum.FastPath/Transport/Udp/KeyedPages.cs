using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Keys;
using Rum.FastPath.Memory;
using Rum.FastPath.Server;
using Rum.Transport.Tests.Conformance;
using Rum.Transport.Tests.Keys;

namespace Rum.Transport.Tests.Udp;

/// <summary>A page client and a page server with keys over any pair of drivers, both in this thread.</summary>
internal sealed unsafe class KeyedPages : IDisposable
{
    public const int Pages = 2_048,
        Run = 32;
    private const long StepNs = 1_000;

    private readonly DriverPair _pair;
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private readonly NativeRegion _images = new(Run * Layout.PageSize),
        _landing = new(64 * Layout.PageSize);
    private readonly SegmentHandle _segment = new(new SegmentId(5), 1, new ShardId(0), SegmentFlags.None);

    // Lent slots are taken back after a second without pages, so time passes by steps, however busy the machine is.
    private long _nowNs = 1_000_000_000;

    public KeyedPages(DriverPair plain, bool isReleased = false)
    {
        _pair = new SealedPair(plain, aside: false, isReleased: isReleased);
        var incarnation = new Incarnation(0x1000);
        var pool = new PagePoolOptions
        {
            CapacityBytes = 2 * Pages * Layout.PageSize,
            SegmentsMax = 16,
            ExtentsMax = 64,
        };
        Server = new PageServer(incarnation, new PagePool(pool), [_pair.Server]);
        var member = new Member(new SiloId(1), "silo", incarnation, "", "", "", "", "", "", 1 << 30, true);
        ShardView shard = new(1, ShardState.Served, [new Replica(member.Id, incarnation, ReplicaState.InSync)]);
        var view = new ClusterView(Guid.Empty, 3, 1, [member], [shard], 1);
        _ = Server.SetViewAsync(view);
        Client = new PageClient(new PageClientOptions { ClockNs = () => _nowNs }) { Session = new SessionId(77) };
        Client.SetRoutes(
            new ClientRoutes(
                new ShardMap(view),
                [new SiloRoute(incarnation, _pair.Client, _pair.ServerAddress) { WritePages = Run }]
            )
        );
        for (int i = 0; i < 64; i++)
            Client.Lend(_landing.Start + (i * Layout.PageSize));
    }

    public PageServer Server { get; }

    public PageClient Client { get; }

    public SealedDriver ClientDriver => (SealedDriver)_pair.Client;

    public DriverCounters Counters => _pair.Client.Counters;

    public void WriteAll(int seed, int pages = Pages, bool together = false)
    {
        for (int page = 0; page < pages; page += Run)
        {
            for (int i = 0; i < Run; i++)
            {
                byte* image = _images.Start + (i * Layout.PageSize);
                Fill(seed, page + i, new Span<byte>(image, Layout.PageSize));
                Assert.True(together || Client.TryWrite(_segment, page + i, image, (ulong)i));
            }
            Assert.True(!together || Client.TryWrite(_segment, page, Run, _images.Start, 0));
            Finish(static _ => { });
        }
    }

    /// <summary>Reads and verifies the pages in runs. Returns how many were decrypted in their place.</summary>
    public int ReadAll(int seed, int pages = Pages)
    {
        byte[] expected = new byte[Layout.PageSize];
        int inPlace = 0;
        for (int first = 0; first < pages; first += Run)
        {
            Assert.True(Client.TryRead(_segment, first, Run, 1, _images.Start));
            Finish(end =>
            {
                var place = new Span<byte>(_images.Start + ((end.Page - first) * Layout.PageSize), Layout.PageSize);
                var image = new Span<byte>(end.Image, Layout.PageSize);
                inPlace += image == place ? 1 : 0;
                image.CopyTo(place);
            });
            // Only now, so that a later packet cannot have changed a page that had completed.
            for (int i = 0; i < Run; i++)
            {
                Fill(seed, first + i, expected);
                var place = new Span<byte>(_images.Start + (i * Layout.PageSize), Layout.PageSize);
                Assert.True(place.SequenceEqual(expected), $"Page {first + i} has wrong contents.");
            }
        }
        return inPlace;
    }

    public void Dispose()
    {
        Client.Dispose();
        Server.Dispose();
        _pair.Dispose();
        _images.Dispose();
        _landing.Dispose();
    }

    private static void Fill(int seed, int page, Span<byte> image) =>
        new Random((seed * Pages) + page).NextBytes(image);

    private void Finish(Action<PageCompletion> ended)
    {
        Client.Submit();
        for (int steps = 0; Client.Outstanding > 0; steps++)
        {
            Assert.True(steps < 10_000_000, $"{Client.Outstanding} requests have not ended");
            _nowNs += StepNs;
            _pair.Flow();
            Server.Poll(_nowNs);
            _pair.Flow();
            foreach (PageCompletion end in _completions.AsSpan(0, Client.Poll(_nowNs, _completions)))
            {
                Assert.Equal(PageStatus.Ok, end.Status);
                ended(end);
                if (end.Lent)
                    Client.Lend(end.Image);
            }
        }
    }
}
