using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Maps segments. For writing what another has written before, its silos must first know, and agree.
/// </summary>
internal sealed class MapCommands(
    IPageMapper mapper,
    IPageChannel channel,
    PagerEngineOptions engineOptions,
    RegionOpener opener
)
{
    private const ulong TakeOverCookie = 1UL << 62 | PageWriter.Cookie;

    // What a Map command waits for.
    private const int ToAsk = 0,
        Asked = 1,
        Ready = 2;

    private ulong _takeOvers;

    internal RumError BeginMap(PagerCommand command)
    {
        RegionOptions options = command.Region;
        if (
            options.Bytes < 0
            || options.ReservedBytes <= 0
            || options.Bytes > options.ReservedBytes
            || options.ReservedBytes > Layout.MaxSegmentSize
        )
            return RumError.InvalidArgument;
        bool taken = options.ReadOnly || options.Fresh || options.Segment.Token == 0 || !channel.TakesOver;
        command.Phase = taken ? Ready : ToAsk;
        command.StartNs = mapper.NowNs;
        command.Cookie = TakeOverCookie | ++_takeOvers;
        return RumError.None;
    }

    internal bool AdvanceMap(PagerCommand command)
    {
        if (command.Phase == Ready)
        {
            if (command.Result == RumError.None)
                command.Result = MapRegion(command);
            return true;
        }

        if (
            command.Phase == ToAsk
            && channel.TryTakeOver(command.Region.Segment, Layout.PagesFor(command.Region.Bytes), command.Cookie)
        )
            command.Phase = Asked;
        return false;
    }

    /// <summary>The silos know the new writer, or refuse it.</summary>
    internal static void TakeOverEnded(PagerCommand command, PageStatus status)
    {
        command.Phase = Ready;
        command.Result = status switch
        {
            PageStatus.Ok => RumError.None,
            PageStatus.Gone => RumError.NotFound,
            PageStatus.OutOfMemory => RumError.OutOfMemory,
            PageStatus.Fenced or PageStatus.Superseded => RumError.Fenced,
            _ => RumError.Internal,
        };
    }

    /// <summary>Gives up what a silo doesn't answer in time. True: it did.</summary>
    internal bool CheckTakeOver(PagerCommand command, long nowNs)
    {
        long limit = engineOptions.FaultTimeoutNs > 0 ? engineOptions.FaultTimeoutNs : engineOptions.TakeOverTimeoutNs;
        long progressNs = Math.Max(command.StartNs, channel.TakeOverProgressNs(command.Cookie));
        if (command.Phase == Ready || nowNs - progressNs < limit)
            return false;
        command.Silent = channel.TakeOverWaitsFor(command.Cookie);
        command.Result = RumError.Timeout;
        channel.Cancel(command.Cookie);
        return true;
    }

    internal RumError MapRegion(PagerCommand command)
    {
        RegionOptions options = command.Region;
        RumError error = mapper.OpenRegion(
            Layout.PagesFor(options.ReservedBytes) << Layout.PageShift,
            Layout.PagesFor(options.Bytes) << Layout.PageShift,
            options.ReadOnly,
            out nint address
        );
        if (error != RumError.None)
            return error;
        var region = new Region(mapper, address, options, engineOptions.Lanes);
        if (!region.Shared.Cover(region.Pages))
        {
            region.Shared.Release();
            mapper.CloseRegion(address, region.Reserved);
            return RumError.OutOfMemory;
        }

        opener.Open(region);
        command.ResultAddress = address;
        return RumError.None;
    }
}
