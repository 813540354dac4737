using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Memory;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Recovery;

/// <summary>One session's real page client, with one request at a time. Each word of a page is its stamp.</summary>
internal sealed unsafe class SimulatedPages : IDisposable
{
    private const int Words = Layout.PageSize / sizeof(ulong);

    private readonly World _world;
    private readonly SimulatedDriver _endpoint;
    private readonly LastingDriver _driver;
    private readonly PageClient _client;
    private readonly NativeRegion _image = new(Layout.PageSize);
    private readonly NativeRegion _landing;
    private readonly PageCompletion[] _completions = new PageCompletion[8];
    private readonly Action _wake;
    private bool _submitted;

    public SimulatedPages(World world, SimulatedDriver endpoint, SessionId session, ClusterView view, Action wake)
    {
        (_world, _endpoint, _driver, _wake) = (world, endpoint, new LastingDriver(endpoint), wake);
        _client = new PageClient(
            new PageClientOptions
            {
                Requests = 16,
                AssembliesMax = 4,
                LevelEntriesMax = 2 * Layout.PagesPerExtent,
                ClockNs = () => world.NowNs,
            }
        )
        {
            Session = session,
        };
        Follow(view);
        _client.Poll(world.NowNs, _completions);
        int buffers = _client.LandingBuffers;
        _landing = new NativeRegion((buffers + 1L) * Layout.PageSize);
        for (int i = 0; i <= buffers; i++)
            _client.Lend(_landing.Start + ((long)i * Layout.PageSize));
    }

    /// <summary>How the last request ended, and the stamp that it read; null while it is outstanding.</summary>
    public (PageStatus Status, ulong Stamp)? Outcome { get; private set; }

    public ulong ViewDecree { get; private set; }

    public long NextNs =>
        _client.Outstanding == 0 ? long.MaxValue
        : !_submitted || !_endpoint.PrepareWait() ? _world.NowNs
        : _client.NextDeadlineNs;

    public void Follow(ClusterView view)
    {
        SiloRoute[] routes =
        [
            .. view.Members.Select(it => new SiloRoute(it.Incarnation, _driver, _world.Addresses[it.Endpoint])),
        ];
        _client.SetRoutes(new ClientRoutes(new ShardMap(view), routes));
        (ViewDecree, _submitted) = (view.Decree, false);
    }

    public void TakeOver(in SegmentHandle segment, long pages) => Begun(_client.TryTakeOver(segment, pages, 1));

    public void Read(in SegmentHandle segment, long page) => Begun(_client.TryRead(segment, page, 1, 1));

    /// <summary>Stamp 0 trims the page.</summary>
    public void Write(in SegmentHandle segment, long page, ulong stamp)
    {
        new Span<ulong>(_image.Start, Words).Fill(stamp);
        Begun(stamp == 0 ? _client.TryTrim(segment, page, 1, 1) : _client.TryWrite(segment, page, _image.Start, 1));
    }

    public void Poll()
    {
        _client.Submit();
        _submitted = true;
        if (_client.Poll(_world.NowNs, _completions) == 0)
            return;
        PageCompletion end = _completions[0];
        ulong stamp = 0;
        if (end is { Operation: PageOperation.Read, Status: PageStatus.Ok } && end.Image != null)
        {
            stamp = *(ulong*)end.Image;
            if (new Span<ulong>(end.Image, Words).ContainsAnyExcept(stamp))
                throw World.Wrong($"page {end.Page} is torn");
        }
        if (end.Lent)
            _client.Lend(end.Image);
        Outcome = (end.Status, stamp);
        _wake();
    }

    public void Dispose()
    {
        _client.Dispose();
        _image.Dispose();
        _landing.Dispose();
    }

    private void Begun(bool accepted)
    {
        Invariant.Check(accepted);
        (Outcome, _submitted) = (null, false);
    }
}
