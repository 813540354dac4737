using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

// A call is carried out on the engines that own its pages, one after the other. An engine skips the pages of the
// others, except for pins, which are divided here. Any thread but an engine's.
internal sealed partial class Pager
{
    /// <inheritdoc/>
    public RumError Map(in RegionOptions options, out nint address, out Incarnation silent)
    {
        using EngineGroup.Call call = _engines.Enter();
        PagerCommand command = _engines.First.Claim(PagerCommandKind.Map);
        command.Region = options;
        RumError error = _engines.First.Call(command, out address, out silent);
        return error == RumError.None ? AttachOthers(call.Engines, address) : error;
    }

    /// <inheritdoc/>
    /// <remarks>The first engine comes last, because it maps the clone.</remarks>
    public RumError Clone(nint source, in RegionOptions clone, out nint address)
    {
        using EngineGroup.Call call = _engines.Enter();
        address = 0;
        for (int i = call.Engines.Length - 1; i >= 0; i--)
        {
            PagerCommand command = call.Engines[i].Claim(PagerCommandKind.Clone, source);
            (command.Region, command.SharesOnly) = (clone, i > 0);
            if (call.Engines[i].Call(command, out address, out _) is var error and not RumError.None)
                return Finish(call.Engines, error);
        }

        return AttachOthers(call.Engines, address);
    }

    /// <inheritdoc/>
    /// <remarks>All engines discard first, so that a failure leaves them with the same size.</remarks>
    public RumError Resize(nint address, long bytes)
    {
        using EngineGroup.Call call = _engines.Enter();
        RumError error = RumError.None;
        if (call.Engines.Length > 1 && bytes >= 0 && RegionAt(address) is { } region && bytes < BytesOf(region))
        {
            long kept = Layout.PagesFor(bytes) << Layout.PageShift;
            if (kept < BytesOf(region))
                error = OnOwners(call.Engines, PagerCommandKind.Discard, address + (nint)kept, BytesOf(region) - kept);
        }

        for (int i = 0; i < call.Engines.Length && error == RumError.None; i++)
            error = call.Engines[i].Call(call.Engines[i].Claim(PagerCommandKind.Resize, address, bytes));
        return Finish(call.Engines, error);
    }

    /// <inheritdoc/>
    /// <remarks>All engines flush first, so that a timeout leaves the whole region mapped.</remarks>
    public RumError Unmap(nint address, bool writeBack)
    {
        using EngineGroup.Call call = _engines.Enter();
        RumError result = RumError.None;
        bool flushesFirst = writeBack && call.Engines.Length > 1;
        if (flushesFirst && RegionAt(address) is { Pages: > 0 } region)
            result = OnOwners(call.Engines, PagerCommandKind.Flush, address, BytesOf(region));
        if (result == RumError.Timeout)
            return result;
        bool flushed = flushesFirst && result == RumError.None;
        foreach (PagerThread engine in call.Engines)
        {
            PagerCommand command = engine.Claim(PagerCommandKind.Unmap, address);
            (command.WriteBack, command.Flushed) = (writeBack && !flushesFirst, flushed);
            result = FirstOf(result, engine.Call(command));
        }

        return result;
    }

    /// <summary>Gives a segment to a region that was mapped without one, and that has no pages yet.</summary>
    internal void Bind(nint address, SegmentHandle segment)
    {
        using EngineGroup.Call call = _engines.Enter();
        foreach (PagerThread engine in call.Engines)
        {
            if (engine.Engine.Regions.StartingAt(address) is { } region)
                region.Space.Segment = region.Segment = segment;
        }
    }

    /// <summary>Discards, prefetches or flushes a range.</summary>
    private RumError OnRange(
        PagerCommandKind kind,
        nint address,
        long length,
        ReadOnlyMemory<int> pages = default,
        nint[]? skipped = null
    )
    {
        using EngineGroup.Call call = _engines.Enter();
        return OnOwners(call.Engines, kind, address, length, pages, skipped);
    }

