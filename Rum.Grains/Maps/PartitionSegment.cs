using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps;

/// <summary>
/// A partition's segment. Each opening gets a new write token, which fences earlier writers, and also this silo's own
/// writes that timed out. One task at a time.
/// </summary>
internal sealed class PartitionSegment(MapStorage storage, PartitionId id) : IMapSegment
{
    private const int InitialPages = SegmentSpace.PagesMin;
    private const int MoveWaitMs = 5000,
        MovePollMs = 50;

    private readonly UInt128 _key = SegmentKey.FromName(id.SegmentName).Value;
    private readonly SegmentTag _tag = SegmentTag.Of(id.SegmentName, SegmentKind.Map);
    private Task<TenantSession>? _rented;
    private TenantSession _session = null!;
    private PageTransfers _pages = null!;
    private SegmentHandle? _handle;

    public int Pages { get; private set; }

    /// <summary>The number of the segment that was opened last. Any thread.</summary>
    public SegmentId Number { get; private set; }

    public bool IsLeased => _session.IsLeased;

    public bool HasEnded => _session.HasEnded;

    /// <summary>Opens or creates it. <see cref="CloseAsync"/> must come before it is opened again.</summary>
    /// <returns>Null if it is open; otherwise it does not exist, and this is why.</returns>
    /// <exception cref="MapFailure">It is unavailable.</exception>
    public async Task<string?> OpenAsync(bool creates)
    {
        await JoinSessionAsync().ConfigureAwait(false);
        Result result = await _session
            .DecideAsync(new Open(_session.Id, _key, OpenMode.Write) { Tag = _tag })
            .ConfigureAwait(false);
        if (result.Error == RumError.NotFound && creates)
        {
            var create = new Allocate(_session.Id, _key, InitialPages * Layout.PageSize, 0, SegmentFlags.None, default);
            result = await ChargeAsync(create with { Tag = _tag }).ConfigureAwait(false);
        }
        if (result.Error is RumError.NotFound or RumError.OutOfMemory)
            return result.Message;
        if (result is not SegmentResult { Error: RumError.None } opened)
            throw TenantSession.FailureOf(result);
        _handle = new SegmentHandle(opened.Segment, opened.Token, opened.FirstShard, opened.Flags);
        if (KeyOwner.Of(opened.Segment.Value) != id.Owner)
            throw new MapFailure(
                MapStatus.Forbidden,
                $"segment {id.SegmentName} has another owner. An operator can remove it with: "
                    + $"rum segment delete {opened.Segment.Value}"
            );
        Number = opened.Segment;
        Pages = (int)Math.Min(opened.Size / Layout.PageSize, int.MaxValue);
        _pages = storage.Pages;
        Check(await _pages.TakeOverAsync(_handle.Value, Pages).ConfigureAwait(false));
        return null;
    }

    public async Task TransferAsync(List<PageTransfer> transfers) =>
        Check(await _pages.RunAsync(_handle!.Value, transfers).ConfigureAwait(false));

    public async Task<string?> TryResizeAsync(int pages)
    {
        // Takeovers and snapshots rely on truncated pages having been trimmed at a higher version.
        for (int page = pages, count; page < Pages; page += count)
        {
            count = Math.Min(Pages - page, Layout.PagesPerExtent - (page % Layout.PagesPerExtent));
            await TransferAsync([new(page, default, Writes: true) { Trims = count }]).ConfigureAwait(false);
        }
        var resize = new Resize(_session.Id, _handle!.Value.Segment, (long)pages * Layout.PageSize);
        Result result = await ChargeAsync(resize).ConfigureAwait(false);
        if (result.Error == RumError.OutOfMemory)
            return result.Message;
        Pages = result.Error == RumError.None ? pages : throw TenantSession.FailureOf(result);
        return null;
    }

    /// <summary>Frees it, whether or not it is open here, unless another session has it open.</summary>
    public async Task FreeAsync()
    {
        await JoinSessionAsync().ConfigureAwait(false);
        Result result = await _session.DecideAsync(new Free(_session.Id, default, _key)).ConfigureAwait(false);
        if (result.Error is not (RumError.None or RumError.NotFound))
            throw TenantSession.FailureOf(result);
        _handle = null;
    }

    /// <summary>Gives up the write token. The session stays, so that attempts to open do not each create one.</summary>
    public async Task CloseAsync()
    {
        if (_handle is { } handle)
            await _session.DecideAsync(new Close(_session.Id, handle.Segment)).ConfigureAwait(false);
        _handle = null;
    }

    /// <summary>Closes it and leaves the session.</summary>
    public async Task ReleaseAsync()
    {
        await CloseAsync().ConfigureAwait(false);
        if (Interlocked.Exchange(ref _rented, null) is { } rented)
            await storage.ReleaseAsync(id, rented).ConfigureAwait(false);
    }

    // After a longer wait the request fails as unavailable, and the shards go on moving.
    private async Task<Result> ChargeAsync(Command command)
    {
        for (long endMs = Environment.TickCount64 + MoveWaitMs; ; await Task.Delay(MovePollMs).ConfigureAwait(false))
        {
            Result result = await _session.DecideAsync(command).ConfigureAwait(false);
            if (!ReleasedWording.AwaitsCapacity(result) || Environment.TickCount64 >= endMs)
                return result;
        }
    }

    private async Task JoinSessionAsync()
    {
        if (_rented is { IsFaulted: true } or { Result.HasEnded: true })
            await ReleaseAsync().ConfigureAwait(false);
        _session = await (_rented ??= storage.Rent(id)).ConfigureAwait(false);
    }

    private void Check(PageStatus status)
    {
        if (status == PageStatus.Ok)
            return;
        throw status == PageStatus.Lost
            ? new MapFailure(
                MapStatus.Lost,
                $"every copy of a page of segment {id.SegmentName} is lost. Restore a snapshot, or delete the map"
            )
            : new MapFailure(
                MapStatus.Unavailable,
                $"the silos that store segment {id.SegmentName} did not serve it ({status}); see rum status"
            );
    }
}
