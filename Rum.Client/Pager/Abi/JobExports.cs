using System.Runtime.InteropServices;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>What Rum.Client/Pager/Preload/pager_main.c calls. Not part of the C ABI.</summary>
internal static class JobExports
{
    /// <summary>Returns 0 when the job has ended, or an error code.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_serve_job")]
    private static int Serve(int listener) => LastError.Try(() => JobRuntime.Serve(listener));
}
