using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// Pages of remote segments over lossy drivers: routes by the view, resends what is missing, rides out views that
/// change, silos that are away and answers that come twice. It never gives up by itself: who waits decides how long
/// (<see cref="Cancel"/>). Owned by one thread, except where a member says otherwise. Allocates only when routes
/// change. The work is done by parts that own their state; this makes them and steps them.
/// </summary>
public sealed unsafe partial class PageClient : IPageChannel, IDisposable
{
    /// <summary>The most pages that one read may ask for.</summary>
    public const int ReadPagesMax = FrameCodec.ReadPagesMax;

    // So that a silo has some to work on while others are on their way, within the credits that it gives.
    private const int WritePagesMax = 32;

    private readonly PageClientOptions _options;
    private readonly StrongBox<PageClientCounters> _counts = new();
    private readonly RequestTable _slots;
    private readonly PageAssemblies _assemblies;
    private readonly OfferedRoutes _offers = new();
    private readonly RouteTable _routes;
    private readonly RequestFrames _frames;
    private readonly Relays _relays;
    private readonly RequestSender _sender;
    private readonly DirectReads _direct;
    private readonly RequestRouter _router;
    private readonly TakeOvers _takeOvers;
    private readonly LandingBuffers _landing = new();
    private readonly AnswerReader _answers;

    /// <summary>A client without routes: requests wait until <see cref="SetRoutes"/>.</summary>
    public PageClient(PageClientOptions? options = null)
        : this(options, new WriteSequence()) { }

    /// <summary>One of several clients that write different extents under the same tokens.</summary>
    internal PageClient(PageClientOptions? options, WriteSequence sequence)
    {
        _options = options ?? new PageClientOptions();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(_options.Requests, nameof(options));
        _slots = new RequestTable(_options.Requests);
        _assemblies = new PageAssemblies(_options.AssembliesMax);
        _routes = new RouteTable(_options);
        var changes = new ChangeOrder(_slots, sequence);
        var fences = new FenceTable();
        var lengths = new FrameLengths(_options, _counts);
        _frames = new RequestFrames(_slots, _assemblies, changes, _routes, fences);
        _relays = new Relays(_options, _routes, _counts);
        _sender = new RequestSender(_options, _slots, _assemblies, _routes, _frames, lengths, _relays, _counts);
        _direct = new DirectReads(_options, _slots, _assemblies, _routes, fences, _counts);
        _router = new RequestRouter(_options, _slots, _assemblies, changes, _routes, fences, _sender, _direct, _counts);
        _takeOvers = new TakeOvers(_options, _slots, _assemblies, _routes, fences, _sender, _router, _counts);
        _answers = new AnswerReader(
            _slots,
            _assemblies,
            _routes,
            _frames,
            lengths,
            _relays,
            _sender,
            _router,
            _takeOvers,
            _landing,
            _counts
        );
    }

    /// <inheritdoc/>
    public int Capacity => _slots.Capacity;

    /// <inheritdoc/>
    public int Outstanding => _slots.Used + _slots.PartsUsed + _takeOvers.Count;

    /// <summary>The session that requests name; set before the first request.</summary>
    public SessionId Session
    {
        get => new(_frames.Session);
        set => _frames.Session = value.Value;
    }

    /// <summary>Counters. Any thread.</summary>
    public ref readonly PageClientCounters Counters => ref _counts.Value;

    /// <summary>
    /// How often a view turned out to be out of date; it goes on rising while requests rest for that. Any thread.
    /// </summary>
    public long StaleViewReports => _routes.StaleReports;

    /// <summary>The decree of the view in force, 0 before the first. Any thread.</summary>
    public ulong ViewDecree => _routes.Decree;

    /// <inheritdoc/>
    public bool TakesOver => true;

    /// <inheritdoc/>
    public bool Clones => true;

    /// <summary>
    /// Hands over new routes; they are in force from the next <see cref="Poll"/> on. Any thread. Drivers that earlier
    /// routes named and these don't are disposed by the owner's thread then.
    /// </summary>
    public void SetRoutes(ClientRoutes routes) => _offers.Offer(routes);

    /// <summary>
    /// Bytes that went over the drivers of one kind ("udp", "shm") since the start, headers included. Any thread.
    /// </summary>
    public (long Sent, long Received) BytesOver(string driver) => _routes.BytesOver(driver);

