using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;

namespace Rum.FastPath.Client;

/// <summary>
/// Writes pages of segments that the caller has open for writing, over UDP. It collects one batch while
/// <see cref="PageTransfers"/> sends the one before. One thread, which it blocks; it also uses the thread pool.
/// </summary>
internal sealed class PageFiller : IDisposable
{
    private const int BatchPages = 1024,
        ViewCheckMs = 5;

    private readonly PageTransfers _pages;
    private readonly Func<ulong, ClusterView?> _newView;
    private readonly CancellationToken _stop;
    private ulong _viewDecree;
    private volatile bool _stale;
    private Batch _collected = new(),
        _sent = new();
    private Task<PageStatus> _sending = Task.FromResult(PageStatus.Ok);

    /// <summary>A filler for a session.</summary>
    /// <param name="view">The view to begin with.</param>
    /// <param name="session">The session that has the segments open.</param>
    /// <param name="newView">Fetches a view that is newer than a decree, null for none; it may block.</param>
    /// <param name="stop">Ends every call that waits for silos.</param>
    public PageFiller(ClusterView view, SessionId session, Func<ulong, ClusterView?> newView, CancellationToken stop)
    {
        (_newView, _stop) = (newView, stop);
        ClientRoutes routes = RoutesFor(view);
        _pages = new(static () => null, () => _stale = true, session) { PatienceNs = long.MaxValue, Shares = 1 };
        _pages.SetRoutes(routes);
    }

    /// <summary>How the first request that failed did, Ok for none. Nothing after it counts.</summary>
    public PageStatus Failure { get; private set; }

    /// <summary>Writes a page; it is sent by the next flush at the latest. The image is copied.</summary>
    public void Write(in SegmentHandle segment, long page, ReadOnlySpan<byte> image)
    {
        MakeRoom();
        Memory<byte> copy = _collected.Images.AsMemory(_collected.Count * Layout.PageSize, Layout.PageSize);
        image.CopyTo(copy.Span);
        _collected.Add(new(page, copy[..image.Length], Writes: true) { Segment = segment });
    }

    /// <summary>Says that an extent is lost.</summary>
    public void Lose(in SegmentHandle segment, long extent)
    {
        MakeRoom();
        _collected.Add(new(extent * Layout.PagesPerExtent, default, Writes: true) { Segment = segment, Loses = true });
    }

    /// <summary>Returns when everything is acknowledged by all replicas, or has failed; false: not in time.</summary>
    public bool Flush(TimeSpan patience)
    {
        long endMs = Environment.TickCount64 + (long)patience.TotalMilliseconds;
        return TrySend(endMs) && TryWait(endMs);
    }

    /// <inheritdoc/>
    public void Dispose() => _pages.Dispose();

    private void MakeRoom()
    {
        if (_collected.Count == BatchPages)
            TrySend(long.MaxValue);
    }

    // One batch at a time, so that a later write of a page cannot overtake an earlier one.
    private bool TrySend(long endMs)
    {
        if (_collected.Count == 0)
            return true;
        if (!TryWait(endMs))
            return false;
        (_sent, _collected) = (_collected, _sent);
        _collected.Clear();
        _sending = _pages.RunAsync(default, _sent);
        return true;
    }

    private bool TryWait(long endMs)
    {
        _stop.ThrowIfCancellationRequested();
        while (!_sending.Wait(ViewCheckMs, _stop))
        {
            if (Interlocked.Exchange(ref _stale, false) && _newView(_viewDecree) is { } view)
                _pages.SetRoutes(RoutesFor(view));
            if (Environment.TickCount64 >= endMs)
                return false;
        }
        if (Failure == PageStatus.Ok)
            Failure = _sending.Result;
        return true;
    }

    private ClientRoutes RoutesFor(ClusterView view)
    {
        var ways = new List<(Incarnation Incarnation, IPEndPoint Endpoint)>();
        foreach (Member member in view.Members)
            if (member.State != MemberState.Left && IPEndPoint.TryParse(member.Endpoint, out IPEndPoint? endpoint))
                ways.Add((member.Incarnation, endpoint));
        IDriver driver = ProcessKeys.Seal(UdpDriver.Toward([.. ways.Select(static way => way.Endpoint)]));
        _viewDecree = view.Decree;
        return new ClientRoutes(
            new ShardMap(view),
            [.. ways.Select(way => new SiloRoute(way.Incarnation, driver, UdpPeer.From(way.Endpoint)))]
        );
    }

    private sealed class Batch : List<PageTransfer>
    {
        public byte[] Images { get; } = new byte[BatchPages * Layout.PageSize];
    }
}