    /// <summary>Pins, holds or unpins a range: all of it, or nothing.</summary>
    /// <param name="cancelled">See <see cref="PagerCommand.Cancelled"/>.</param>
    internal RumError OnPins(PagerCommandKind kind, nint address, long length, nint cancelled = 0)
    {
        using EngineGroup.Call call = _engines.Enter();
        if (call.Engines.Length == 1 || RegionOf(address, length) is not { } region)
            return Call(_engines.First, kind, address, length, cancelled);
        if (kind != PagerCommandKind.Unpin && length >> Layout.PageShift > _pins.Budget)
            return RumError.PinBudgetExceeded;
        RumError error = OnStripes(call.Engines, region, kind, address, length, out long done, cancelled);
        if (error == RumError.None || done == 0)
            return Finish(call.Engines, error);
        if (kind == PagerCommandKind.Hold)
        {
            _pins.EndHold(address, done);
        }
        else
        {
            PagerCommandKind opposite = kind == PagerCommandKind.Pin ? PagerCommandKind.Unpin : PagerCommandKind.Pin;
            OnStripes(call.Engines, region, opposite, address, done, out _);
        }

        return Finish(call.Engines, error);
    }

    private static RumError Call(PagerThread engine, PagerCommandKind kind, nint address, long length, nint cancelled)
    {
        PagerCommand command = engine.Claim(kind, address, length);
        command.Cancelled = cancelled;
        return engine.Call(command);
    }

    private static long BytesOf(Region region) => region.Pages << Layout.PageShift;

    private static RumError FirstOf(RumError earlier, RumError later) => earlier != RumError.None ? earlier : later;

    // A caller that is told of a fence must find the region unmapped.
    private static RumError Finish(PagerThread[] engines, RumError error)
    {
        if (error == RumError.Fenced && engines.Length > 1)
            Array.ForEach(engines, static engine => engine.CloseFenced());
        return error;
    }

    private static RumError OnStripes(
        PagerThread[] engines,
        Region region,
        PagerCommandKind kind,
        nint address,
        long length,
        out long done,
        nint cancelled = 0
    )
    {
        for (done = 0; done < length; )
        {
            nint at = address + (nint)done;
            long page = (at - region.Address) >> Layout.PageShift,
                bytes = Math.Min(region.AddressOf(LaneSet.StripeEnd(page)) - at, length - done);
            int owner = 0;
            while (!engines[owner].Lanes.Has(region.Shared.LaneOf(page)))
                owner++;
            if (Call(engines[owner], kind, at, bytes, cancelled) is var error and not RumError.None)
                return error;
            done += bytes;
        }

        return RumError.None;
    }

    private RumError OnOwners(
        PagerThread[] engines,
        PagerCommandKind kind,
        nint address,
        long length,
        ReadOnlyMemory<int> pages = default,
        nint[]? skipped = null
    )
    {
        uint lanes = engines.Length == 1 ? uint.MaxValue : LanesOf(address, length);
        RumError result = RumError.None;
        foreach (PagerThread engine in engines)
        {
            if ((engine.Lanes.Mask & lanes) == 0)
                continue;
            PagerCommand command = engine.Claim(kind, address, length);
            (command.Pages, command.Skipped) = (pages, skipped);
            RumError error = engine.Call(command);
            result = FirstOf(result, error);
            // A flush saves what it can after a lost shard, but waits for one timeout only.
            if (error is RumError.Timeout or RumError.Fenced or RumError.SegmentBusy)
                return Finish(engines, error);
        }

        return result;
    }

    // All lanes for a range that is in no region: the engines refuse it, or take it for all regions.
    private uint LanesOf(nint address, long length)
    {
        if (RegionOf(address, length) is not { } region)
            return uint.MaxValue;
        uint lanes = 0;
        long offset = address - region.Address;
        for (
            long page = offset >> Layout.PageShift;
            page < Layout.PagesFor(offset + length);
            page = LaneSet.StripeEnd(page)
        )
            lanes |= 1u << region.Shared.LaneOf(page);
        return lanes;
    }

    private RumError AttachOthers(PagerThread[] engines, nint address)
    {
        if (engines.Length == 1)
            return RumError.None;
        // Only the end of the session closes a region whose address nobody knows yet.
        if (RegionAt(address) is not { } region)
            return _engines.First.Call(_engines.First.Claim(PagerCommandKind.Flush, address, 1));
        RumError result = RumError.None;
        foreach (PagerThread engine in engines.AsSpan(1))
            result = FirstOf(result, engine.Attach(region));
        return result;
    }

    private Region? RegionAt(nint address) => _engines.First.Engine.Regions.StartingAt(address);

    /// <summary>The region that holds a range; null for none. It may be going.</summary>
    internal Region? RegionOf(nint address, long length) =>
        _engines.First.Engine.Regions.FindFromOutside(address) is { } region
        && length > 0
        && length <= BytesOf(region) - (address - region.Address)
            ? region
            : null;
}