    /// <inheritdoc/>
    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie) =>
        TryRead(segment, page, count, cookie, null);

    /// <inheritdoc/>
    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie, byte* into) =>
        TryRead(segment, page, count, cookie, into, onDemand: false);

    /// <inheritdoc/>
    public bool TryReadOnDemand(in SegmentHandle segment, long page, int count, ulong cookie, byte* into) =>
        TryRead(segment, page, count, cookie, into, onDemand: true);

    /// <inheritdoc/>
    public PageStatus ReadNow(in SegmentHandle segment, long page, int skip, int bytes, byte* into) =>
        _offers.Any ? PageStatus.NotReady : _direct.ReadNow(segment, page, skip, bytes, into);

    /// <inheritdoc/>
    public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie) =>
        TryWrite(segment, page, 1, image, cookie);

    /// <inheritdoc/>
    public bool TryWrite(in SegmentHandle segment, long page, int count, byte* images, ulong cookie)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)(count - 1), (uint)(WritePagesMax - 1), nameof(count));
        int index = _slots.Take(segment, RequestKind.Write, page, count, cookie);
        if (index < 0)
            return false;
        _slots[index]->Image = images;
        _slots[index]->Cost = count;
        _router.BeginChange(index);
        return true;
    }

    /// <inheritdoc/>
    public int PagesPerWrite(in SegmentHandle segment, long page)
    {
        if (_routes.Map is not { } map)
            return 1;
        ref readonly ShardPlace place = ref map.Place(map.ShardOfPage(segment.FirstShard, segment.Flags, page));
        int most = WritePagesMax;
        for (int i = 0; i < place.Count; i++)
        {
            int peer = _routes.PeerOf(map.Replica(place, i));
            if (peer < 0 || !_routes.Peers[peer].TakesMany)
                return 1;
            most = Math.Min(most, _routes.Peers[peer].WritePages);
        }
        return most;
    }

    /// <inheritdoc/>
    public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) =>
        TryTrim(segment, page, count, cookie, loses: false);

    /// <inheritdoc/>
    public bool TryClone(in SegmentHandle segment, SegmentId source, long page, int count, ulong cookie)
    {
        ArgumentOutOfRangeException.ThrowIfZero(source.Value, nameof(source));
        return TryTrim(segment, page, count, cookie, loses: false, source);
    }

    /// <summary>
    /// Says that what was in an extent is lost: accesses to it fail as Lost from then on. For restores.
    /// </summary>
    public bool TryLose(in SegmentHandle segment, long extent, ulong cookie) =>
        TryTrim(segment, extent * Layout.PagesPerExtent, Layout.PagesPerExtent, cookie, loses: true);

    /// <inheritdoc/>
    public int SiloOf(in SegmentHandle segment, long page)
    {
        if (_routes.Map is not { } map)
            return 0;
        int member = map.Place(map.ShardOfPage(segment.FirstShard, segment.Flags, page)).Member;
        // Shards without a silo have the last number for themselves.
        return member < 0 ? IPageChannel.SilosMax - 1 : member % (IPageChannel.SilosMax - 1);
    }

    /// <inheritdoc/>
    public bool TryTakeOver(in SegmentHandle segment, long pages, ulong cookie) =>
        _takeOvers.TryBegin(segment, pages, cookie);

    /// <inheritdoc/>
    public Incarnation TakeOverWaitsFor(ulong cookie) => _takeOvers.WaitsFor(cookie);

    /// <inheritdoc/>
    public void Settle(in SegmentHandle segment)
    {
        _frames.AddMarks(segment);
        Submit();
    }

    /// <summary>
    /// Gives up the requests with this cookie: they end as TimedOut at the next <see cref="Poll"/>. A write given up
    /// may still be applied, or not. Returns how many there were.
    /// </summary>
    public int Cancel(ulong cookie) => (_takeOvers.Cancel(cookie) ? 1 : 0) + _router.Cancel(cookie);

    /// <inheritdoc/>
    public void Dispose()
    {
        IDriver[] skipped = _offers.End();
        EndUnused(skipped, null);
        _routes.End();
        _takeOvers.Dispose();
        _direct.Dispose();
        _assemblies.Dispose();
        _slots.Dispose();
    }

    private bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie, byte* into, bool onDemand)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)(count - 1), (uint)(ReadPagesMax - 1), nameof(count));
        int index = _slots.Take(segment, RequestKind.Read, page, count, cookie);
        if (index < 0)
            return false;
        RequestSlot* slot = _slots[index];
        slot->Pending = slot->AllPages;
        slot->Cost = count;
        slot->Into = into;
        slot->OnDemand = onDemand;
        _router.Route(index);
        return true;
    }

    private bool TryTrim(
        in SegmentHandle segment,
        long page,
        int count,
        ulong cookie,
        bool loses,
        SegmentId source = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            (uint)(count - 1),
            (uint)(Layout.PagesPerExtent - 1),
            nameof(count)
        );
        int index = _slots.Take(segment, RequestKind.Trim, page, count, cookie);
        if (index < 0)
            return false;
        _slots[index]->Loses = loses;
        _slots[index]->Source = source.Value;
        _router.BeginChange(index);
        return true;
    }
}
