using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Paging;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>What the .NET API asks about a mapped segment, without waiting for a silo. Not part of the C ABI.</summary>
internal static unsafe class RegionExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_client_open_view")]
    private static int OpenView(nint address, ValueView* view)
    {
        if (ProcessRuntime.IfStarted?.RegionOf(address) is not { } region || !region.Shared.TryUse())
            return (int)RumError.BadPointer;
        *view = region.Shared.OpenView();
        region.Shared.EndUse();
        return 0;
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_end_views")]
    private static void EndViews(nint address) => ProcessRuntime.IfStarted?.RegionOf(address)?.Shared.EndViews();

    [UnmanagedCallersOnly(EntryPoint = "rum_client_silo_of")]
    private static int SiloOf(nint address)
    {
        if (ProcessRuntime.IfStarted is not { } runtime || runtime.RegionOf(address) is not { } region)
            return 0;
        long page = (address - region.Address) >> Layout.PageShift;
        ShardView? shard = PageLocations.Find(runtime.Council.View, region.Segment, page);
        return shard is { Replicas: [var first, ..] } ? first.Silo.Value : 0;
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_is_lost")]
    private static int IsLost(nint address)
    {
        if (ProcessRuntime.IfStarted is not { } runtime || runtime.RegionOf(address) is not { } region)
            return 0;
        ClusterView view = runtime.Council.View;
        for (long page = 0; page < region.Pages; page += Layout.PagesPerExtent)
            if (PageLocations.Find(view, region.Segment, page)?.State == ShardState.Lost)
                return 1;
        return 0;
    }
}
