using System.Runtime.InteropServices;
using Rum.Pager.Common;
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>What Native/host.c and Native/fault.c call and give.</summary>
internal static unsafe class HostExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_host")]
    private static void UseHost(HostFunctions* host)
    {
        Host.Use(host);
        // The runtime reads these two when any lock is first contended. If that is its lock for static constructors,
        // while Encoding.UTF8 is being constructed, it dereferences null. No other thread runs before the first call.
        _ = AppContext.GetData(nameof(Rum));
        _ = Environment.GetEnvironmentVariable(nameof(Rum));
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_serve")]
    private static void Serve(int apart) => Workers.Of(apart != 0).Serve();

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_faults")]
    private static void Faults(FaultTable* table) => InlineFaults.Use(table);

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_fault")]
    private static int Fault(WaitingFault* fault) => Paging.PagerThread.DriveInline(fault);
}
